// What Deployments, Jobs, Services and the other kinds that stand for pods have in common.
import { compileLabelMap, compileLabelSelector, type LabelSelector, type Labels } from "@lenj/apimachinery";
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import type { Invocation } from "../cli/invocation.js";
import { sortBy } from "../print/order.js";
import { qualifiedName } from "../print/printer.js";

export interface Workload extends KubeObject {
  spec?:
    | {
        selector?: LabelSelector | Labels | undefined;
        template?: corev1.PodTemplateSpec | undefined;
        jobTemplate?: { spec?: { template?: corev1.PodTemplateSpec } };
        paused?: boolean | undefined;
      }
    | undefined;
}

export const nameOf = (object: KubeObject): string => object.metadata?.name ?? "";

export function podSpecOf(object: Workload): corev1.PodSpec {
  const spec = object.kind === "Pod" ? (object as corev1.Pod).spec : (object.spec?.jobTemplate ?? object).spec?.template?.spec;
  if (spec === undefined) throw new Error(`${qualifiedName(object)} is not a pod and has no pod template`);
  return spec;
}

export function selectorOf(object: KubeObject): string {
  const selector = (object as Workload).spec?.selector;
  if (!selector) throw new Error(`${qualifiedName(object)} has no pod selector`);
  return String(object.apiVersion === "v1" ? compileLabelMap(selector as Labels) : compileLabelSelector(selector));
}

export function selectedPods(call: Invocation, owner: KubeObject): Promise<corev1.Pod[]> {
  return call.api.list({ type: resources.pods, namespace: owner.metadata?.namespace }, { labelSelector: selectorOf(owner) });
}

/** The order in which kubectl chooses one pod of a workload. */
export function healthiestFirst(pods: readonly corev1.Pod[]): corev1.Pod[] {
  const readySince = ({ status }: corev1.Pod): string | undefined =>
    status?.conditions?.find((one) => one.type === "Ready" && one.status === "True")?.lastTransitionTime;
  return sortBy(
    pods,
    (pod) => pod.metadata?.deletionTimestamp !== undefined,
    (pod) => pod.spec?.nodeName === undefined,
    (pod) => pod.status?.phase === "Pending",
    (pod) => readySince(pod) === undefined,
    (pod) => readySince(pod) ?? "",
    (pod) => -Math.max(0, ...(pod.status?.containerStatuses ?? []).map(({ restartCount }) => restartCount)),
    (pod) => pod.metadata?.creationTimestamp ?? "",
  );
}

/** The container that the pod names as its default. */
export const annotatedContainer = ({ metadata, spec }: corev1.Pod): string | undefined =>
  spec?.containers.find(({ name }) => name === metadata?.annotations?.["kubectl.kubernetes.io/default-container"])?.name;

export async function listControlled<T extends KubeObject>(call: Invocation, owner: KubeObject, type: GroupVersionResource): Promise<T[]> {
  const selected = await call.api.list<T>({ type, namespace: owner.metadata?.namespace }, { labelSelector: selectorOf(owner) });
  return selected.filter((object) => controllerOf(object)?.uid === owner.metadata?.uid);
}

/** The template of a ReplicaSet as its Deployment has it. */
export function withoutTemplateHash(template: corev1.PodTemplateSpec | undefined): corev1.PodTemplateSpec {
  const { "pod-template-hash": _, ...labels } = template?.metadata?.labels ?? {};
  return { ...template, metadata: { ...template?.metadata, labels } };
}
