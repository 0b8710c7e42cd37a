// Binding a pod to a node. Source: pkg/registry/core/pod/storage/storage.go BindingREST.
import { validateChangedAnnotations } from "@lenj/api";
import { field, formatTime, newBadRequest, newConflict, newInvalid, newPlainError, newSuccess } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { aggregate } from "../admission/refusal.js";
import type { Call } from "../handlers/call.js";
import type { Action, RegistryContext } from "../handlers/handler-context.js";
import { storeOf } from "../resources/served-resources.js";
import { withPodCondition } from "./pod-conditions.js";
import { checkKeyName, newStoragePreconditionFailed, preconditionText } from "./preconditions.js";

const subject = { group: "", resource: "pods/binding" } as const;

export async function bindPod(context: RegistryContext, call: Call, { body, dryRun, validate }: Action): Promise<object> {
  const binding = body as corev1.Binding;
  if ((binding.metadata?.name ?? "") !== call.name) throw newBadRequest("name in URL does not match name in Binding object");
  const target = binding.target ?? {};
  const errors = [];
  if (target.kind !== undefined && target.kind !== "" && target.kind !== "Node")
    errors.push(field.notSupported("target.kind", target.kind, ["Node", "<empty>"]));
  if (!target.name) errors.push(field.required("target.name"));
  // Upstream returns the bare list, which reaches the client as a 500.
  const texts = errors.map((error) => `${error.field}: ${error.body}`);
  if (texts.length > 0) throw newPlainError(aggregate(texts));
  await validate(body);
  if (call.name === "") throw newBadRequest("Name parameter required.");
  checkKeyName(call);
  const store = storeOf(call.endpoint.resource);
  const result = await store.update(
    store.keyOf(call.namespace, call.name),
    (current) => {
      checkPreconditions(call, binding, current.object as corev1.Pod, dryRun);
      const { metadata = {}, spec, status = {}, ...rest } = current.object as corev1.Pod;
      // What stays as it is belongs to the cached pod, too.
      const pod = { ...rest, metadata: { ...metadata }, spec: { ...spec } as corev1.PodSpec, status: { ...status } };
      const bound = bind(pod, binding, context);
      return dryRun ? { keep: true } : { write: bound };
    },
    call.signal,
  );
  context.journal.record(call, "update", result);
  return newSuccess(201);
}

function checkPreconditions(
  call: Call,
  { metadata: wanted = {} }: corev1.Binding,
  { metadata: present = {} }: corev1.Pod,
  dryRun: boolean,
): void {
  if (wanted.uid && wanted.uid !== present.uid)
    throw newStoragePreconditionFailed(call, preconditionText("UID", wanted.uid, present.uid), dryRun);
  if (wanted.resourceVersion && wanted.resourceVersion !== present.resourceVersion)
    throw newStoragePreconditionFailed(call, preconditionText("ResourceVersion", wanted.resourceVersion, present.resourceVersion), dryRun);
}

/** Puts new values in place of those that change, and changes none of them. */
function bind(pod: corev1.Pod, binding: corev1.Binding, { clock, release, isGateOn }: RegistryContext): corev1.Pod {
  const name = pod.metadata?.name ?? "";
  const spec = pod.spec as corev1.PodSpec;
  if (pod.metadata?.deletionTimestamp) throw newConflict(subject, name, `pod ${name} is being deleted, cannot be assigned to a host`);
  if (spec.nodeName) throw newConflict(subject, name, `pod ${name} is already assigned to node ${JSON.stringify(spec.nodeName)}`);
  if ((spec.schedulingGates ?? []).length > 0) throw newConflict(subject, name, `pod ${name} has non-empty .spec.schedulingGates`);
  spec.nodeName = binding.target?.name ?? "";
  const metadata = (pod.metadata ??= {});
  const { annotations, labels } = binding.metadata ?? {};
  // Labels are those of the node's place: see admission/pod-topology-labels.ts.
  if (labels !== undefined && isGateOn("PodTopologyLabelsAdmission")) metadata.labels = { ...metadata.labels, ...labels };
  if (annotations !== undefined) {
    const old = { metadata: { ...metadata } };
    metadata.annotations = { ...metadata.annotations, ...annotations };
    const errors = release >= "1.35" ? validateChangedAnnotations(pod, old) : [];
    if (errors.length > 0) throw newInvalid({ group: "", kind: "Binding" }, "", errors);
  }
  const status = (pod.status ??= {});
  // The wish is fulfilled, or somebody decided otherwise.
  if (isGateOn("ClearingNominatedNodeNameAfterBinding")) delete status.nominatedNodeName;
  status.conditions = withPodCondition(status.conditions, { type: "PodScheduled", status: "True" }, formatTime(clock.wallMs()));
  return pod;
}
