// The workload controllers. Each scenario has its own nodes, and acts as their kubelet.
import { type Fields, type Operation, patch, type Request, remove } from "../scenario.js";
import type { Dice, Family, Move } from "./dice.js";
import { claimSpec, create, type Kind, kinds, labels, ownerOf, pathOf, withImage } from "./objects.js";
import { eviction } from "./subresources.js";

export const ready: Operation = { kubelet: "ready" };
export const reap: Operation = { kubelet: "reap" };

export function readyNode(name: string, ...patches: readonly Fields[]): Request {
  const capacity = { cpu: "2", memory: "4Gi", pods: "20" };
  const status = { capacity, allocatable: capacity, conditions: [{ type: "Ready", status: "True" }] };
  return create(kinds.node, name, { metadata: { labels: { "kubernetes.io/hostname": `$ns-${name}`, slot: name } }, status }, ...patches);
}

export function podMoves(dice: Dice): Move[] {
  const pod = (): string => `$pod(${dice.below(3)})`;
  return [
    () => ready,
    () => reap,
    () => ({ kubelet: dice.pick("ready", "unready", "fail", "succeed"), pod: dice.below(3) }),
    () =>
      dice.pick(
        remove(pathOf(kinds.pod, pod())),
        eviction(pod()),
        patch(pathOf(kinds.pod, pod()), { metadata: { labels: { app: "other" } } }),
      ),
  ];
}

export const cascade = (dice: Dice, path: string): Request =>
  remove(path, { propagationPolicy: dice.pick("Orphan", "Foreground", "Background") });
export const setSpec = (kind: Kind, spec: Fields): Request => patch(pathOf(kind), { spec });

export function onNode(weight: number, operationsOf: (dice: Dice) => Operation[]): Family {
  return { mode: "controllers", weight, generate: (dice) => ({ setup: [readyNode("a")], operations: operationsOf(dice) }) };
}

/** Creates a workload, makes its pods ready, changes it, and sometimes deletes it and creates it again. */
function workload(kindOf: (dice: Dice) => Kind, specOf: (dice: Dice) => Fields, movesOf: (dice: Dice, kind: Kind) => Move[]): Family {
  return {
    mode: "controllers",
    weight: 2,
    generate(dice) {
      const kind = kindOf(dice);
      const first = create(kind, "a", { spec: specOf(dice) });
      const rollOut = (): Operation[] => [patch(pathOf(kind), withImage(dice.pick("web:1", "web:2", "web:3"))), dice.pick(ready, reap)];
      const moves = dice.moves(5, ...podMoves(dice), rollOut, rollOut, ...movesOf(dice, kind));
      const end = dice.chance(0.4) ? [cascade(dice, pathOf(kind)), dice.pick(reap, first)] : [];
      return { setup: [readyNode("a")], operations: [first, ready, ...moves, ...end] };
    },
  };
}

const scaling =
  (dice: Dice, kind: Kind): Move =>
  () =>
    patch(`${pathOf(kind)}/scale`, { spec: { replicas: dice.below(5) } });

export const deployments = workload(
  () => kinds.deployment,
  (dice) => {
    const rollingUpdate = dice.pick(
      { maxSurge: 0, maxUnavailable: 1 },
      { maxSurge: "50%", maxUnavailable: "50%" },
      { maxSurge: 2, maxUnavailable: 0 },
    );
    return dice.some(
      { replicas: 3, strategy: dice.pick({ type: "Recreate" }, { rollingUpdate }), revisionHistoryLimit: dice.below(2) },
      0.5,
    );
  },
  (dice, kind) => [
    scaling(dice, kind),
    scaling(dice, kind),
    () => setSpec(kind, dice.pick({ paused: true }, { paused: false }, { minReadySeconds: 3_600, progressDeadlineSeconds: 7_200 })),
    () => patch(pathOf(kind), { metadata: { annotations: { "kubernetes.io/change-cause": "test" } } }),
  ],
);

export const replicaSets = workload(
  (dice) => dice.pick(kinds.replicaSet, kinds.replicationController),
  (dice) => dice.some({ replicas: 3, minReadySeconds: 3_600 }),
  (dice, kind) => [
    scaling(dice, kind),
    () => create(kinds.pod, "stray", { metadata: { labels } }),
    () => patch(pathOf(kinds.pod, "$pod(0)"), { metadata: { annotations: { "controller.kubernetes.io/pod-deletion-cost": "-5" } } }),
  ],
);

