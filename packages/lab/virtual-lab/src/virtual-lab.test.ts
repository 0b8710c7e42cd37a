import { resources } from "@lenj/client";
import type { ExecRequest } from "@lenj/client/raw/transport";
import { type LabClient, type LabConfig, type LabPaths, planTopology } from "@lenj/lab";
import { contract, type Probe } from "@lenj/lab/testing";
import type { coordinationv1 } from "@lenj/proto/k8s";
import { controllerConfig } from "./components.js";
import { advance, applyWeb, createConfigMap, eventsOf, podsOf, post, rolledOut, send, until } from "./testing/lab-helpers.js";
import type { VirtualLab } from "./types.js";
import { startVirtualLab } from "./virtual-lab.js";

jest.setTimeout(120_000);
const configMaps = "/api/v1/namespaces/default/configmaps";
let lab: VirtualLab;

const get = (path: string, headers = {}): Promise<string> => lab.finish(send(lab.user.transport, path, { headers }));
const firstPod = async (): Promise<string> => (await podsOf(lab))[0]?.metadata?.name ?? "";

beforeAll(async () => {
  lab = await startVirtualLab({ seed: 1 });
  await lab.finish(applyWeb(lab, 1));
  await rolledOut(lab);
});
afterAll(() => lab.close());

it("rejects invalid options", () =>
  expect(startVirtualLab({ seed: 1, nodes: 0 })).rejects.toThrow("Invalid nodes 0: must be an integer from 1"));

it("has the processes, addresses and node timing of a real lab, and no component lacks a permission", async () => {
  const real = planTopology({ nodes: 3, storeReplicas: 3 } as LabConfig, {} as LabPaths);
  const { processes, nodes } = await lab.observer.lab.status();
  expect(processes).toMatchObject(real.processes.flatMap(({ name, kind }) => (kind === "runtime" ? [] : { name, kind, restarts: 0 })));
  expect(nodes).toMatchObject(real.hosts.flatMap(({ name, address, kind }) => (kind === "node" ? { name, address, ready: true } : [])));
  expect(real.processes.flatMap(({ args }) => args)).toContain(
    `--node-monitor-grace-period=${controllerConfig.nodeMonitorGracePeriodMs / 1_000}s`,
  );
  expect(processes.flatMap(({ name }) => lab.logs(name)).filter((line) => /forbidden/i.test(line))).toEqual([]);
  expect(await lab.observer.lab.flows()).toContainEqual({ from: "node-1", to: "apiserver-1", bytes: expect.any(Number) });
});

it("streams a watch until its signal aborts", async () => {
  const stop = new AbortController();
  const path = `${configMaps}?watch=true&fieldSelector=metadata.name=watched`;
  const chunks = (await lab.finish(lab.user.transport.request({ method: "GET", path, signal: stop.signal }))).body[Symbol.asyncIterator]();
  await lab.finish(createConfigMap(lab, "watched"));
  expect((await lab.finish(chunks.next())).value).toMatch(/"ADDED".*"watched"/);
  stop.abort(new Error("interrupted"));
  await expect(chunks.next()).rejects.toThrow("interrupted");
});

it("serves logs, exec, proxies and metrics to those who are authorized", async () => {
  const pod = await firstPod();
  const path = `/api/v1/namespaces/default/pods/${pod}`;
  const stranger = { "impersonate-user": "stranger" };
  expect(await get(`${path}/log`)).toMatch(/^200 .*listening/i);
  expect(await get(`${path}/log`, stranger)).toMatch(/^403 /);
  expect(await get(`${path}:8080/proxy/env/HOSTNAME`)).toContain(`200 ${pod}`);
  expect(await get("/apis/metrics.k8s.io/v1beta1/nodes/node-1")).toMatch(/^200 .*"cpu"/);
  const output: string[] = [];
  const exec: ExecRequest = {
    namespace: "default",
    pod,
    command: ["sh", "-c", "hostname; echo wrong >&2; exit 3"],
    stdout: (text) => output.push(`out ${text}`),
    stderr: (text) => output.push(`err ${text}`),
  };
  expect(await lab.finish(lab.user.transport.exec(exec))).toBe(3);
  expect(output).toEqual([`out ${pod}\n`, "err wrong\n"]);
  await expect(lab.finish(lab.user.transport.exec({ ...exec, headers: stranger }))).rejects.toMatchObject({ code: 403 });
  await expect(lab.observer.transport.exec(exec)).rejects.toThrow("read-only");
});

