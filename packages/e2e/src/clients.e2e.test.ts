// Unmodified client libraries of four languages do the same things in one lab (clients/README.md), and see the same.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { describeLab, Lab, repository, run } from "./lab.js";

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
    cpSync(`${repository}packages/e2e/clients`, folder, { recursive: true });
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
        env: { ...process.env, KUBECONFIG: lab.kubeconfig },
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
}, ["downloads", "go", "java", "python"]);