export const statefulSets = workload(
  () => kinds.statefulSet,
  (dice) => {
    const policy = { whenDeleted: dice.pick("Delete", "Retain"), whenScaled: dice.pick("Delete", "Retain") };
    const updateStrategy = dice.pick({ type: "OnDelete" }, { rollingUpdate: { partition: 1 } });
    return {
      ...dice.some({ podManagementPolicy: "Parallel", persistentVolumeClaimRetentionPolicy: policy }, 0.5),
      ...dice.some({
        updateStrategy,
        ordinals: { start: 1 },
        revisionHistoryLimit: 0,
        volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claimSpec }],
      }),
    };
  },
  (dice, kind) => [
    scaling(dice, kind),
    () => ready,
    () => setSpec(kind, dice.pick({ ordinals: { start: 2 } }, { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } })),
  ],
);

export const daemonSets = workload(
  () => kinds.daemonSet,
  (dice) =>
    dice.some(
      { updateStrategy: dice.pick({ type: "OnDelete" }, { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }), revisionHistoryLimit: 0 },
      0.4,
    ),
  (dice) => [
    () => readyNode("b"),
    () => patch(pathOf(kinds.node), { metadata: { labels: { twin: dice.pick("$ns", null) } } }),
    () => setSpec(kinds.node, { taints: dice.pick(null, [{ key: "k", effect: "NoSchedule" }], [{ key: "k", effect: "NoExecute" }]) }),
  ],
);

export const jobs: Family = {
  mode: "controllers",
  weight: 3,
  generate(dice) {
    const rule = { action: dice.pick("FailJob", "Ignore", "Count"), onExitCodes: { operator: "In", values: [1] } };
    const indexed = dice.some({ backoffLimitPerIndex: dice.below(2), successPolicy: { rules: [{ succeededCount: 1 }] } }, 0.4);
    const spec = {
      ...dice.pick(
        {},
        { parallelism: 2 },
        { completions: 3, parallelism: 2 },
        { completions: 3, parallelism: 2, completionMode: "Indexed", ...indexed },
      ),
      ...dice.some({ backoffLimit: dice.below(2), podFailurePolicy: { rules: [rule] }, podReplacementPolicy: "Failed" }),
      ...dice.some({ suspend: true, ttlSecondsAfterFinished: 0 }, 0.15),
    };
    const moves = (count: number): Operation[] =>
      dice.moves(
        count,
        () => ready,
        () => reap,
        () => ({ kubelet: "succeed", ...dice.some({ pod: dice.below(2) }, 0.7) }),
        () =>
          setSpec(
            kinds.job,
            dice.pick({ suspend: true }, { suspend: false }, { parallelism: dice.below(4) }, { activeDeadlineSeconds: 1 }),
          ),
      );
    // The first back-off takes 10 seconds: the replacement must be absent before the wait, and present after it.
    const failure = [dice.pick<Operation>({ kubelet: "fail", pod: 0 }, remove(pathOf(kinds.pod, "$pod(0)"))), { waitMs: 11_000 }];
    const end = dice.chance(0.3) ? [cascade(dice, pathOf(kinds.job))] : [];
    return {
      setup: [readyNode("a")],
      operations: [create(kinds.job, "a", { spec }), ...moves(2), ...(dice.chance(0.6) ? failure : []), ...moves(3), ...end],
    };
  },
};

export const cronJobs: Family = {
  mode: "controllers",
  weight: 1,
  generate(dice) {
    const { cronJob } = kinds;
    const spec = {
      concurrencyPolicy: dice.pick("Allow", "Forbid", "Replace"),
      ...dice.some({ successfulJobsHistoryLimit: 0, startingDeadlineSeconds: 10 }, 0.25),
    };
    // The yearly schedule is due at once when its last run lies far back.
    const due = patch(`${pathOf(cronJob)}/status`, { status: cronJob.status });
    const manual = create(kinds.job, "manual", { metadata: { ownerReferences: [{ ...ownerOf(cronJob), controller: true }] } });
    const moves = (count: number): Operation[] =>
      dice.moves(
        count,
        () => manual,
        () => ({ kubelet: "succeed" }),
        () => setSpec(cronJob, { suspend: dice.chance(0.5) }),
        () => cascade(dice, pathOf(kinds.job, "manual")),
      );
    return { setup: [readyNode("a")], operations: [create(cronJob, "a", { spec }), ...moves(1), due, ...moves(3)] };
  },
};
