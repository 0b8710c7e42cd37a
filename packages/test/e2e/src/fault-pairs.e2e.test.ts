// Every pair of lasting faults on one pod, in both orders of ending, as a program in the pod observes them; and faults of its node.
import { readFileSync } from "node:fs";
import type { Fault } from "@lenj/faults";
import type { LabClient } from "@lenj/lab";
import { connectLab, readLab } from "@lenj/lab/drivers";
import type { corev1 } from "@lenj/proto/k8s";
import { describeLab, eventually, Lab, repository } from "./lab.js";

jest.setTimeout(240_000);

const observer = {
  name: "main",
  image: "lenj.local/web:1",
  command: ["node", "--input-type=module", "-e", readFileSync(`${repository}packages/test/e2e/testdata/faults/observer.mjs`, "utf8")],
  volumeMounts: [{ name: "data", mountPath: "/data" }],
};
const server = (name: string, port: number): object => ({
  name,
  image: "lenj.local/web:1",
  command: ["/busybox", "httpd", "-f", "-p", `${port}`],
  volumeMounts: [{ name: "tools", mountPath: "/busybox" }],
});
const volumes = [
  { name: "data", emptyDir: {} },
  { name: "tools", hostPath: { path: "/bin/busybox" } },
];

// Each network fault has a port of its own, so that none hides another from the observer.
const parameters: Record<string, (peer: string) => object> = {
  partition: (peer) => ({ from: `${peer}:1001` }),
  loss: (peer) => ({ from: `${peer}:1002`, lossPercent: 100 }),
  delay: (peer) => ({ from: `${peer}:1003`, delayMs: 80 }),
  bandwidth: (peer) => ({ from: `${peer}:1004`, rateBits: 1e6, burstBytes: 2_000 }),
  "http-fault": () => ({ port: 1005, setCode: 503 }),
  "dns-fault": () => ({}),
  pause: () => ({ container: "paused" }),
  kill: () => ({ container: "killed", hold: true }),
  stress: () => ({ memoryBytes: 128 * 2 ** 20 }),
  "io-fault": () => ({ container: "main", error: "full" }),
  "clock-skew": () => ({ container: "main", skewMs: 3_600_000 }),
};
const observerPath = "/api/v1/namespaces/default/pods/victim:9000/proxy";
const types = Object.keys(parameters);

