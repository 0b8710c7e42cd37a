// Workloads with a past: pods and ReplicaSets that were there first, rollbacks, and deadlines. Times are moved back instead of waited for.
import { type Fields, type Operation, patch, type Request, remove } from "../scenario.js";
import { create, kinds, labels, ownerOf, pathOf, withImage } from "./objects.js";
import { cascade, onNode, ready, reap, setSpec } from "./workloads.js";

const longAgo = "2020-01-01T00:00:00Z";
const setStatus = (path: string, status: Fields): Request => patch(`${path}/status`, { status }, "strategic");
const relabel = (path: string, app: string): Request => patch(path, { metadata: { labels: { app } } });

export const adoptions = onNode(2, (dice) => {
  const kind = dice.pick(kinds.deployment, kinds.replicaSet, kinds.statefulSet, kinds.daemonSet, kinds.job);
  const [childKind, name] = kind === kinds.deployment ? [kinds.replicaSet, "old"] : [kinds.pod, dice.pick("a-0", "a-1", "a-7", "old")];
  const ofPod = { spec: { ...dice.some({ nodeName: "$ns-a" }, kind === kinds.daemonSet ? 1 : 0.5), hostname: "old" } };
  const child = create(childKind, name, { metadata: { labels } }, childKind === kinds.pod ? ofPod : withImage(dice.pick("web:1", "web:0")));
  const owner = create(kind, "a", kind === kinds.job ? { spec: { manualSelector: true, selector: { matchLabels: labels } } } : {});
  const path = pathOf(childKind, name);
  const moves = dice.moves(
    3,
    () => relabel(path, "other"),
    () => relabel(path, "web"),
    () => patch(path, { metadata: { ownerReferences: null } }),
    () => [remove(pathOf(kind), { propagationPolicy: "Orphan" }), owner],
  );
  return [child, ready, owner, ...moves];
});

export const rollouts = onNode(2, (dice) => {
  const { deployment } = kinds;
  const path = pathOf(deployment);
  const rollingUpdate = { maxSurge: dice.pick<unknown>(1, 2, "50%"), maxUnavailable: dice.pick<unknown>(0, 1, "25%") };
  const spec = { replicas: 3, strategy: { rollingUpdate } };
  const rollOut = (): Request => patch(path, withImage(dice.pick("web:1", "web:2", "web:3")));
  const moves = dice.moves(
    4,
    rollOut,
    () => patch(`${path}/scale`, { spec: { replicas: dice.pick(0, 1, 2, 6, 9) } }),
    () => patch(path, { metadata: { annotations: { "deprecated.deployment.rollback.to": String(dice.below(4)) } } }),
    () => setStatus(path, { conditions: [{ type: "Progressing", lastUpdateTime: longAgo }] }),
    () => setSpec(deployment, dice.pick({ paused: true }, { paused: false }, { strategy: { type: "Recreate", rollingUpdate: null } })),
    () => ({ kubelet: dice.pick("ready", "unready"), pod: dice.below(5) }),
  );
  return [create(deployment, "a", { spec }), ready, patch(path, withImage("web:2")), ...moves];
});

export const availability = onNode(1, (dice) => {
  const kind = dice.pick(kinds.deployment, kinds.replicaSet, kinds.statefulSet, kinds.daemonSet);
  const spec = { minReadySeconds: 3_600, ...(kind === kinds.deployment && { progressDeadlineSeconds: 7_200 }) };
  const age = setStatus(pathOf(kinds.pod, "$pod(0)"), { conditions: [{ type: "Ready", status: "True", lastTransitionTime: longAgo }] });
  const moves = dice.moves(
    3,
    () => patch(pathOf(kind), withImage("web:2")),
    () => setSpec(kind, { minReadySeconds: dice.pick(0, 3_000) }),
    () => setStatus(pathOf(kind), { conditions: [{ type: "Checked", status: "True" }] }),
    () => reap,
  );
  return [create(kind, "a", { spec }, kind === kinds.daemonSet ? {} : { spec: { replicas: 1 } }), ready, age, ...moves];
});

/** A pod that failed long ago is replaced at once, and one that fails in the future never. */
export const jobFailures = onNode(2, (dice) => {
  const isPerIndex = dice.chance(0.5);
  const onExit = (action: string, code: number): Fields => ({ action, onExitCodes: { operator: "In", values: [code] } });
  const rules = [
    onExit(dice.pick("FailJob", isPerIndex ? "FailIndex" : "Count"), 2),
    onExit("Ignore", 3),
    { action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] },
  ];
  const perIndex = { backoffLimitPerIndex: dice.below(2), ...dice.some({ maxFailedIndexes: 0 }) };
  const spec = {
    completions: 2,
    parallelism: 2,
    completionMode: "Indexed",
    ...(isPerIndex ? perIndex : { backoffLimit: dice.below(3) }),
    ...dice.some({ podFailurePolicy: { rules } }, 0.7),
  };
  const fail = (): Request => {
    const terminated = { exitCode: 1 + dice.below(3), finishedAt: dice.pick(longAgo, longAgo, "2099-01-01T00:00:00Z") };
    return setStatus(pathOf(kinds.pod, `$pod(${dice.below(4)})`), {
      phase: "Failed",
      containerStatuses: [{ name: "main", state: { terminated } }],
      ...dice.some({ conditions: [{ type: "DisruptionTarget", status: "True" }] }, 0.2),
    });
  };
  const moves = dice.moves(
    4,
    fail,
    fail,
    fail,
    () => ({ kubelet: "succeed", pod: dice.below(4) }),
    () => setSpec(kinds.job, dice.pick({ completions: 1, parallelism: 1 }, { completions: 3, parallelism: 3 }, { suspend: true })),
  );
  return [create(kinds.job, "a", { spec }), ...moves, reap];
});

/** Each schedule is next due at the turn of a year, or in a leap year. */
export const missedRuns = onNode(1, (dice) => {
  const { cronJob } = kinds;
  const spec = {
    schedule: dice.pick("0 0 1 1 *", "0 0,1 1 1 *", "0 0 29 2 *", "0 0 30 2 *"),
    timeZone: dice.pick("Asia/Kolkata", "UTC", null),
    concurrencyPolicy: dice.pick("Allow", "Forbid", "Replace"),
    failedJobsHistoryLimit: 0,
  };
  const due = (): Request => setStatus(pathOf(cronJob), { lastScheduleTime: dice.pick(longAgo, "1900-01-01T00:00:00Z") });
  const namesake = create(kinds.job, "other", { metadata: { ownerReferences: [{ ...ownerOf(kinds.configMap), controller: true }] } });
  const moves = dice.moves(
    3,
    due,
    (): Operation[] => [create(kinds.configMap), namesake],
    () => ({ kubelet: "succeed" }),
    () => cascade(dice, pathOf(cronJob)),
  );
  return [create(cronJob, "a", { spec }), due(), ...moves];
});
