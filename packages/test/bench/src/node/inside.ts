// One node in a capsule: store, api-server, kubelet and container runtime as a lab runs them, and pods that come and go.
// Tells what it measured on standard output, as JSON.
//
// Arguments: a folder for everything; "lenj" or "containerd"; JSON of NodeSettings.
import { readdirSync, readFileSync } from "node:fs";
import { attempt, SystemClock, SystemRandom, silentLogger } from "@lenj/base";
import { InformerFactory, resources } from "@lenj/client";
import { startContainerd } from "@lenj/kubelet/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { TestRegistry } from "@lenj/runtime/testing";
import { each, untilBusy } from "../cluster/busy.js";
import { ControlPlane } from "../cluster/control-plane.js";
import { familyOf, memoryOf } from "../lab/processes.js";
import { ownProgram } from "../programs.js";
import { usageOf } from "../store/usage.js";
import { until } from "../until.js";
import { tinyImage } from "./tiny-image.js";

export interface NodeSettings {
  readonly pods: number;
  /** Of each pod. */
  readonly containers: number;
  readonly rounds: number;
}

/** Of one round; processor time and memory are for one pod. */
export interface NodeResult {
  readonly readySeconds: number;
  readonly goneSeconds: number;
  /** Of the runtime, with all that it starts. */
  readonly runtimeMs: number;
  readonly kubeletMs: number;
  /** Of the api-server, the store and the benchmark itself. */
  readonly otherMs: number;
  /** Of the processes that stand by each pod, and its program's own. */
  readonly podBytes: number;
}

const [folder = "", side = "", settings = "{}"] = process.argv.slice(2);
const { pods, containers, rounds } = JSON.parse(settings) as NodeSettings;
const namespace = "default";
const image = "test/wait:1";
const waitMsMax = 180_000;

const registry = new TestRegistry();
await registry.listen();
await registry.add(tinyImage(image));
const plane = await ControlPlane.start(`${folder}/plane`);
const { client } = plane;
const socket = await startRuntime();
plane.run("kubelet", ownProgram("kubelet"), [
  ...[`--kubeconfig=${plane.kubeconfig}`, "--hostname-override=n1", "--node-ip=127.0.0.1", `--root-dir=${folder}/kubelet`],
  ...[`--pod-log-dir=${folder}/log/pods`, `--container-log-dir=${folder}/log/containers`, `--container-runtime-endpoint=${socket}`],
  ...["--cluster-dns=10.96.0.10", "--cluster-domain=cluster.local", "--eviction-hard=memory.available<100Mi", `--max-pods=${pods + 10}`],
]);
await prepareCluster();
const informers = new InformerFactory({ client, clock: new SystemClock(), random: new SystemRandom(), logger: silentLogger });
const shown = informers.informer<corev1.Pod>(resources.pods);
informers.start();
await shown.whenSynced(AbortSignal.timeout(waitMsMax));
// The first pod pays for the image, and for programs that have run nothing yet.
await measure(1);
for (let round = 0; round < rounds; round += 1) process.stdout.write(`${JSON.stringify(await measure(pods))}\n`);
await informers.close();
// In order, for whoever wants to see their profiles.
for (const name of ["kubelet", "runtime", "apiserver"]) await plane.stop(name);
process.exit(0);

async function startRuntime(): Promise<string> {
  if (side === "containerd") return (await startContainerd(folder, `${registry.host}/${image}`)).endpoint;
  plane.run("runtime", ownProgram("runtime"), [`--listen=unix://${folder}/runtime.sock`, `--root=${folder}/runtime`, "--state=/run/lenj"]);
  return `unix://${folder}/runtime.sock`;
}

