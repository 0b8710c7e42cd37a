import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { itNeeding } from "@lenj/base/testing";
import { createSigningRequest } from "@lenj/component-base/pki";
import { loadCheck } from "../file/drivers/load-check.js";
import { runCampaign } from "./campaign.js";

const timeoutMs = 300_000;
const directory = mkdtempSync(join(tmpdir(), "lenj-campaign-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The operator is a script, in which `call(method, path, body)` sends a request about ConfigMaps. */
function writeCheck(script: string, settings: object = {}): string {
  const client = `
    const { clusters: [{ cluster }], users: [{ user }] } = JSON.parse(require("fs").readFileSync(process.env.KUBECONFIG));
    const headers = { authorization: "Bearer " + user.token, "content-type": "application/json" };
    const ca = atob(cluster["certificate-authority-data"]);
    const call = (method, path, body) => new Promise((resolve) => require("https")
      .request(cluster.server + "/api/v1/namespaces/default/configmaps" + path, { method, headers, ca }, (r) => resolve(r.resume()))
      .end(JSON.stringify(body)));
    setInterval(() => {}, 1e6);`;
  const check = { command: [process.execPath, "operator.cjs"], steps: [{ apply: "map.yaml" }], quiet: "100ms", ...settings };
  writeFileSync(join(directory, "operator.cjs"), client + script);
  writeFileSync(join(directory, "map.yaml"), "{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }");
  writeFileSync(join(directory, "check.yaml"), JSON.stringify(check));
  return join(directory, "check.yaml");
}

describe("a campaign", () => {
  it(
    "cannot check an operator that writes nothing",
    async () => {
      await expect(runCampaign(await loadCheck(writeCheck('call("GET", "")')), { jobs: 1 })).rejects.toThrow(/wrote nothing/);
    },
    timeoutMs,
  );

  itNeeding(
    ["kubectl"],
    "cannot check an operator whose exec is not scripted, even if it ignores the failure",
    async () => {
      const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "db" }, spec: { containers: [{ name: "db", image: "db" }] } };
      const script = `call("POST", "", { metadata: { name: "b" } });
        require("child_process").exec("until kubectl --cache-dir=$RUN_DIR exec db -- dbctl promote; do sleep 0.1; done");`;
      const steps = [{ apply: pod }, { wait: "pod/db", for: "delete" }];
      const file = writeCheck(script, { steps, clock: "real", pods: [{ exec: [{ match: "^dbctl role" }] }] });
      await expect(runCampaign(await loadCheck(file), { jobs: 1 })).rejects.toThrow(/`dbctl promote` .* default\/db.* pods\[\]\.exec/);
    },
    timeoutMs,
  );

  it(
    "reports no difference that also occurs without a fault, although the reference runs agreed",
    async () => {
      // The first three processes choose alike, as a random choice sometimes does.
      const file = writeCheck(`
        const fs = require("fs");
        fs.appendFileSync("starts", ".");
        call("POST", "", { metadata: { name: "b" }, data: { choice: fs.statSync("starts").size > 3 ? "tails" : "heads" } });`);
      const { plans, findings, learnedFields } = await runCampaign(await loadCheck(file), { jobs: 1, faults: ["crash-before"] });
      expect([plans.map(({ outcome }) => outcome), findings]).toEqual([["passed"], []]);
      expect(learnedFields).toEqual(["ConfigMap/default/b data.choice"]);
    },
    timeoutMs,
  );

  /** It repeats a failed request after four minutes, or never. */
  const retrying = (isCorrect: boolean): string => `
    const create = async () => (await call("POST", "", { metadata: { name: "b" } })).statusCode === 500 && ${isCorrect} && setTimeout(create, 240e3);
    create();`;

  itNeeding(
    ["linuxX64"],
    "skips to a late retry, and learns what changes periodically",
    async () => {
      const counter = `let n = 0; setInterval(() => call("PUT", "/a", { metadata: { name: "a" }, data: { n: String(++n) } }), 100e3);`;
      const result = await runCampaign(await loadCheck(writeCheck(retrying(true) + counter)), {
        replay: "server-error:1:create:configmaps:1",
      });
      expect([result.plans.map(({ outcome }) => outcome), result.notes]).toEqual([["passed"], []]);
      expect(result.maskedFields).toContainEqual({ field: "ConfigMap/default/a data.n", reason: "drifts" });
      expect(result.delays.retryMs).toBeGreaterThan(90_000);
      expect(result.unreachedRequests).toEqual(["update configmaps"]);
    },
    timeoutMs,
  );

  itNeeding(
    ["linuxX64"],
    "passes an operator that counts short sleeps until its retry",
    async () => {
      const file = writeCheck(`(async () => {
        while ((await call("POST", "", { metadata: { name: "b" } })).statusCode === 500)
          for (let left = 200; left > 0; left--) await new Promise((resolve) => setTimeout(resolve, 1e3));
      })();`);
      const { plans } = await runCampaign(await loadCheck(file), { replay: "server-error:1:create:configmaps:1" });
      expect(plans.map(({ outcome }) => outcome)).toEqual(["passed"]);
    },
    timeoutMs,
  );

  itNeeding(
    ["linuxX64"],
    "blames a failed step on time only if it fails in every reference run",
    async () => {
      const list = async (script: string, step: object) =>
        runCampaign(
          await loadCheck(writeCheck(`call("POST", "", { metadata: { name: "b" } }); ${script}`, { steps: [{ apply: "map.yaml" }, step] })),
          {
            isDryRun: true,
          },
        );
      await expect(list("", { run: "echo why; ! mkdir once" })).rejects.toThrow(
        /Step 2 .* failed.*output: why.*Other reference runs finished/s,
      );
      const { notes } = await list('setTimeout(() => call("DELETE", "/a"), 300e3)', { delete: "configmap/a" });
      expect(notes.join()).toContain("later than `quiet` was not checked");
    },
    timeoutMs,
  );

  itNeeding(
    ["linuxX64"],
    "lets a CronJob run only if a step needs that",
    async () => {
      const template = { spec: { restartPolicy: "Never", containers: [{ name: "a", image: "a" }] } };
      const apply = {
        apiVersion: "batch/v1",
        kind: "CronJob",
        metadata: { name: "c" },
        spec: { schedule: "* * * * *", jobTemplate: { spec: { template } } },
      };
      const list = async (...more: object[]) => {
        const file = writeCheck('call("POST", "", { metadata: { name: "b" } })', { steps: [{ apply }, ...more], recovery: "2m" });
        const { notes, maskedFields } = await runCampaign(await loadCheck(file), { isDryRun: true });
        return [notes, maskedFields.some(({ field }) => field.startsWith("Job/"))];
      };
      expect(await list()).toEqual([["CronJobs created no Jobs, because no step waits for one."], false]);
      expect(await list({ wait: "cronjob/c", for: "has(object.status.lastSuccessfulTime)" })).toEqual([[], true]);
    },
    timeoutMs,
  );

  it(
    "has a cluster that issues tokens and certificates, with one CA in all runs",
    async () => {
      const annotations = { "kubernetes.io/service-account.name": "default" };
      const { request } = await createSigningRequest({ commonName: "client" });
      const spec = { request: btoa(request), signerName: "kubernetes.io/kube-apiserver-client", usages: ["client auth"] };
      const steps = [
        { apply: { apiVersion: "v1", kind: "Secret", type: "kubernetes.io/service-account-token", metadata: { name: "t", annotations } } },
        { wait: "secret/t", for: '"ca.crt" in object.data' },
        { wait: "configmap/kube-root-ca.crt" },
        { apply: { apiVersion: "certificates.k8s.io/v1", kind: "CertificateSigningRequest", metadata: { name: "c" }, spec } },
        { wait: "csr/c", for: "has(object.status.certificate)" },
      ];
      const file = writeCheck(
        `const path = "/../../../../../apis/certificates.k8s.io/v1/certificatesigningrequests";
        call("GET", path + "?watch=true").then((events) => require("readline").createInterface({ input: events }).once("line", (line) =>
          call("PUT", path + "/c/approval", { ...JSON.parse(line).object, status: { conditions: [{ type: "Approved", status: "True" }] } })));`,
        { steps },
      );
      const { learnedFields } = await runCampaign(await loadCheck(file), { isDryRun: true });
      expect(learnedFields).toEqual(["CertificateSigningRequest/c status.certificate", "Secret/default/t data.token"]);
    },
    timeoutMs,
  );

  it(
    "finds a lost restart of pods that the operator deletes as a collection",
    async () => {
      const labels = { app: "web" };
      const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
      const web = {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata: { name: "web" },
        spec: { selector: { matchLabels: labels }, template },
      };
      const file = writeCheck(
        `call("GET", "?watch=true&fieldSelector=metadata.name=a").then((events) => events.once("data", async () => {
          if ((await call("POST", "", { metadata: { name: "b" } })).statusCode === 201) call("DELETE", "/../pods");
        }));`,
        { steps: [{ apply: web }, { apply: "map.yaml" }] },
      );
      const { findings } = await runCampaign(await loadCheck(file), { replay: "crash-after:2:create:configmaps:1" });
      expect(findings.map(({ symptoms }) => symptoms[0]?.message)).toEqual([
        "Pod/default/web-* was never deleted, but once without the fault",
      ]);
    },
    timeoutMs,
  );

  /** After its ConfigMap, and `delayMs` later, it writes a file that the last step looks for. */
  const withSideEffect = (delayMs: number, retryMs: number | undefined, settings: object): string =>
    writeCheck(
      `process.on("uncaughtException", () => ${retryMs !== undefined} && setTimeout(create, ${retryMs}));
      const finish = () => require("fs").writeFileSync(process.env.RUN_DIR + "/effect", "");
      const create = () => call("POST", "", { metadata: { name: "b" } }).then(() => setTimeout(finish, ${delayMs}));
      call("GET", "?watch=true&fieldSelector=metadata.name=a").then((events) => events.once("data", create));`,
      { steps: [{ apply: "map.yaml" }, { run: 'test -e "$RUN_DIR/effect"' }], ...settings },
    );

  itNeeding(
    ["linuxX64"],
    "lets the operator finish before a command tests what it does outside the cluster",
    async () => {
      const outcomeOf = async (file: string) =>
        (await runCampaign(await loadCheck(file), { replay: "lost-response:1:create:configmaps:1" })).plans[0]?.outcome;
      expect(await outcomeOf(withSideEffect(100_000, 120_000, {}))).toBe("passed");
      expect(await outcomeOf(withSideEffect(0, 4_000, { clock: "real", quiet: "500ms", recovery: "8s" }))).toBe("passed");
      expect(await outcomeOf(withSideEffect(0, undefined, {}))).toBe("failed");
    },
    timeoutMs,
  );

  it(
    "checks other plans while one waits in real time",
    async () => {
      // A failed request is repeated only when more plans than jobs have reached that point.
      const file = writeCheck(
        `const fs = require("fs");
        const create = async (name) => {
          if ((await call("POST", "", { metadata: { name } })).statusCode !== 500) return;
          fs.appendFileSync("waiting", ".");
          while (fs.statSync("waiting").size < 3) await new Promise((resolve) => setTimeout(resolve, 500));
          await create(name);
        };
        create("b").then(() => create("c")).then(() => create("d"));`,
        { clock: "real" },
      );
      const { plans } = await runCampaign(await loadCheck(file), { faults: ["server-error"], jobs: 2, budgetMs: 120_000 });
      expect(plans.map(({ outcome }) => outcome)).toEqual(["passed", "passed", "passed"]);
    },
    timeoutMs,
  );

  it(
    "lets plans share a run, and tells a finding's story from a run of its own",
    async () => {
      // It copies each ConfigMap, and gives up on the second one after a failure.
      const file = writeCheck(
        `require("https").get(cluster.server + "/api/v1/namespaces/default/configmaps?watch=true", { headers, ca }, (events) =>
          require("readline").createInterface({ input: events }).on("line", async (line) => {
            const { name } = JSON.parse(line).object.metadata;
            if (name.length === 1)
              for (const copy of [name + 1, name + 2])
                while ((await call("POST", "", { metadata: { name: copy } })).statusCode === 500) {
                  require("fs").appendFileSync("failures", " " + process.pid + ":" + copy);
                  if (copy === "z1") break;
                }
          }));`,
        { steps: [{ apply: "map.yaml" }, { apply: "z.yaml" }] },
      );
      writeFileSync(join(directory, "z.yaml"), "{ apiVersion: v1, kind: ConfigMap, metadata: { name: z } }");
      const { plans, findings } = await runCampaign(await loadCheck(file), { faults: ["server-error"], jobs: 2 });
      expect(plans.filter(({ outcome }) => outcome === "passed")).toHaveLength(3);
      const failures = readFileSync(join(directory, "failures"), "utf8");
      expect(failures).toMatch(/ (\d+):a2.* \1:z1/);
      expect(findings.map(({ plan, story }) => [plan.id, story.filter(({ type }) => type === "fault").length])).toEqual([
        ["server-error:2:create:configmaps:1", 1],
      ]);
    },
    timeoutMs,
  );

  itNeeding(
    ["linuxX64"],
    "finds damage to the process that shows only in a later step",
    async () => {
      // It stops working after it has repeated one particular request.
      const file = writeCheck(
        `let isStuck = false;
        call("GET", "?watch=true").then((events) =>
          require("readline").createInterface({ input: events }).on("line", async (line) => {
            const { name } = JSON.parse(line).object.metadata;
            if (name.length === 1 && !isStuck)
              for (const copy of name === "a" ? ["a1", "a2", "a3"] : ["z1"])
                while ((await call("POST", "", { metadata: { name: copy } })).statusCode === 500) isStuck = /a[23]/.test(copy);
          }));`,
        { steps: [{ apply: "map.yaml" }, { apply: { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "z" } } }] },
      );
      const { plans } = await runCampaign(await loadCheck(file), { faults: ["server-error"] });
      expect(plans.flatMap(({ id, outcome }) => (outcome === "passed" ? [] : `${id} ${outcome}`))).toEqual(
        [2, 3].map((number) => `server-error:1:create:configmaps:${number} failed`),
      );
    },
    timeoutMs,
  );

  it(
    "leaves a plan undecided if a wait in real time does not fit the budget",
    async () => {
      const check = await loadCheck(writeCheck(retrying(true), { clock: "real" }));
      const { plans, findings, notes } = await runCampaign(check, { faults: ["server-error", "throttle"], budgetMs: 1_000, jobs: 2 });
      expect([plans.map(({ outcome }) => outcome), findings]).toEqual([["undecided", "undecided"], []]);
      expect(notes.join()).toContain("ran in real time");
    },
    timeoutMs,
  );

  it(
    "confirms every plan of a finding",
    async () => {
      const check = await loadCheck(writeCheck(retrying(false), { clock: "real", recovery: "1s" }));
      const { findings, runCount } = await runCampaign(check, { faults: ["server-error", "throttle"], jobs: 1 });
      expect(findings.map(({ otherPlans }) => otherPlans.length)).toEqual([1]);
      // Three reference runs, seven control runs, three runs of the first plan, and at least two of the second.
      expect(runCount).toBeGreaterThanOrEqual(15);
    },
    timeoutMs,
  );

  it(
    "checks parallel copies of an operator that listens on a fixed port",
    async () => {
      const server = createServer().listen(0, "127.0.0.1");
      await once(server, "listening");
      const { port } = server.address() as AddressInfo;
      await once(server.close(), "close");
      // No copy connects before two have tried the port.
      const file = writeCheck(`
        const fs = require("fs");
        require("net").createServer().on("error", (error) => { fs.writeFileSync("collided", ""); throw error; }).listen(${port}, "127.0.0.1", async () => {
          while (!fs.existsSync("collided")) await new Promise((resolve) => setTimeout(resolve, 50));
          call("POST", "", { metadata: { name: "b" } });
        });`);
      const { plans, notes } = await runCampaign(await loadCheck(file), { jobs: 2, faults: ["crash-after"] });
      expect(plans.map(({ outcome }) => outcome)).toEqual(["passed"]);
      expect(notes.join()).toContain("listens on a fixed port");
    },
    timeoutMs,
  );

  it(
    "leaves no descendant of the operator when its worker gets SIGKILL",
    async () => {
      const server = createServer().listen(0, "127.0.0.1");
      await once(server, "listening");
      // The connection lasts as long as the operator's child, which sends the worker's process ID.
      const child = `require("net").connect(${(server.address() as AddressInfo).port}, "127.0.0.1").write(process.argv[1])`;
      const file = writeCheck(`require("child_process").spawn(process.execPath, ["-e", '${child}', process.ppid])`, { timeout: "1h" });
      const script = `
        const [{ runCampaign }, { loadCheck }] = await Promise.all(process.argv.slice(2).map((url) => import(url)));
        await runCampaign(await loadCheck(process.argv[1]), { jobs: 1 });`;
      const modules = ["drivers/campaign", "file/drivers/load-check"].map((name) => new URL(`../../dist/${name}.js`, import.meta.url).href);
      const campaign = spawn(process.execPath, ["--input-type=module", "-e", script, file, ...modules], { stdio: "ignore" });
      try {
        const [socket] = (await once(server, "connection")) as [Socket];
        const worker = Number(String((await once(socket, "data"))[0]));
        const ends = Promise.all([once(campaign, "exit"), once(socket, "close")]);
        process.kill(worker, "SIGKILL");
        expect((await ends)[0]).toEqual([1, null]);
      } finally {
        campaign.kill("SIGKILL");
        server.close();
      }
    },
    timeoutMs,
  );
});
