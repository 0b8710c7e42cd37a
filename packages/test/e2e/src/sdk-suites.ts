// docs/how-to/sdks.md, and each SDK's own tests and linters. They are part of grpc-clients.e2e.test.ts, which builds the packages.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { eventually, Lab, repository, run } from "./lab.js";
import { readPage } from "./page.js";

const timeoutMs = 600_000;
const examples = ["deployment", "service", "service-headless", "statefulset", "job", "autoscaler", "configmap", "secret", "log-agent"];
const noPods = "{ apiVersion: v1, kind: ResourceQuota, metadata: { name: no-pods }, spec: { hard: { pods: 0 } } }";

/** `$SDK` is packages/tools/sdk. */
const languages = {
  python: {
    extension: ".py",
    suite: `
      env/bin/pip install --quiet --no-compile ruff==0.17.9 mypy==2.5.0 types-grpcio==1.86.1.20261226 types-protobuf==7.37.0.20261227 types-PyYAML==6.0.12.20261230
      cp "$SDK/python/pyproject.toml" "$SDK/python/tests/test_sdk.py" .
      env/bin/ruff check --no-cache "$SDK/python" tour.py test_failover.py
      env/bin/ruff format --no-cache --diff "$SDK/python"
      env/bin/mypy -p lenj.sdk -m tour -m test_failover -m test_sdk
      env/bin/pytest --quiet --tb=short test_sdk.py`,
  },
  go: {
    extension: ".go",
    suite: `
      gofmt -d lenj-api-go/sdk tour failover_test.go | (! grep .)
      go vet ./... lenj.dev/api/sdk/...
      cp ./*.yaml lenj-api-go/sdk
      go test -count=1 -vet=off -timeout=5m lenj.dev/api/sdk`,
  },
  typescript: {
    extension: ".ts",
    suite: `
      cp "$SDK/tests/sdk.spec.ts" .
      npx tsc --ignoreConfig --noEmit --strict --module nodenext --types node --skipLibCheck failover.test.ts sdk.spec.ts
      npx vitest run --testTimeout=300000 sdk.spec.ts
      echo 'const lab = require("@lenj/sdk").useLab(); test("useLab", () => expect(lab.client.namespace).toMatch(/^lenj-test-/));' > jest.test.cjs
      jest --config '{"transform": {}}' jest.test.cjs`,
  },
};

/** `directory` is a copy of examples/grpc with the packages in it. */
export function sdkSuites(subject: () => { readonly lab: Lab; readonly directory: string }): void {
  const page = readPage("docs/how-to/sdks.md");
  const namespace = "sdk-tour";
  let lab: Lab;
  let directory: string;
  let env: NodeJS.ProcessEnv;

  beforeAll(async () => {
    ({ lab, directory } = subject());
    const tour = new Lab(directory);
    copyFileSync(lab.kubeconfig, tour.kubeconfig);
    await tour.must(["config", "set-context", "--current", "--namespace", await lab.namespace(namespace)]);
    const { JEST_WORKER_ID: _, NODE_OPTIONS: __, ...inherited } = process.env;
    const { stdout: PATH } = await run("bash", ["-c", 'export PATH=$PWD/node_modules/.bin:$PATH\nprintf %s "$PATH"']);
    env = {
      ...inherited,
      PATH,
      NO_COLOR: "1",
      // As after `export KUBECONFIG=$KUBECONFIG:FILE`. kubectl skips empty and missing entries.
      KUBECONFIG: `:/lenj-missing:${tour.kubeconfig}`,
      LENJ_TEST_STATE: lab.state,
      SDK: `${repository}packages/tools/sdk`,
    };
  }, timeoutMs);

  afterAll(
    () => lab?.must(["delete", `namespace/${namespace}`, "crd/widgets.sdk.example.com", "--ignore-not-found", "--wait=false"]),
    timeoutMs,
  );

  async function shell(language: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await run("bash", ["-ec", script], { cwd: `${directory}/${language}`, env, timeoutMs });
    if (code !== 0) throw new Error(`${language} exited with ${code}:\n${stdout}\n${stderr}`);
    return stdout;
  }

  describe.each(Object.entries(languages))("%s", (language, { extension, suite }) => {
    it(
      "runs the manual's program and failover test",
      async () => {
        for (const [name, text] of page.files) {
          if (!name.endsWith(extension) && !name.endsWith(".yaml")) continue;
          mkdirSync(dirname(`${directory}/${language}/${name}`), { recursive: true });
          writeFileSync(`${directory}/${language}/${name}`, text);
        }
        const output = await shell(language, page.commands.find((block) => block.toLowerCase().startsWith(`# ${language}\n`)) ?? "");
        expect(output).toContain("Listening on 8080, version 1\nhello\nADDED 2\n1 cached\n");
        expect(output).toMatch(/1 passed|^ok\s+lenj.dev\S+\s+[\d.]+s$/m);
      },
      timeoutMs,
    );

    it(
      "passes its linters and tests, and leaves no fault",
      async () => {
        const manifests = examples.map((name) => readFileSync(`${repository}examples/${name}.yaml`, "utf8"));
        writeFileSync(`${directory}/${language}/manifests.yaml`, ["# examples", noPods, ...manifests].join("\n---\n"));
        await shell(language, suite);
        expect(await lab.mustLenj("faults")).not.toContain("lenj-test-");
      },
      timeoutMs,
    );
  });

  /** Kills the whole process group of a test that has injected a fault. */
  async function killTest(state: string): Promise<{ readonly used: Lab; readonly namespace: string; readonly pids: number[] }> {
    const program = `
from lenj.sdk import Lab, LabProcess
process = LabProcess("--backend=process", "--nodes=1", "--store-replicas=1")
lab = Lab(process)
lab.inject("throttle", "serviceaccount/default")
print(lab.namespace, lab.kubeconfig.parent, sep="\\t", flush=True)
input()`;
    const child = spawn(`${directory}/python/env/bin/python`, ["-c", program], {
      cwd: `${directory}/python`,
      env: { ...env, LENJ_TEST_STATE: state },
      detached: true,
      stdio: ["pipe", "pipe", "inherit"],
    });
    await once(child, "spawn");
    for await (const line of createInterface(child.stdout)) {
      try {
        const [namespace = "", state = ""] = line.split("\t");
        const used = new Lab(state);
        expect(await used.mustLenj("faults")).toContain(namespace);
        return { used, namespace, pids: (await used.processes()).flatMap(({ pid }) => pid ?? []) };
      } finally {
        process.kill(-(child.pid as number), "SIGKILL");
      }
    }
    throw new Error("The test process exited early");
  }

  it(
    "removes the fault and the namespace of a killed test from a running lab",
    async () => {
      const { namespace } = await killTest(lab.state);
      await eventually("the fault to end", async () => !(await lab.mustLenj("faults")).includes(namespace));
      await eventually(
        "the deletion",
        async () => !(await lab.must(["get", "namespace", namespace, "--ignore-not-found"])).includes("Active"),
      );
    },
    timeoutMs,
  );

  it(
    "removes the lab that a killed test started",
    async () => {
      const { used, pids } = await killTest("");
      expect(pids).not.toEqual([]);
      await eventually("the lab to be gone", () => ![used.state, ...pids.map((pid) => `/proc/${pid}/exe`)].some(existsSync), 120_000);
    },
    timeoutMs,
  );
}