describeLab("two faults on a pod", () => {
  let lab: Lab;
  let client: LabClient;
  let peer = "";

  const inject = async (type: string): Promise<string> =>
    (await client.inject({ type, target: "pod/default/victim", ...parameters[type]?.(peer) } as Fault)).id as string;
  const expectOnly = (...active: string[]): Promise<unknown> =>
    eventually(`only ${active.join(" and ")}`, async () => {
      const seen = await lab.must(["get", "--raw", `${observerPath}/${peer}/${Date.now()}`]);
      expect(seen).toBe([...new Set(active)].sort().join());
      return true;
    });

  beforeAll(async () => {
    lab = await Lab.own("--compact", "--nodes", "1");
    client = await connectLab(readLab(lab.state));
    const pods = { victim: [observer, server("paused", 9001), server("killed", 9002)], peer: [observer] };
    for (const [name, containers] of Object.entries(pods))
      await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { containers, volumes } }));
    await lab.must(["wait", "--for=condition=Ready", "--timeout=200s", "pods", "--all"]);
    peer = (await lab.get<corev1.Pod>("pod", "peer")).status?.podIP ?? "";
    await expectOnly();
  }, 300_000);

  afterEach(() => client.clear({}));

  afterAll(async () => {
    client?.close();
    await lab?.down();
  }, 120_000);

  // The walk a, a, b, a, c, a overlaps a with each later type twice. Each time, the older fault ends first.
  it.each(types)("%s and each later type begin and end by themselves", async (first) => {
    const walk = types.slice(types.indexOf(first) + 1).flatMap((other) => [other, first]);
    let [older, olderID] = [first, await inject(first)];
    await client.clear({ ids: [await inject(first)] });
    await expectOnly(first);
    for (const type of [first, ...walk]) {
      const id = await inject(type);
      await expectOnly(older, type);
      await client.clear({ ids: [olderID] });
      await expectOnly(type);
      [older, olderID] = [type, id];
    }
    await client.clear({ ids: [olderID] });
    await expectOnly();
  });

  // Each of these keeps the pod from responding within a second.
  it.each([{ type: "pause" }, { type: "partition" }, { type: "loss", lossPercent: 100 }, { type: "delay", delayMs: 600 }])(
    "all types and a $type of the pod's node begin and end by themselves",
    async (given) => {
      const injectOnNode = async (): Promise<string> => (await client.inject({ ...given, target: "node-1" } as Fault)).id as string;
      const ids: string[] = [];
      for (const type of types) ids.push(await inject(type));
      await client.clear({ ids: [await injectOnNode()] });
      await expectOnly(...types);
      const id = await injectOnNode();
      await client.clear({ ids });
      const { code } = await lab.kubectl(["get", "--request-timeout=1s", "--raw", `${observerPath}/${peer}/${Date.now()}`]);
      expect(code).toBe(1);
      await client.clear({ ids: [id] });
      await expectOnly();
    },
  );

  const injectInLab = async (fault: object): Promise<string> => (await client.inject(fault as Fault)).id as string;
  const onNode = (script: string): Promise<string> => lab.mustLenj("shell", "node-1", "--", "sh", "-c", script);
  /** The first letter of the state of each such process on the node. */
  const statesOf = (pattern: string): Promise<string> =>
    onNode(`ps -eo stat,args | grep -v grep | grep -E '${pattern}' | cut -c1 | tr -d '\\n'`);
  const [kubelet, stress] = [{ target: "node-1/kubelet" }, { type: "stress", target: "node-1", memoryBytes: 2 ** 20 }];

  it.each([
    { type: "restart", ...kubelet },
    { type: "kill", ...kubelet },
    { type: "clock-skew", ...kubelet, skewMs: 1_000 },
    { type: "pause", ...kubelet },
    stress,
  ])("a paused node stays paused through a $type of its own processes", async (fault) => {
    const pause = await injectInLab({ type: "pause", target: "node-1" });
    const expectPaused = async (count: number): Promise<void> => {
      await eventually("all to be stopped", async () => (await statesOf("lab-(combined|stress)[.]js")) === "T".repeat(count));
      expect((await client.faults({ ids: [pause] })).length).toBe(1);
    };
    const id = await injectInLab(fault);
    await expectPaused(fault === stress ? 2 : 1);
    if (id !== undefined) await client.clear({ ids: [id] });
    await expectPaused(1);
    await client.clear({ ids: [pause] });
    await expectOnly();
  });

  it("a node has its MAC address, its stress and its partition again after a power-off", async () => {
    const readAddress = (): Promise<string> => onNode("ip -o link show eth0 | grep -o 'ether [^ ]*'");
    const address = await readAddress();
    const [first] = [await injectInLab(stress), await injectInLab(stress)];
    const partition = await injectInLab({ type: "partition", target: "node-1" });
    const powerOff = await injectInLab({ type: "power-off", target: "node-1" });
    await client.clear({ ids: [first] });
    await client.clear({ ids: [powerOff] });
    expect(await readAddress()).toBe(address);
    await eventually("the stress", async () => (await statesOf(`stress[.]js 0 ${2 ** 20} `)).length === 1);
    const hits = async (): Promise<number> => (await client.faults({ ids: [partition] }))[0]?.hits ?? 0;
    const before = await hits();
    await eventually("more dropped packets", async () => (await hits()) > before);
    await client.clear({});
    expect(await statesOf("stress[.]js")).toBe("");
    await lab.must(["wait", "--for=condition=Ready", "--timeout=200s", "node/node-1"]);
  });
}, ["busybox"]);
