// Unmodified client libraries of four languages do the same things in one lab (clients/README.md), and see the same.
import { spawn } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { describeLab, eventually, Lab, repository, run, stop } from "./lab.js";

const namespace = "clients";
const pod = "target";
const minutes = 60_000;

/** Each installs what it needs in `folder`, a copy of the language's programs, and runs. `$1` and `$2` are namespace and pod. */
const languages = {
  python: `python3 -m venv env && env/bin/pip install --quiet --disable-pip-version-check -r requirements.txt && env/bin/python main.py "$1" "$2"`,
  typescript: `npm install --silent --no-audit --no-fund --ignore-scripts && node main.mjs "$1" "$2"`,
  go: `go build -o client-test . && ./client-test "$1" "$2"`,
  java: `mvn --quiet --batch-mode dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory=lib && java -cp 'lib/*' Main.java "$1" "$2"`,
} as const;

describeLab("client libraries", () => {
  let lab: Lab;
  let folder: string;

  beforeAll(async () => {
    folder = mkdtempSync(`${tmpdir()}/lenj-clients-`);
    cpSync(`${repository}packages/test/e2e/clients`, folder, { recursive: true });
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.must(["-n", namespace, "run", pod, "--image=lenj.local/web:1"]);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", `pod/${pod}`, "--timeout=90s"]);
  }, 4 * minutes);

  afterAll(async () => {
    rmSync(folder, { recursive: true, force: true });
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, minutes);

  // Most of the time goes into downloads and compilers. The programs change different objects.
  it.concurrent.each(Object.entries(languages))(
    "%s: exec, port-forward and watch",
    async (language, script) => {
      const outcome = await run("sh", ["-c", `cd "$0" && ${script}`, `${folder}/${language}`, namespace, pod], {
        // Maven and the Java program end before optimized code would pay off.
        env: {
          ...process.env,
          KUBECONFIG: lab.kubeconfig,
          JAVA_TOOL_OPTIONS: `${process.env["JAVA_TOOL_OPTIONS"] ?? ""} -XX:TieredStopAtLevel=1`,
        },
        timeoutMs: 9 * minutes,
      });
      // Maven writes sequences for the terminal before it.
      const report = /\{.*\}$/.exec(outcome.stdout.trim())?.[0];
      if (outcome.code !== 0 || report === undefined)
        throw new Error(`It ended with ${outcome.code}:\n${outcome.stdout}\n${outcome.stderr}`);
      expect(JSON.parse(report)).toEqual({
        stdout: "out\n",
        stderr: "err\n",
        code: 3,
        lines: 20_000,
        forwarded: expect.stringMatching(/^HTTP\/1\.1 200[\s\S]*\r\n\r\n[\s\S]*Hello from target/) as string,
        watched: ["ADDED 1", "MODIFIED 2", "DELETED 2"],
      });
    },
    10 * minutes,
  );

  it(
    "go: an informer under API faults starts stale, resumes and relists",
    async () => {
      const target = `serviceaccount/${namespace}/default`;
      const kubectl = (...args: string[]): Promise<string> => lab.must(["-n", namespace, ...args]);
      const lines: string[] = [];
      const next = (count: number): Promise<string[]> => eventually("events", () => lines.length >= count && lines.splice(0), 2 * minutes);
      await kubectl("create", "rolebinding", "follow", "--clusterrole=admin", `--serviceaccount=${namespace}:default`);
      await kubectl("create", "secret", "generic", "a");
      await lab.mustLenj("stale-read", target, "--for", "10m");
      await kubectl("delete", "secret", "a");
      const env = { ...process.env, KUBECONFIG: lab.kubeconfig, FOLLOW_TOKEN: (await kubectl("create", "token", "default")).trim() };
      const informer = spawn(`${folder}/go/client-test`, [namespace, pod], { env, stdio: ["ignore", "pipe", "ignore"] });
      createInterface(informer.stdout).on("line", (line) => lines.push(line));
      try {
        expect(await next(1)).toEqual(["ADDED a"]);
        await lab.mustLenj("clear", "--all");
        await kubectl("create", "secret", "generic", "b");
        expect(await next(2)).toEqual(["DELETED a", "ADDED b"]);

        await lab.mustLenj("broken-watch", target, "--mode", "stall");
        await kubectl("delete", "secret", "b");
        await lab.mustLenj("broken-watch", target, "--mode", "expire");
        expect(await next(1)).toEqual(["MISSING b"]);
        await lab.mustLenj("clear", "--all");
        for (const name of ["c", "d"]) {
          // The first may still arrive through a list.
          await kubectl("create", "secret", "generic", name);
          expect(await next(1)).toEqual([`ADDED ${name}`]);
        }

        await lab.mustLenj("broken-watch", target, "--mode", "stall");
        await kubectl("delete", "secret", "c");
        await lab.mustLenj("broken-watch", target, "--mode", "drop");
        expect(await next(1)).toEqual(["DELETED c"]);
      } finally {
        await lab.mustLenj("clear", "--all");
        await stop(informer);
      }
    },
    10 * minutes,
  );
}, ["downloads", "go", "java", "python"]);
