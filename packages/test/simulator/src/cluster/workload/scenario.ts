// What a scenario is, and what several are made of.
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { isActive, isOver } from "../checkers/facts.js";
import type { Ledger } from "../environment/ledger.js";
import { lostNodeTolerations } from "./manifests.js";

export const scenarioNamespace = "scenarios";
const namespace = scenarioNamespace;

export type Thing = readonly [GroupVersionResource, KubeObject];

export interface Scenario {
  /** Made in this order, and taken away in the reverse. `id` is in the name of each, and fit to be a bootstrap token's. */
  things(id: string, number: number): readonly Thing[];
  /** Only so many of the first are taken away: the rest is for controllers to clear. Absent: all. */
  readonly removes?: number;
  /** What has not come of it yet; undefined: all has. */
  lacks(id: string, ledger: Ledger): string | undefined;
}

export const thing = (resource: GroupVersionResource, metadata: object, rest: object = {}): Thing => [resource, { metadata, ...rest }];
export const deviceResource = (resource: string): GroupVersionResource => ({ group: "resource.k8s.io", version: "v1", resource });
export const oneGibibyte = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
export const unless = (holds: boolean, lack: string): string | undefined => (holds ? undefined : lack);

/** Its pods ask for no processor, so that tenants keep the room that they count with. */
export function replicated(id: string, replicas: number, spec: Partial<corev1.PodSpec>): Thing {
  const labels = { app: id };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: "main", image: "scenario:1" }], tolerations: lostNodeTolerations, ...spec },
  };
  return thing(resources.replicationControllers, { namespace, name: id }, { spec: { replicas, selector: labels, template } });
}

/** `judge` is asked once there are just so many pods, each on its node. */
export function ofPods(
  id: string,
  ledger: Ledger,
  count: number,
  judge: (pods: readonly corev1.Pod[]) => string | undefined,
): string | undefined {
  const pods = ledger.list<corev1.Pod>("Pod").filter((pod) => pod.metadata?.labels?.["app"] === id && !isOver(pod));
  const placed = pods.filter((pod) => isActive(pod) && pod.spec?.nodeName !== undefined);
  return pods.length === count && placed.length === count
    ? judge(pods)
    : `has ${placed.length} placed pods of ${pods.length}, and wants ${count}`;
}
