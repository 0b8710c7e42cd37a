// What limits or scales a workload: budgets, autoscalers, quotas and admission.
import { type Fields, type Operation, patch, type Request } from "../scenario.js";
import { claimSpec, create, type Kind, kinds, labels, pathOf, withImage } from "./objects.js";
import { eviction } from "./subresources.js";
import { onNode, podMoves, ready, reap, setSpec } from "./workloads.js";

export const disruptions = onNode(1, (dice) => {
  const spec = (): Fields => ({
    minAvailable: null,
    maxUnavailable: null,
    [dice.pick("minAvailable", "maxUnavailable")]: dice.pick<unknown>(0, 1, "50%"),
    ...dice.some({ unhealthyPodEvictionPolicy: "AlwaysAllow" }),
  });
  const kind = dice.pick(kinds.replicaSet, kinds.deployment, kinds.statefulSet, kinds.replicationController, kinds.daemonSet, kinds.job);
  const moves = dice.moves(
    5,
    // A Job replaces a lost pod after a back-off, at no fixed step.
    ...(kind === kinds.job ? [] : [...podMoves(dice), () => eviction("$pod(0)")]),
    () => setSpec(kinds.budget, spec()),
    () => create(kinds.pod, "stray", { metadata: { labels } }),
  );
  return [create(kind), ready, create(kinds.budget, "a", { spec: spec() }), ...moves];
});

export const autoscalers = onNode(0.5, (dice) => {
  const kind = dice.pick(kinds.deployment, kinds.statefulSet, kinds.replicationController);
  const apiVersion = dice.chance(0.6) ? kind.apiVersion : dice.pick("apps/v1beta1", "example.com/v1");
  const scaleTargetRef = { apiVersion, kind: kind.kind, name: dice.pick("a", "a", "a", "b") };
  // The first reconcile comes after one period of 15 seconds.
  return [
    create(kind, "a", { spec: { replicas: dice.pick(0, 1, 4) } }),
    create(kinds.autoscaler, "a", { spec: { scaleTargetRef, minReplicas: 2 } }),
    { waitMs: 16_000 },
  ];
});

const enforce = (level: string): Request =>
  patch("/api/v1/namespaces/$ns", { metadata: { labels: { "pod-security.kubernetes.io/enforce": level } } });
const quota = (hard: Fields): Request => create(kinds.quota, "a", { spec: { hard: { pods: null, ...hard } } });
const claims = { volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claimSpec }] };

/** A refusal is never lifted, because the retry that follows comes at no fixed step. */
export const refusedWrites = onNode(2, (dice) => {
  const [kind, spec, refusal] = dice.pick<readonly [Kind, Fields, Request]>(
    [kinds.deployment, {}, dice.pick(quota({ pods: "2" }), quota({ "count/replicasets.apps": "1" }), enforce("restricted"))],
    [dice.pick(kinds.replicaSet, kinds.replicationController), { replicas: 3 }, dice.pick(quota({ pods: "1" }), enforce("restricted"))],
    [kinds.statefulSet, { podManagementPolicy: "Parallel", ...claims }, quota({ persistentvolumeclaims: "1" })],
    [kinds.statefulSet, claims, dice.pick(quota({ pods: "1" }), quota({ "count/controllerrevisions.apps": "1" }), enforce("restricted"))],
    [kinds.daemonSet, {}, dice.pick(quota({ "count/controllerrevisions.apps": "1" }), enforce("restricted"))],
    [kinds.job, { parallelism: 2 }, dice.pick(quota({ pods: "1" }), enforce("restricted"))],
  );
  const change = kind === kinds.job ? setSpec(kind, { suspend: true }) : patch(pathOf(kind), withImage("web:2"));
  const operations: Operation[] = [create(kind, "a", { spec }), ready, change];
  return [refusal, ...operations, ...(kind === kinds.job ? [reap] : [])];
});
