// Why a pod is where it is and as it is. Pure.
import { claimNamesOf } from "@lenj/api/volume-matching";
import { objectName, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { corev1, policyv1, storagev1 } from "@lenj/proto/k8s";
import { explainPlacement, type NodeSnapshot, type NodeVerdict, type PreemptionPlan, priorityOf } from "@lenj/scheduler-framework";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import { type Cause, sinceCreation, warningCauses } from "./cause.js";
import { whyClaim } from "./claim.js";
import { containerCauses, pullCauses, readinessGateCauses } from "./containers.js";
import type { Decider } from "./log-line.js";
import { isFake, labCauses, nodeCauses } from "./node.js";
import { podProgress, progressAt } from "./progress.js";
import { snapshotOf, verdictsNow } from "./scheduler-view.js";
import type { ClusterView } from "./view.js";

/** A few pods say what the others would. */
const PODS_MAX = 3;

/** Others take the place of pods that ended. */
export const isLive = ({ status }: corev1.Pod): boolean => status?.phase !== "Succeeded" && status?.phase !== "Failed";

const byProcess = (process: string, pod: corev1.Pod): Decider => ({
  process,
  fields: { pod: [objectName(pod)] },
  since: pod.metadata?.creationTimestamp,
});

/** Of the pods that are not ready, or only seem to be. */
export function podCauses(pods: readonly corev1.Pod[], view: ClusterView): Cause[] {
  const nodes = new Set(pods.flatMap(({ spec }) => spec?.nodeName || []));
  const troubled = new Set([...nodes].filter((name) => nodeCauses(name, view).length > 0));
  const fakeNodes = new Set(
    view
      .list<corev1.Node>(resources.nodes)
      .filter(isFake)
      .map(({ metadata }) => metadata?.name),
  );
  const fake = pods.filter(({ spec }) => fakeNodes.has(spec?.nodeName)).length;
  const waiting = pods.filter(
    (pod) =>
      pod.status?.phase !== "Succeeded" &&
      (!isReady(pod) || troubled.has(pod.spec?.nodeName ?? "") || [...faultCauses(pod, view), ...contradictions(pod, view)].length > 0),
  );
  return [
    ...(fake === 0
      ? []
      : [
          {
            code: "fake" as const,
            text: `${fake} of its ${pods.length} pods are on fake nodes, where no container really runs`,
            remedies: [avoidFake],
          },
        ]),
    ...waiting.slice(0, PODS_MAX).map((pod) => whyPod(pod, view)),
    ...(waiting.length > PODS_MAX ? [{ code: "more" as const, text: `and ${waiting.length - PODS_MAX} more pods` }] : []),
  ];
}

const faultCauses = (pod: corev1.Pod, view: ClusterView): Cause[] => labCauses(`pod/${objectName(pod)}`, view);

/** A status is stale if the kubelet cannot write it. Its warnings about the whole pod, since the pod became ready, show that. */
const contradictions = (pod: corev1.Pod, view: ClusterView): Cause[] =>
  warningCauses(pod, view, { since: () => podProgress(pod), skipsParts: true });

const avoidFake = "to run on a real node, require a node affinity with the key lenj.dev/fake and the operator DoesNotExist";

export function whyPod(pod: corev1.Pod, view: ClusterView): Cause {
  const about = `pod ${objectName(pod)}`;
  if (!pod.spec?.nodeName) return whyHeldBack(pod) ?? whyUnscheduled(pod, view, snapshotOf(view));
  const node = view.get<corev1.Node>(resources.nodes, undefined, pod.spec.nodeName);
  const decidedBy = byProcess(`${pod.spec.nodeName}/kubelet`, pod);
  if (pod.metadata?.deletionTimestamp !== undefined)
    return {
      code: "state",
      text: `${about} is being deleted, with a grace period until ${pod.metadata.deletionTimestamp}`,
      decidedBy,
      causes: deletionCauses(pod, node),
      remedies: isWaitingFor(node, pod)
        ? [`if ${pod.spec.nodeName} is off and stays so: kubectl taint node ${pod.spec.nodeName} ${outOfService}=nodeshutdown:NoExecute`]
        : [],
    };
  const fake: Cause[] = isFake(node)
    ? [
        {
          code: "fake",
          text: `${pod.spec.nodeName} is a fake node: its status is simulated, and no container really runs`,
          remedies: [avoidFake],
        },
      ]
    : [];
  if (pod.status?.phase === "Succeeded") return { code: "state", text: `${about} has completed`, causes: fake };
  const doubts = [...fake, ...nodeCauses(pod.spec.nodeName, view), ...faultCauses(pod, view)];
  if (isReady(pod)) {
    const unprobed = pod.spec.containers.filter(({ readinessProbe }) => readinessProbe === undefined).map(({ name }) => name);
    doubts.push(...contradictions(pod, view));
    if (doubts.length > 0)
      return { code: "state", text: `${about} is reported ready on ${pod.spec.nodeName}`, ...sinceOf(pod, "Ready"), causes: doubts };
    return {
      code: "state",
      text: `${about} runs on ${pod.spec.nodeName} and is ready`,
      ...sinceOf(pod, "Ready"),
      causes: [...containerCauses(pod), placementCause(pod, view)],
      ...(unprobed.length > 0 && { notChecked: `whether container ${unprobed.join(", ")} works (no readiness probe)` }),
    };
  }
  const since = podProgress(pod);
  const causes = [
    ...doubts,
    ...containerCauses(pod),
    ...pullCauses(pod, view),
    ...(isLive(pod) ? readinessGateCauses(pod) : []),
    ...warningCauses(pod, view, { since: (fieldPath) => progressAt(pod, fieldPath) }),
  ];
  const { phase = "Pending", reason, message = "" } = pod.status ?? {};
  const text =
    phase === "Failed"
      ? `${about} has failed on ${pod.spec.nodeName}${reason === undefined ? "" : `: ${reason}${message === "" ? "" : `, ${message}`}`}`
      : `${about} is on ${pod.spec.nodeName}, ${phase}, and not ready`;
  return { code: "not-ready", text, ...sinceOf(pod, "Ready"), decidedBy: { ...decidedBy, ...(since !== "" && { since }) }, causes };
}

/** Since when a condition is as it is; a pod without it has been so from the start. */
function sinceOf({ metadata, status }: corev1.Pod, type: string): { since?: string } {
  const since = status?.conditions?.find((condition) => condition.type === type)?.lastTransitionTime ?? metadata?.creationTimestamp;
  return since === undefined ? {} : { since };
}

/** Says that nothing runs on a node any more, though it cannot say so itself. */
const outOfService = "node.kubernetes.io/out-of-service";

function isWaitingFor(node: corev1.Node | undefined, { status }: corev1.Pod): boolean {
  const isSilent = node?.status?.conditions?.some(({ type, status }) => type === "Ready" && status !== "True") === true;
  return isSilent && (status?.phase === "Running" || status?.phase === "Pending");
}

function deletionCauses(pod: corev1.Pod, node: corev1.Node | undefined): Cause[] {
  return [
    ...(pod.metadata?.finalizers ?? []).map((finalizer) => ({
      code: "blocked" as const,
      text: `the finalizer ${finalizer} blocks the deletion until it is removed`,
    })),
    ...(isWaitingFor(node, pod)
      ? [
          {
            code: "not-ready" as const,
            text: `its node ${node?.metadata?.name ?? ""} is unreachable, so it is unknown whether its containers have stopped`,
          },
        ]
      : []),
  ];
}

/** Why the scheduler does not even try a pod; undefined: it does. */
export function whyHeldBack(pod: corev1.Pod): Cause | undefined {
  const about = `pod ${objectName(pod)} has no node`;
  const own = pod.spec?.schedulerName ?? "default-scheduler";
  if (own !== "default-scheduler") return { code: "waiting", text: `${about}: it waits for the scheduler ${own}`, ...sinceCreation(pod) };
  const causes: Cause[] = (pod.spec?.schedulingGates ?? []).map(({ name }) => ({
    code: "blocked",
    text: `the scheduling gate ${name} is closed`,
  }));
  return causes.length === 0 ? undefined : { code: "blocked", text: `${about}: the scheduler ignores it`, ...sinceCreation(pod), causes };
}

export function whyUnscheduled(pod: corev1.Pod, view: ClusterView, snapshot: NodeSnapshot): Cause {
  const about = `pod ${objectName(pod)}`;
  const budgets = view.list<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets);
  const { verdicts, candidates, preemption, remedies } = explainPlacement(pod, snapshot, defaultPlugins, budgets);
  const free = verdicts.filter(({ rejections }) => rejections.length === 0);
  if (verdicts.length === 0) return { code: "unfit", text: `${about} has no node: there are none`, causes: [] };
  const link = { ...sinceOf(pod, "PodScheduled"), decidedBy: byProcess("scheduler-1", pod) };
  if (free.length > 0)
    return {
      code: "unreconciled",
      text: `${about} has no node yet, though ${free.length}/${verdicts.length} nodes fit: the scheduler has not bound it`,
      ...link,
      causes: [...labCauses("scheduler-1", view), ...verdictCauses(verdicts)],
    };
  return {
    code: "unfit",
    text: `${about} has no node: 0/${verdicts.length} nodes fit`,
    ...link,
    causes: [
      ...verdictCauses(verdicts),
      ...verdicts.flatMap(({ node }) => labCauses(node, view)),
      ...defaultedCauses(pod),
      ...claimCauses(pod, view),
      ...preemptionCauses(pod, candidates, preemption),
    ],
    remedies,
  };
}

