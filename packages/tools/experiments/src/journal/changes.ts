// Says what has changed in an object. `old` is absent for a new one, and `now` for a deleted one. Pure.
import { isReady } from "@lenj/client/object-state";
import type { coordinationv1, corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { TimelineEntry } from "../record.js";

export type Change = Pick<TimelineEntry, "text" | "code">;

/** Success, SIGKILL and SIGTERM. */
export const unremarkableCodes = [0, 137, 143];

export const containersOf = (pod: corev1.Pod | undefined): corev1.ContainerStatus[] => [
  ...(pod?.status?.initContainerStatuses ?? []),
  ...(pod?.status?.containerStatuses ?? []),
];

export function changesOfPod(old: corev1.Pod | undefined, now: corev1.Pod | undefined): Change[] {
  if (now === undefined) return [{ text: "is gone" }];
  const [earlier = {}, labels = {}] = [old?.metadata?.labels, now.metadata?.labels];
  const relabelled = Object.keys({ ...earlier, ...labels }).filter((key) => old !== undefined && earlier[key] !== labels[key]);
  const texts = [
    old === undefined && "was created",
    now.spec?.nodeName !== old?.spec?.nodeName && `was assigned to ${now.spec?.nodeName}`,
    ...relabelled.map((key) => `label ${key} changed from ${earlier[key] ?? "none"} to ${labels[key] ?? "none"}`),
    isReady(now) !== (old !== undefined && isReady(old)) && (isReady(now) ? "is Ready" : "is not Ready"),
    now.metadata?.deletionTimestamp !== undefined && old?.metadata?.deletionTimestamp === undefined && "is being deleted",
  ];
  const before = new Map(containersOf(old).map((status) => [status.name, status]));
  return [
    ...containersOf(now).flatMap((status) => changesOfContainer(before.get(status.name), status)),
    ...texts.flatMap((text) => (text ? { text } : [])),
  ];
}

const exitsOf = (status: corev1.ContainerStatus | undefined): corev1.ContainerStateTerminated[] =>
  [status?.lastState?.terminated ?? [], status?.state?.terminated ?? []].flat();

function changesOfContainer(old: corev1.ContainerStatus | undefined, now: corev1.ContainerStatus): Change[] {
  const known = exitsOf(old).map(({ containerID }) => containerID);
  const exits = exitsOf(now)
    .filter(({ containerID }) => !known.includes(containerID))
    .map(({ exitCode = 0, reason }): Change => {
      // A kubelet reports the containers of a lost node as Unknown.
      const hasCrashed = reason === "OOMKilled" || !(unremarkableCodes.includes(exitCode) || reason === "Unknown");
      return { text: `container ${now.name} exited with code ${exitCode} (${reason})`, ...(hasCrashed && { code: "container-crashed" }) };
    });
  const hasStarted = now.state?.running !== undefined && (old?.state?.running === undefined || old.containerID !== now.containerID);
  return hasStarted ? [...exits, { text: `container ${now.name} started` }] : exits;
}

export function changesOfSlice(old: discoveryv1.EndpointSlice | undefined, now: discoveryv1.EndpointSlice | undefined): Change[] {
  const readyOf = (slice: discoveryv1.EndpointSlice | undefined): string[] =>
    (slice?.endpoints ?? []).flatMap(({ conditions, targetRef, addresses }) =>
      conditions?.ready === false ? [] : (targetRef?.name ?? addresses?.[0] ?? []),
    );
  const [before, after] = [readyOf(old), readyOf(now)];
  return [
    ...before.filter((name) => !after.includes(name)).map((name) => ({ text: `no longer leads to ${name}` })),
    ...after.filter((name) => !before.includes(name)).map((name) => ({ text: `leads to ${name}` })),
  ];
}

export function changesOfLease(old: coordinationv1.Lease | undefined, now: coordinationv1.Lease | undefined): Change[] {
  const [before, after] = [old, now].map((lease) => lease?.spec?.holderIdentity || "nobody");
  return before === after ? [] : [{ text: `is held by ${after}, after ${before}` }];
}

export function changesOfEvent(old: corev1.Event | undefined, now: corev1.Event | undefined): Change[] {
  const countOf = (event: corev1.Event): number => event.series?.count ?? event.count ?? 1;
  if (now === undefined || (old !== undefined && countOf(old) === countOf(now))) return [];
  return [
    { text: `${now.type} ${now.reason}${now.message ? `: ${now.message}` : ""}${countOf(now) > 1 ? ` (${countOf(now)} times)` : ""}` },
  ];
}
