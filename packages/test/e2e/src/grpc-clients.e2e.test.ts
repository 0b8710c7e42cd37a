// The same small program in four languages (examples/grpc), on the clients that `npm run package` or Maven makes, sees the same rollout.

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { noteCommand } from "@lenj/base/testing";
import { describeLab, Lab, repository, run } from "./lab.js";
import { readPage } from "./page.js";
import { sdkSuites } from "./sdk-suites.js";

const namespace = "rollouts";
const minutes = 60_000;

describeLab("the gRPC examples", () => {
  let lab: Lab;
  let directory: string;

  beforeAll(async () => {
    directory = mkdtempSync(`${tmpdir()}/lenj-grpc-`);
    cpSync(`${repository}examples/grpc`, directory, { recursive: true });
    const packed = await run("npm", ["run", "package", directory, "@lenj/client", "@lenj/sdk", "go", "python"], { timeoutMs: 8 * minutes });
    if (packed.code !== 0) throw new Error(packed.stderr);
    // What `npm install` and `lenj examples` put into a directory.
    mkdirSync(`${directory}/node_modules`);
    symlinkSync(repository, `${directory}/node_modules/lenj`);
    cpSync(`${repository}examples/grpc`, `${directory}/examples/grpc`, { recursive: true });
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.must(["-n", namespace, "create", "deployment", "web", "--image=lenj.local/web:1", "--replicas=2"]);
  }, 12 * minutes);

  afterAll(async () => {
    rmSync(directory, { recursive: true, force: true });
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, minutes);

  it.each([
    ["python", "python"],
    ["go", "go"],
    ["typescript", "typescript"],
    ["java", "examples/grpc/java"],
    ["python from the installed package", "."],
  ])(
    "%s",
    async (language, place) => {
      // As typed in the manual.
      const page = readFileSync(`${repository}docs/how-to/grpc.md`, "utf8");
      const commands = new RegExp(`^\`\`\`sh\\n# ${language}(?: \\d[^\\n]*)?\\n(.*?)^\`\`\``, "ims").exec(page)?.[1];
      if (commands === undefined) throw new Error(`docs/how-to/grpc.md does not say how to run ${language}`);
      const outcome = await run(
        "bash",
        ["-ec", `eval "$(lenj env)"; cd "$0/${place}"; ${commands.replace(" web\n", ` web ${namespace}\n`)}`, directory],
        {
          env: {
            ...process.env,
            LENJ_STATE: lab.state,
            PATH: `${repository}node_modules/.bin:${process.env["PATH"]}`,
            // Maven and the Java program end before optimized code would pay off.
            JAVA_TOOL_OPTIONS: `${process.env["JAVA_TOOL_OPTIONS"] ?? ""} -XX:TieredStopAtLevel=1`,
          },
          timeoutMs: 8 * minutes,
        },
      );
      expect(outcome).toMatchObject({ code: 0 });
      expect(outcome.stdout).toMatch(/^pod web-\S+ \w+ node-\d$/m);
      expect(outcome.stdout).toMatch(/^web: 2 of 2 updated, 2 available\nweb has rolled out\n$/m);
    },
    10 * minutes,
  );

  it(
    "grpcurl lists the services, reads an object and injects a fault",
    async () => {
      const env = {
        ...process.env,
        GOBIN: directory,
        LENJ_STATE: lab.state,
        PATH: `${directory}:${repository}node_modules/.bin:${process.env["PATH"]}`,
      };
      const options = { env, timeoutMs: 5 * minutes };
      expect(await run("go", ["install", "github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.4"], options)).toMatchObject({ code: 0 });
      const commands =
        readFileSync(`${repository}docs/how-to/grpc.md`, "utf8")
          .match(/(?<=^ {4})grpcurl (?:.*\\\n)*.*/gm)
          ?.join("\n") ?? "";
      const script = `eval "$(lenj env)"; trap 'lenj clear --all' EXIT\n${commands.replace('"default"', `"${namespace}"`)}\nlenj faults`;
      expect(await run("bash", ["-ec", script], options)).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/^lenj.apps.v1.Deployments$.*"availableReplicas": 2.* pause +node-2\/proxy/ms),
      });
      noteCommand(commands);
    },
    6 * minutes,
  );

  it(
    "and the manual's own one write objects, read logs and run commands",
    async () => {
      await lab.must(["-n", namespace, "run", "hello", "--image=lenj.local/web:1"]);
      await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/hello", "--timeout=120s"]);
      const program = readPage("docs/how-to/grpc.md").files.get("palette.py") ?? "";
      writeFileSync(`${directory}/python/palette.py`, program.replaceAll('"default"', `"${namespace}"`));
      const outcome = await run("bash", ["-ec", 'eval "$(lenj env)"; cd "$0/python"; env/bin/python palette.py', directory], {
        env: { ...process.env, LENJ_STATE: lab.state, PATH: `${repository}node_modules/.bin:${process.env["PATH"]}` },
        timeoutMs: 2 * minutes,
      });
      expect(outcome).toMatchObject({ code: 0, stdout: "blue\ndark green\nListening on 8080, version 1\nfrom inside\n" });
    },
    5 * minutes,
  );

  it(
    "the program in the README of the Go archive lists pods",
    async () => {
      const readme = readFileSync(`${directory}/go/lenj-api-go/README.md`, "utf8");
      mkdirSync(`${directory}/go/readme`);
      const program = /^```go\n(.*?)^```/ms.exec(readme)?.[1] ?? "";
      writeFileSync(`${directory}/go/readme/main.go`, program.replace("(client)", `(client).In("${namespace}")`));
      const outcome = await run("bash", ["-ec", 'cd "$0/go"; go mod tidy; go run ./readme', directory], {
        env: { ...process.env, KUBECONFIG: lab.kubeconfig },
        timeoutMs: 4 * minutes,
      });
      expect(outcome).toMatchObject({ code: 0, stdout: expect.stringMatching(/^web-\S+ Running$/m) });
    },
    5 * minutes,
  );

  describe("and the SDKs", () => sdkSuites(() => ({ lab, directory })));
}, ["downloads", "go", "java", "python"]);
