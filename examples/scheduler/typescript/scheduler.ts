// scheduler.ts
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type corev1, resources, type Stored } from "@lenj/sdk";

const isPending = ({ metadata, spec }: corev1.Pod): boolean =>
  !spec?.nodeName && !metadata?.deletionTimestamp && !spec?.schedulingGates?.length;

const isUsable = ({ spec, status }: corev1.Node): boolean =>
  !spec?.unschedulable &&
  !spec?.taints?.some(({ effect }) => effect !== "PreferNoSchedule") &&
  !!status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True");

process.on("SIGTERM", () => process.exit());
let wake = (): void => {};
const client = await connect();
const podAPI = client.resource(resources.pods);
const fieldSelector = "spec.schedulerName=example,status.phase!=Succeeded,status.phase!=Failed";
const pods = await podAPI.in("").informer(() => wake(), { fieldSelector });
const nodes = await client.resource(resources.nodes).informer(() => wake());

async function bind(pod: Stored<corev1.Pod>, node: string): Promise<void> {
  const { namespace = "", name } = pod.metadata;
  const signal = AbortSignal.timeout(30_000);
  // The cache may lag, and a failed bind may have taken effect.
  if (!isPending(await podAPI.in(namespace).get(name, { signal }))) return;
  await client.bind(pod, node, { signal });
  console.log(`bound ${namespace}/${name} to ${node}`);
}

for (;;) {
  let next = new Promise<void>((resolve) => (wake = resolve));
  const load = new Map<string | undefined, number>();
  const loadOf = (node?: string): number => load.get(node) ?? 0;
  for (const { spec } of pods.list()) load.set(spec?.nodeName, loadOf(spec?.nodeName) + 1);
  for (const pod of pods.list().filter(isPending)) {
    const usable = nodes.list().flatMap((node) => (isUsable(node) ? node.metadata.name : []));
    const [node] = usable.sort((a, b) => loadOf(a) - loadOf(b));
    if (node === undefined) break;
    load.set(node, loadOf(node) + 1);
    await bind(pod, node).catch((error: unknown) => {
      console.error(`cannot bind ${pod.metadata.name}: ${error}`);
      next = sleep(1_000); // Retry until the cache shows the pod bound or deleted.
    });
  }
  await next;
}