/** What controllers do for nodes and namespaces. */
async function prepareCluster(): Promise<void> {
  const podCIDR = "10.244.0.0/22";
  await untilBusy("the node has registered", waitMsMax, async () => {
    await client.patch(resources.nodes, { name: "n1" }, { type: "merge", body: { spec: { podCIDR, podCIDRs: [podCIDR] } } });
    return true;
  });
  await client.create(resources.serviceAccounts, { metadata: { name: "default", namespace } });
  await client.create(resources.configMaps, { metadata: { name: "kube-root-ca.crt", namespace }, data: { "ca.crt": "none" } });
  await untilBusy("the node is ready", waitMsMax, async () => {
    const node = await client.get<corev1.Node>(resources.nodes, { name: "n1" });
    return node.status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
  });
}

/** As the api-server makes it of a pod that names no more than its image, bound to the node. */
function podOf(name: string): corev1.Pod {
  const mount = { name: "access", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true };
  const sources = [
    { serviceAccountToken: { expirationSeconds: 3_607, path: "token" } },
    { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
    { downwardAPI: { items: [{ path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } }] } },
  ];
  return {
    metadata: { name, namespace },
    spec: {
      nodeName: "n1",
      serviceAccountName: "default",
      containers: Array.from({ length: containers }, (_, place) => ({
        name: `wait-${place}`,
        image: `${registry.host}/${image}`,
        volumeMounts: [mount],
      })),
      volumes: [{ name: "access", projected: { defaultMode: 0o644, sources } }],
    },
  };
}

async function measure(count: number): Promise<NodeResult> {
  const names = Array.from({ length: count }, (_, position) => `pod-${position}`);
  const isReady = ({ status }: corev1.Pod): boolean => status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
  const before = processorSeconds();
  const beforeBytes = podMemory();
  const startedMs = performance.now();
  await each(names, (name) => client.create(resources.pods, podOf(name)));
  await reached(() => shown.lister.list().filter(isReady).length === count);
  const readySeconds = (performance.now() - startedMs) / 1_000;
  const podBytes = (podMemory() - beforeBytes) / count;
  const deletedMs = performance.now();
  await each(names, (name) => client.delete(resources.pods, { namespace, name }));
  await reached(() => shown.lister.list().length === 0);
  const goneSeconds = (performance.now() - deletedMs) / 1_000;
  // The node tidies up when it has time, the pods' logs last. That is their cost, too.
  await reached(() => readdirSync(`${folder}/log/pods`).length === 0);
  const after = processorSeconds();
  const perPod = (part: keyof typeof after): number => ((after[part] - before[part]) * 1_000) / count;
  return { readySeconds, goneSeconds, runtimeMs: perPod("runtime"), kubeletMs: perPod("kubelet"), otherMs: perPod("other"), podBytes };
}

function reached(isSo: () => boolean): Promise<void> {
  return until(`the ${side} node is done; its logs are in ${folder}`, { timeoutMs: waitMsMax, intervalMs: 10 }, isSo);
}

/** Of the whole capsule, of whose first process this is a child or itself. What no other part owns is the runtime's. */
function processorSeconds(): { runtime: number; kubelet: number; other: number } {
  const all = readProcessorSeconds();
  const kubelet = plane.usage("kubelet").cpuSeconds;
  const other = plane.usage("store").cpuSeconds + plane.usage("apiserver").cpuSeconds + usageOf([process.pid]).cpuSeconds;
  return { runtime: all - kubelet - other, kubelet, other };
}

function readProcessorSeconds(): number {
  try {
    return Number(readFileSync("/sys/fs/cgroup/cpuacct/cpuacct.usage", "utf8")) / 1e9;
  } catch {
    return Number(/^usage_usec (\d+)/m.exec(readFileSync("/sys/fs/cgroup/cpu.stat", "utf8"))?.[1]) / 1e6;
  }
}

/** Of all processes but the programs that a node has anyway. */
function podMemory(): number {
  const lasting = ["store", "apiserver", "kubelet", "runtime", "containerd", "node", "setsid", "ctr"];
  const names = new Map(familyOf(process.pid).map((pid) => [pid, nameOf(pid)]));
  return memoryOf([...names].filter(([, name]) => !lasting.includes(name)).map(([pid]) => pid));
}

function nameOf(pid: number): string {
  return attempt(() => readFileSync(`/proc/${pid}/comm`, "utf8").trim()) ?? "";
}