/** How a pod that has its node came there, and what would be said of each node if it were new. */
function placementCause(pod: corev1.Pod, view: ClusterView): Cause {
  return {
    code: "placement",
    text: `it has ${pod.spec?.nodeName ?? ""}`,
    ...sinceOf(pod, "PodScheduled"),
    decidedBy: byProcess("scheduler-1", pod),
    causes: [{ code: "placement", text: "if it were placed now", causes: verdictCauses(verdictsNow(pod, view)) }],
  };
}

function preemptionCauses(pod: corev1.Pod, candidates: readonly PreemptionPlan[], chosen: PreemptionPlan | undefined): Cause[] {
  if (candidates.length === 0) return [];
  const text =
    chosen === undefined
      ? `it could preempt lower-priority pods, but its preemptionPolicy is ${pod.spec?.preemptionPolicy ?? ""}`
      : `it can preempt lower-priority pods, with the least disruption on ${chosen.node}`;
  const causes: Cause[] = candidates.map(({ node, victims, violations }) => ({
    code: "placement",
    text: `${node}: ${victims.map((victim) => `${objectName(victim)} (priority ${priorityOf(victim)})`).join(", ")}${violations === 0 ? "" : `; ${violations} in violation of a PodDisruptionBudget`}`,
  }));
  return [{ code: "placement", text, causes }];
}