it("shows a new custom resource to the observer while time stands still, and refuses its writes", async () => {
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
  const spec = { group: "example.com", scope: "Cluster", names: { plural: "widgets", kind: "Widget" }, versions };
  const [path, widget] = [
    "/apis/example.com/v1/widgets",
    { apiVersion: "example.com/v1", kind: "Widget", metadata: { generateName: "w-" } },
  ];
  await lab.finish(
    post(lab.user.transport, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
      metadata: { name: "widgets.example.com" },
      spec,
    }),
  );
  await until(lab, "the CRD", async () => (await lab.finish(post(lab.user.transport, path, widget))).startsWith("201"));
  expect(await send(lab.observer.transport, path)).toMatch(/^200 .*"name":"w-/);
  expect(await send(lab.observer.transport, "/apis")).toContain("example.com/v1");
  expect(await get("/openapi/v3/apis/example.com/v1")).toMatch(/^200 .*Widget/);
  expect(await post(lab.observer.transport, path, widget)).toMatch(/^400 .*read-only/);
  await expect(lab.observer.lab.inject({ type: "kill", target: "store-1" })).rejects.toThrow("read-only");
});

it("injects faults into pods and service accounts", async () => {
  const [pod] = await podsOf(lab);
  const target = `pod/default/${pod?.metadata?.name}`;
  expect(
    await lab.finish(lab.user.lab.selectPods({ pick: "all", where: ["sh", "-c", `test $HOSTNAME = ${pod?.metadata?.name}`] })),
  ).toEqual([target]);
  await lab.user.lab.inject({ type: "pause", target });
  await expect(lab.finish(lab.fetch(`http://${pod?.status?.podIP}:8080/`, { timeoutMs: 200 }))).rejects.toMatchObject({
    code: "ETIMEDOUT",
  });
  await lab.user.lab.inject({ type: "api-error", target: "serviceaccount/kube-system/replicaset-controller", code: "403" });
  await lab.finish(lab.user.lab.inject({ type: "kill", target, deletePod: true }));
  await until(lab, "a refused write", () => lab.logs("controller-manager-1").some((line) => line.includes("injected fault")));
  expect(await podsOf(lab)).toHaveLength(2);
  expect(await lab.user.lab.clear({})).toHaveLength(1);
  await until(lab, "a new pod", async () => (await podsOf(lab)).length === 3);
});

it("compacts the history of the store and of the observer", async () => {
  const options = { resourceVersion: "2", resourceVersionMatch: "Exact" } as const;
  const listOld = (): Promise<unknown[]> =>
    lab.finish(Promise.allSettled([lab.user, lab.observer].map(({ client }) => client.list(resources.pods, options))));
  expect(await listOld()).toMatchObject(Array(2).fill({ value: { items: [] } }));
  await advance(lab, 601_000);
  expect(await listOld()).toMatchObject(Array(2).fill({ reason: { code: 410 } }));
});

it("restores a backup, and keeps running if the file is damaged", async () => {
  await lab.finish(createConfigMap(lab, "saved"));
  await advance(lab, 10);
  const backup = await lab.finish(lab.user.saveBackup());
  await expect(lab.finish(lab.user.restoreBackup(backup.subarray(1)))).rejects.toThrow("damaged");
  await lab.finish(createConfigMap(lab, "unsaved"));
  await lab.finish(lab.user.restoreBackup(backup));
  for (const list of [await send(lab.observer.transport, configMaps), await get(configMaps)]) {
    expect(list).toContain('"saved"');
    expect(list).not.toContain('"unsaved"');
  }
  await lab.finish(applyWeb(lab, 2));
  await rolledOut(lab);
});

