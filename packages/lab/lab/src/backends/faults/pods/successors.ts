// Which pods stand for the peers of a network fault, once some of them have been replaced. Pure.
import { groupBy } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

const keyOf = ({ metadata }: corev1.Pod): string => `${metadata?.namespace}/${metadata?.name}`;
const isLeaving = ({ metadata, status }: corev1.Pod): boolean => metadata?.deletionTimestamp !== undefined || status?.phase === "Failed";

/** Equal for pods that replace each other under new names, also across a rollout. Empty for a bare pod or a StatefulSet's. */
function familyOf({ metadata }: corev1.Pod): string {
  const { kind, name = "" } = metadata?.ownerReferences?.find(({ controller }) => controller === true) ?? {};
  if (kind === undefined || kind === "StatefulSet") return "";
  return `${metadata?.namespace}/${kind}/${name.replace(`-${metadata?.labels?.["pod-template-hash"]}`, "")}`;
}

/**
 * The pods of `now` with a peer's name, and for each peer that is gone or terminating, the oldest new pod of its controller.
 * `earlierUIDs` are those of all pods at the injection.
 */
export function successorsOf(peers: readonly corev1.Pod[], earlierUIDs: ReadonlySet<string>, now: readonly corev1.Pod[]): corev1.Pod[] {
  const names = new Set(peers.map(keyOf));
  const named = now.filter((pod) => names.has(keyOf(pod)));
  const staying = new Set(named.filter((pod) => !isLeaving(pod)).map(keyOf));
  const lost = groupBy(
    peers.filter((peer) => !staying.has(keyOf(peer)) && familyOf(peer) !== ""),
    familyOf,
  );
  const newcomers = now
    .filter((pod) => !earlierUIDs.has(pod.metadata?.uid ?? "") && !names.has(keyOf(pod)))
    .sort((one, other) => Date.parse(one.metadata?.creationTimestamp ?? "") - Date.parse(other.metadata?.creationTimestamp ?? ""));
  const replacements = [...lost].flatMap(([family, { length }]) => {
    const own = newcomers.filter((pod) => familyOf(pod) === family);
    return [...own.filter(isLeaving), ...own.filter((pod) => !isLeaving(pod)).slice(0, length)];
  });
  return [...named, ...replacements];
}