/** The best node first, those that refuse last. What would meet the pod anywhere is said once. */
function verdictCauses(verdicts: readonly NodeVerdict[]): Cause[] {
  const everywhere = verdicts[0]?.rejections.find(({ isPodWide }) => isPodWide === true);
  if (everywhere !== undefined) return [{ code: "unfit", text: `${everywhere.reasons.join(", ")} (${everywhere.plugin})` }];
  const rankOf = ({ rejections, total }: NodeVerdict): number => (rejections.length === 0 ? total : -1);
  return [...verdicts]
    .sort((a, b) => rankOf(b) - rankOf(a))
    .map((verdict) => ({
      code: "placement",
      text:
        verdict.rejections.length === 0
          ? `${verdict.node} scores ${formatScores(verdict)}`
          : `${verdict.node}: ${verdict.rejections.map(({ plugin, reasons }) => `${reasons.join(", ")} (${plugin})`).join("; ")}`,
    }));
}

function defaultedCauses({ metadata }: corev1.Pod): Cause[] {
  const defaults = metadata?.annotations?.["kubernetes.io/limit-ranger"];
  return defaults === undefined ? [] : [{ code: "state", text: `it has defaults from a LimitRange (${defaults})` }];
}

/** Claims that need a volume before the pod can have a node. */
function claimCauses(pod: corev1.Pod, view: ClusterView): Cause[] {
  return claimNamesOf(pod).flatMap(({ claim: name }) => {
    const claim = view.get<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, pod.metadata?.namespace, name);
    const storageClass = view.get<storagev1.StorageClass>(resources.storageClasses, undefined, claim?.spec?.storageClassName ?? "");
    const waitsForPod = storageClass?.volumeBindingMode === "WaitForFirstConsumer";
    return claim === undefined || claim.status?.phase === "Bound" || waitsForPod ? [] : [whyClaim(claim, view)];
  });
}

function formatScores({ total, scores }: NodeVerdict): string {
  const parts = [...scores].filter(([, score]) => score > 0).map(([plugin, score]) => `${plugin} ${score}`);
  return `${total}${parts.length === 0 ? "" : ` (${parts.join(", ")})`}`;
}
