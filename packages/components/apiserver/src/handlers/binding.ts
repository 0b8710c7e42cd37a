// Binding a pod to a node. Source: pkg/registry/core/pod/storage/storage.go BindingREST.
import {
  field,
  formatTime,
  type KubernetesObject,
  newBadRequest,
  newConflict,
  newForbidden,
  newInvalid,
  newSuccess,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { storeOf } from "../resources/served-resources.js";
import type { Call, WriteOptions } from "./call.js";
import type { HandlerContext } from "./handler-context.js";

const subject = { group: "", resource: "pods/binding" } as const;

export async function bindPod(context: HandlerContext, call: Call, body: KubernetesObject, options: WriteOptions): Promise<object> {
  const binding = body as corev1.Binding;
  if (binding.metadata?.name !== undefined && binding.metadata.name !== "" && binding.metadata.name !== call.name)
    throw newBadRequest("name in URL does not match name in Binding object");
  if (call.name === "") throw newBadRequest("Name parameter required.");
  const target = binding.target ?? {};
  const errors = [];
  if (target.kind !== undefined && target.kind !== "" && target.kind !== "Node")
    errors.push(field.notSupported("target.kind", target.kind, ["Node", "<empty>"]));
  if (!target.name) errors.push(field.required("target.name"));
  if (errors.length > 0) throw newInvalid({ group: "", kind: "Binding" }, call.name, errors);
  const store = storeOf(call.endpoint.resource);
  const result = await store.update(
    store.keyOf(call.namespace, call.name),
    (current) => {
      const { metadata = {}, spec, status = {}, ...rest } = current.object as corev1.Pod;
      // What stays as it is belongs to the cached pod, too.
      const pod = { ...rest, metadata: { ...metadata }, spec: { ...spec } as corev1.PodSpec, status: { ...status } };
      const bound = bind(pod, binding, formatTime(context.clock.wallMs()));
      return options.dryRun ? { keep: true } : { write: bound };
    },
    call.signal,
  );
  context.journal.record(call, "update", result);
  return newSuccess(201);
}

/** Puts new values in place of those that change, and changes none of them. */
function bind(pod: corev1.Pod, binding: corev1.Binding, now: string): corev1.Pod {
  const name = pod.metadata?.name ?? "";
  const spec = pod.spec as corev1.PodSpec;
  if (binding.metadata?.uid && binding.metadata.uid !== pod.metadata?.uid) {
    throw newConflict(
      subject,
      name,
      `Precondition failed: UID in precondition: ${binding.metadata.uid}, UID in object meta: ${pod.metadata?.uid ?? ""}`,
    );
  }
  if (binding.metadata?.resourceVersion && binding.metadata.resourceVersion !== pod.metadata?.resourceVersion) {
    const { resourceVersion: wanted } = binding.metadata;
    const present = pod.metadata?.resourceVersion ?? "";
    throw newConflict(
      subject,
      name,
      `Precondition failed: ResourceVersion in precondition: ${wanted}, ResourceVersion in object meta: ${present}`,
    );
  }
  if (pod.metadata?.deletionTimestamp) throw newConflict(subject, name, `pod ${name} is being deleted, cannot be assigned to a host`);
  if (spec.nodeName) throw newConflict(subject, name, `pod ${name} is already assigned to node ${JSON.stringify(spec.nodeName)}`);
  if ((spec.schedulingGates ?? []).length > 0) throw newConflict(subject, name, `pod ${name} has non-empty .spec.schedulingGates`);
  if (binding.target?.name === undefined) throw newForbidden(subject, name, "no target");
  spec.nodeName = binding.target.name;
  const metadata = (pod.metadata ??= {});
  // Labels are those of the node's place: see admission/pod-topology-labels.ts.
  for (const field of ["annotations", "labels"] as const)
    if (binding.metadata?.[field] !== undefined) metadata[field] = { ...metadata[field], ...binding.metadata[field] };
  const status = (pod.status ??= {});
  // The wish is fulfilled, or somebody decided otherwise.
  delete status.nominatedNodeName;
  const conditions = (status.conditions ?? []).filter(({ type }) => type !== "PodScheduled");
  const before = status.conditions?.find(({ type }) => type === "PodScheduled");
  status.conditions = [
    ...conditions,
    { type: "PodScheduled", status: "True", lastTransitionTime: before?.status === "True" ? before.lastTransitionTime : now },
  ];
  return pod;
}
