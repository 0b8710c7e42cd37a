// Decides about claims of devices: those that pods have made from a template, and those that nobody uses any more.
//
// RC1. A claim that was made for a pod is written into the pod's status, and only that one counts.
// RC2. Devices are given back when the last pod that reserved them is done, and the claim then loses its finalizer.
// RC3. A pod that got its node without the scheduler is added to the users of its allocated claims.
// Source: pkg/controller/resourceclaim.
import { compareStrings, defined } from "@lenj/base";
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import { resources } from "@lenj/client";
import { controllerOf, isPodFinished } from "@lenj/client/object-state";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";

export const resourceClaims: GroupVersionResource = { group: "resource.k8s.io", version: "v1", resource: "resourceclaims" };
export const CLAIM_ANNOTATION = "resource.kubernetes.io/pod-claim-name";
export const FINALIZER = "resource.kubernetes.io/delete-protection";
const POD_KIND = { apiVersion: "v1", kind: "Pod" } as const;
/** Five random letters and a hyphen fit behind it. */
const baseLengthMax = 57;
const RESERVED_FOR_MAX = 256;

export interface ObservedPodClaims {
  readonly object: corev1.Pod;
  /** Those whose controller is the pod. */
  readonly claims: readonly resourcev1.ResourceClaim[];
  readonly template: (name: string) => resourcev1.ResourceClaimTemplate | undefined;
}

export function planPodClaims({ object: pod, claims, template }: ObservedPodClaims): Plan {
  const actions: Action[] = [];
  const problems: string[] = [];
  const statuses: { name: string; resourceClaimName: string }[] = [];
  for (const { name = "", resourceClaimTemplateName } of pod.spec?.resourceClaims ?? []) {
    if (problems.length > 0) break;
    if (resourceClaimTemplateName === undefined) continue;
    const claim = claims.find(({ metadata }) => metadata?.annotations?.[CLAIM_ANNOTATION] === name);
    if (claim !== undefined) {
      statuses.push({ name, resourceClaimName: claim.metadata?.name ?? "" });
      continue;
    }
    const source = template(resourceClaimTemplateName);
    if (source === undefined)
      problems.push(
        `PodResourceClaim ${name}: resource claim template "${resourceClaimTemplateName}": resourceclaimtemplate.resource.k8s.io "${resourceClaimTemplateName}" not found`,
      );
    else
      actions.push({
        verb: "create",
        resource: resourceClaims,
        object: claimFor(pod, name, source),
        because: `the pod's resource claim ${name} needs it`,
        report: { failed: { reason: "FailedResourceClaimCreation", text: `PodResourceClaim ${name}: create ResourceClaim : ` } },
      });
  }
  const known = new Map((pod.status?.resourceClaimStatuses ?? []).map(({ name, resourceClaimName }) => [name, resourceClaimName]));
  const news = statuses.filter(({ name, resourceClaimName }) => known.get(name) !== resourceClaimName);
  if (news.length > 0 && actions.length + problems.length === 0) {
    const resourceClaimStatuses = statuses.sort((a, b) => compareStrings(a.name, b.name));
    actions.push({
      verb: "patch",
      type: "apply",
      fieldManager: "ResourceClaimController",
      subresource: "status",
      resource: resources.pods,
      object: pod,
      body: { ...POD_KIND, metadata: { name: pod.metadata?.name }, status: { resourceClaimStatuses } },
      because: "the pod's status must list its ResourceClaims",
    });
  }
  const [problem] = problems;
  if (problem === undefined) return { actions };
  return { actions, problem, events: problems.map((message) => ({ type: "Warning", reason: "FailedResourceClaimCreation", message })) };
}