describe("the backend contract", () => {
  /** Whether a read from store-3, which needs the other members, fails or takes over 100 ms. */
  const isStoreSlow = async (): Promise<boolean> => {
    const etcd = lab.user.etcd(["https://10.200.0.13:2379"]);
    const [result] = await lab.finish(Promise.allSettled([etcd.range({ key: Buffer.from("a") }, { timeoutMs: 100 })]));
    await etcd.close();
    await advance(lab, 300);
    return result.status === "rejected";
  };
  const leaseAgeMs = async (): Promise<number> => {
    await advance(lab, 1_000);
    const { spec } = await lab.observer.client.get<coordinationv1.Lease>(resources.leases, {
      namespace: "kube-system",
      name: "kube-scheduler",
    });
    return lab.clock.wallMs() - Date.parse(spec?.renewTime ?? "");
  };
  const probes: Probe[] = [
    { fault: { type: "partition", target: "store-3" }, isInEffect: isStoreSlow },
    { fault: { type: "delay", target: "store-3", delayMs: 60 }, isInEffect: isStoreSlow },
    { fault: { type: "loss", target: "store-3", lossPercent: 80 }, isInEffect: isStoreSlow },
    { fault: { type: "bandwidth", target: "store-3", rateBits: 10_000 }, isInEffect: isStoreSlow },
    { fault: { type: "io-fault", target: "store-3", error: "broken" }, isInEffect: isStoreSlow },
    { fault: { type: "throttle", target: "scheduler-1" }, isInEffect: async () => (await leaseAgeMs()) > 3_000 },
    { fault: { type: "clock-skew", target: "scheduler-1", skewMs: 60_000 }, isInEffect: async () => (await leaseAgeMs()) < 0 },
    {
      fault: { type: "restart", target: "store-2" },
      isInEffect: async () => (await eventsOf(lab)).includes("store-2 ended (exit code 0, as asked)"),
    },
  ];
  /** The contract does not drive virtual time, so each call does. */
  const driven = new Proxy({} as LabClient, {
    get: (_, method: "status" | "events") =>
      method === "events"
        ? lab.user.lab.events.bind(lab.user.lab)
        : async (...args: []) => {
            await advance(lab, 50);
            return await lab.finish(lab.user.lab[method](...args));
          },
  });

  it.each([...contract])("$name", ({ run }) => run({ lab: driven, process: "dns-1", node: "node-3", probes }));
});

it("takes a set of nodes in the lab API, and its ID in other calls", async () => {
  const own = await startVirtualLab({ seed: 1 });
  const api = own.user.lab;
  await expect(own.finish(api.inject({ type: "power-off", target: "node-1,node-9" }))).rejects.toMatchObject({ code: "NOT_FOUND" });
  const { id = "" } = await own.finish(api.inject({ type: "power-off", target: "node-1,node-3" }));
  expect((await own.observer.lab.faults({ ids: [id] })).map(({ fault }) => fault.target).sort()).toEqual(["node-1", "node-3"]);
  await own.finish(api.powerOn("node-1"));
  expect(await own.finish(api.clear({ ids: [id] }))).toEqual([{ subject: "node-3", text: "powered on" }]);
  await own.close();
});

it("shows the active faults in the observer's status", async () => {
  await lab.finish(lab.user.lab.inject({ type: "delay", target: "store-2", delayMs: 5 }));
  expect((await lab.observer.lab.status()).faults).toMatchObject([{ fault: { type: "delay", target: "store-2" } }]);
  await lab.finish(lab.user.lab.clear({}));
  expect((await lab.observer.lab.status()).faults).toEqual([]);
});
