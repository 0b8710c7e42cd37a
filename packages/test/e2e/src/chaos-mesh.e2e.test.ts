// Chaos Mesh's resources through kubectl, and the DNS and HTTP faults, as seen from inside pods that have no shell.
import { rmSync, writeFileSync } from "node:fs";
import { describeLab, directoryForLab, eventually, Lab } from "./lab.js";
import { Reader } from "./reader.js";

const waitMsMax = 120_000;
const testMsMax = 300_000;

describeLab("lenj up --chaos-mesh", () => {
  let lab: Lab;
  let reader: Reader;

  const manifest = (kind: string, name: string, spec: object): string =>
    JSON.stringify({ apiVersion: "chaos-mesh.org/v1alpha1", kind, metadata: { name }, spec });
  const on = (app: string): object => ({ mode: "one", selector: { labelSelectors: { app } } });
  const waitFor = (condition: string, ...what: string[]): Promise<string> =>
    lab.must(["wait", `--for=${condition}`, "--timeout=100s", ...what]);
  const field = (path: string, ...what: string[]): Promise<string> => lab.must(["get", ...what, "-o", `jsonpath={${path}}`]);
  const records = ".status.experiment.containerRecords";
  const start = async (kind: string, name: string, spec: object): Promise<void> => {
    await lab.apply(manifest(kind, name, spec));
    await waitFor("condition=AllInjected", `${kind}/${name}`);
  };

  /** The values or error codes of promises in the client pod. */
  const evaluate = async (...promises: string[]): Promise<string> => {
    const script = `Promise.all([${promises.join()}].map((one) => one.catch((error) => error.code))).then((all) => console.log(...all))`;
    return (await lab.kubectl(["exec", "client", "--", "node", "-e", script])).stdout.trim();
  };
  const get = (path: string, timeoutMs = 20_000): string =>
    `events.once(http.get("http://web${path}", { signal: AbortSignal.timeout(${timeoutMs}) }), "response").then(([it]) => it.resume().statusCode)`;
  const lookup = (name: string): string => `dns.promises.lookup("${name}", 4).then(({ address }) => address)`;
  const untilStatus = (code: string): Promise<unknown> =>
    eventually(`the status ${code}`, async () => (await evaluate(get("/", 3_000))) === code, waitMsMax);

  beforeAll(async () => {
    lab = await Lab.own("--compact", "--nodes=1", "--chaos-mesh");
    reader = new Reader(lab);
    await reader.type(`export KUBECONFIG=${lab.kubeconfig}`);
    await reader.type("lenj up --chaos-mesh");
    await waitFor("create", "serviceaccount/default");
    await lab.must(["run", "client", "--image=lenj.local/web:1", "--labels=app=client"]);
    await lab.must(["create", "deployment", "web", "--image=lenj.local/web:1"]);
    await lab.must(["expose", "deployment/web", "--port=80", "--target-port=8080"]);
    await untilStatus("200");
  }, testMsMax);

  afterAll(async () => {
    await reader?.close();
    await lab?.down();
  }, testMsMax);

  it(
    "refuses by name what it cannot honour",
    async () => {
      await expect(lab.apply(manifest("KernelChaos", "a", on("web")))).rejects.toThrow("kind KernelChaos is not supported");
      const kill = manifest("PodChaos", "a", { ...on("web"), action: "pod-kill", remoteCluster: "east", durations: "1s" });
      await expect(lab.apply(kill, "--validate=false")).rejects.toThrow(
        /(?=.*spec.remoteCluster is not supported).*spec.durations is not a known/,
      );
      const partition = manifest("NetworkChaos", "a", { ...on("web"), action: "partition", externalTargets: ["10.244.0.256"] });
      await expect(lab.apply(partition)).rejects.toThrow(/spec cannot be injected.*10.244.0.256/);
    },
    testMsMax,
  );

  it(
    "injects, pauses and resumes a resource, keeps it through restarts, and recovers on deletion",
    async () => {
      await reader.type("kubectl apply -f examples/chaos-mesh/web-errors.yaml");
      await waitFor("condition=AllInjected", "httpchaos/web-errors");
      expect(await reader.type("kubectl get chaos")).toMatch(/web-errors +10m +True/);
      expect(await evaluate(get("/"), get("/healthz"))).toBe("503 200");
      await expect(lab.must(["patch", "httpchaos/web-errors", "--type=merge", '-p={"spec":{"port":81}}'])).rejects.toThrow("immutable");

      await reader.type("kubectl annotate httpchaos web-errors experiment.chaos-mesh.org/pause=true");
      await waitFor("condition=AllRecovered", "httpchaos/web-errors");
      expect(await evaluate(get("/"))).toBe("200");
      await reader.type("kubectl annotate httpchaos web-errors experiment.chaos-mesh.org/pause-");
      await waitFor(`jsonpath={${records}[0].injectedCount}=2`, "httpchaos/web-errors");
      await eventually(
        "events",
        async () => /Paused.*Recovered chaos/s.test(await reader.type("kubectl describe httpchaos web-errors")),
        waitMsMax,
      );

      await lab.mustLenj("kill", "chaos-mesh", "--hold");
      await untilStatus("200");
      await lab.mustLenj("down");
      await lab.up();
      await waitFor(`jsonpath={${records}[0].injectedCount}=3`, "httpchaos/web-errors");
      await untilStatus("503");

      await reader.type("kubectl delete httpchaos web-errors");
      expect(await evaluate(get("/"))).toBe("200");
    },
    testMsMax,
  );

  it(
    "changes only the matching DNS lookups and outgoing requests of a pod",
    async () => {
      await start("DNSChaos", "error", { ...on("client"), action: "error", patterns: ["kubernetes.*"] });
      await reader.type("lenj dns-fault pod/client --answer random --names db.test");
      await reader.type("lenj http-fault pod/client --port 80 --path /json --abort");
      const observe = (): Promise<string> => evaluate(lookup("kubernetes.default.svc.cluster.local."), get("/json"), get("/"));
      expect(await observe()).toBe("EAI_AGAIN ECONNRESET 200");
      expect(await evaluate(lookup("db.test"))).toMatch(/^198\.1[89]\./);
      await lab.must(["delete", "dnschaos/error"]);
      await lab.mustLenj("clear", "--all");
      expect(await observe()).toBe("10.96.0.1 200 200");
    },
    testMsMax,
  );

  it(
    "partitions pods, and recovers when the finalizer is removed by force",
    async () => {
      await start("NetworkChaos", "split", { ...on("client"), action: "partition", target: on("web") });
      expect(await field(`${records}[*].selectorKey`, "networkchaos/split")).toBe(". .Target");
      expect(await evaluate(get("/", 1_000), lookup("kubernetes"))).toBe("ABORT_ERR 10.96.0.1");
      await lab.mustLenj("pause", "chaos-mesh");
      await lab.must(["patch", "networkchaos/split", "--type=merge", '-p={"metadata":{"finalizers":null}}']);
      await lab.must(["delete", "networkchaos/split"]);
      await lab.mustLenj("resume", "chaos-mesh");
      await untilStatus("200");
    },
    testMsMax,
  );

  it(
    "ends each run of a Schedule after its duration, and deletes old runs",
    async () => {
      const networkChaos = { ...on("web"), action: "partition", duration: "2s" };
      await lab.apply(manifest("Schedule", "flap", { schedule: "@every 1s", type: "NetworkChaos", historyLimit: 1, networkChaos }));
      const names = (): Promise<string> => field(".items[*].metadata.name", "networkchaos", "-l", "managed-by=flap");
      const first = await eventually("a run", async () => /flap-\w+/.exec(await names())?.[0], waitMsMax);
      await eventually("its deletion", async () => !(await names()).includes(first), waitMsMax);
      await lab.must(["delete", "schedule/flap"]);
      await eventually("no runs", async () => (await names()) === "", waitMsMax);
      await untilStatus("200");
    },
    testMsMax,
  );

  it(
    "makes an experiment inconclusive that applies a resource as a plain object",
    async () => {
      const directory = directoryForLab("plain-chaos");
      writeFileSync(`${directory}/plain.yaml`, manifest("PodChaos", "plain", { ...on("none"), action: "pod-kill" }));
      writeFileSync(`${directory}/run.yaml`, "name: x\nduration: 1s\nsteps: [{ at: 0, apply: plain.yaml }]");
      const { stdout, code } = await lab
        .lenj("experiment", "run", `${directory}/run.yaml`)
        .finally(() => rmSync(directory, { recursive: true }));
      expect(stdout).toMatch(/UNPROVEN: .*plain.* was applied as a plain object/);
      expect(code).toBe(2);
    },
    testMsMax,
  );

  it(
    "delays the kubelet's probes, and kills a pod that has completed",
    async () => {
      const readinessProbe = { httpGet: { port: 8080 }, periodSeconds: 1, failureThreshold: 1 };
      const containers = [{ name: "probed", image: "lenj.local/web:1", readinessProbe }];
      await lab.must([
        "run",
        "probed",
        "--image=lenj.local/web:1",
        "--labels=app=probed",
        `--overrides=${JSON.stringify({ spec: { containers } })}`,
      ]);
      await lab.must(["run", "done", "--image=lenj.local/web:1", "--labels=app=done", "--restart=Never", "--command", "--", "node", "-v"]);
      await waitFor("condition=Ready", "pod/probed");
      await start("NetworkChaos", "slow", { ...on("probed"), action: "delay", delay: { latency: "2s" } });
      await waitFor("condition=Ready=False", "pod/probed");
      await lab.must(["delete", "networkchaos/slow"]);
      await waitFor("condition=Ready", "pod/probed");
      await waitFor("jsonpath={.status.phase}=Succeeded", "pod/done");
      await start("PodChaos", "done", { ...on("done"), action: "pod-kill" });
      await expect(lab.get("pod/done")).rejects.toThrow("NotFound");
    },
    testMsMax,
  );

  it(
    "waits for a matching pod, and kills it only once",
    async () => {
      await lab.apply(manifest("PodChaos", "kill", { ...on("victim"), action: "pod-kill" }));
      await waitFor("condition=Selected=False", "podchaos/kill");
      await lab.must(["label", "pod/client", "app=victim", "--overwrite"]);
      await waitFor("condition=AllInjected", "podchaos/kill");
      await expect(lab.get("pod/client")).rejects.toThrow("NotFound");
      await lab.mustLenj("restart", "chaos-mesh");
      await lab.must(["annotate", "podchaos/kill", "experiment.chaos-mesh.org/pause=true"]);
      await waitFor("condition=Paused", "podchaos/kill");
      expect(await field(`${records}[0].events[*].operation`, "podchaos/kill")).toBe("Apply");
    },
    testMsMax,
  );
});