function claimFor(pod: corev1.Pod, name: string, { spec }: resourcev1.ResourceClaimTemplate): KubeObject {
  const { namespace, name: podName = "", uid = "" } = pod.metadata ?? {};
  const whole = `${podName}-${name}-`;
  const cut = (text: string): string => text.slice(0, Math.floor((text.length * baseLengthMax) / whole.length));
  const { labels, annotations } = spec?.metadata ?? {};
  return {
    apiVersion: "resource.k8s.io/v1",
    kind: "ResourceClaim",
    metadata: {
      generateName: whole.length > baseLengthMax ? `${cut(podName)}-${cut(name)}` : whole,
      ...defined({ namespace, labels }),
      annotations: { ...annotations, [CLAIM_ANNOTATION]: name },
      ownerReferences: [{ ...POD_KIND, name: podName, uid, controller: true }],
    },
    spec: spec?.spec,
  } as KubeObject;
}

export interface ObservedClaim {
  readonly object: resourcev1.ResourceClaim;
  /** Undefined: there is none of this name. */
  readonly pod: (name: string) => corev1.Pod | undefined;
  /** The pods with a node that name the claim. */
  readonly boundPods: readonly corev1.Pod[];
  /** This controller has deallocated it. Otherwise the finalizer of an unallocated claim may be the scheduler's first step. */
  readonly isReleased: boolean;
}

const isDone = (pod: corev1.Pod): boolean => isPodFinished(pod) || (pod.metadata?.deletionTimestamp !== undefined && !pod.spec?.nodeName);

export function planClaim({ object: claim, pod, boundPods, isReleased }: ObservedClaim): Plan & { readonly releases?: boolean } {
  const { finalizers = [], deletionTimestamp, resourceVersion } = claim.metadata ?? {};
  const { reservedFor = [], allocation } = claim.status ?? {};
  const uses = ({ apiGroup = "", resource, name = "", uid }: resourcev1.ResourceClaimConsumerReference): boolean => {
    // Only pods come and go without telling.
    if (apiGroup !== "" || resource !== "pods") return true;
    const user = pod(name);
    return user !== undefined && user.metadata?.uid === uid && !isDone(user);
  };
  const remaining = reservedFor.filter(uses);
  const isOurs = finalizers.includes(FINALIZER);
  const isFree = remaining.length === 0 && isOurs && (reservedFor.length > 0 || deletionTimestamp !== undefined);
  if (remaining.length < reservedFor.length || (isFree && allocation !== undefined)) {
    const { allocation: _, ...rest } = claim.status ?? {};
    // The answer leads back here, for the finalizer.
    return { status: () => ({ ...(isFree ? rest : claim.status), reservedFor: remaining }), releases: isFree };
  }
  const unlisted = boundPods
    .filter(
      (one) =>
        !isPodFinished(one) && one.metadata?.deletionTimestamp === undefined && !reservedFor.some(({ uid }) => uid === one.metadata?.uid),
    )
    .slice(0, Math.max(0, RESERVED_FOR_MAX - reservedFor.length))
    .map(({ metadata }) => ({ resource: "pods", name: metadata?.name ?? "", uid: metadata?.uid ?? "" }));
  if (allocation !== undefined && unlisted.length > 0)
    return { status: () => ({ ...claim.status, reservedFor: [...reservedFor, ...unlisted] }) };
  if (isOurs && (isReleased || deletionTimestamp !== undefined) && allocation === undefined && remaining.length === 0) {
    const body = { metadata: { resourceVersion, finalizers: finalizers.filter((name) => name !== FINALIZER) } };
    return { actions: [{ verb: "patch", type: "merge", resource: resourceClaims, object: claim, body, because: "it holds no device" }] };
  }
  const owner = controllerOf(claim);
  const maker = owner?.kind === "Pod" ? pod(owner.name ?? "") : undefined;
  const isLeftOver =
    remaining.length === 0 && deletionTimestamp === undefined && maker !== undefined && maker.metadata?.uid === owner?.uid && isDone(maker);
  return isLeftOver
    ? { actions: [{ verb: "delete", resource: resourceClaims, object: claim, because: "the pod that it was created for has terminated" }] }
    : {};
}
