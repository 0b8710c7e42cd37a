import { ApiError, resources } from "@lenj/client";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createTTLAfterFinishedController, planExpiry } from "../ttl-after-finished/controller.js";
import { createJobController } from "./controller.js";
import { INDEX_ANNOTATION, IndexSet, indexOf } from "./indexes.js";
import { failuresBefore, finishedAtMs, jobPod, TRACKING_FINALIZER } from "./job-pods.js";
import { withCondition } from "./outcome.js";
import { judgeFailure } from "./policies.js";

const key = { namespace: "default", name: "work" };

function job(spec: Partial<batchv1.JobSpec> = {}): batchv1.Job {
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: key,
    spec: {
      parallelism: 1,
      completions: 1,
      backoffLimit: 6,
      completionMode: "NonIndexed",
      podReplacementPolicy: spec.podFailurePolicy === undefined ? "TerminatingOrFailed" : "Failed",
      template: { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "work:1" }] } },
      ...spec,
    },
  };
}

describe("IndexSet", () => {
  it("reads and prints what kubectl shows", () => {
    expect(IndexSet.of([7, 0, 1, 4, 3, 5, 1]).toString()).toBe("0,1,3-5,7");
    expect(IndexSet.parse("0,1,3-5,7", 5).toString()).toBe("0,1,3,4");
    expect(IndexSet.parse("nonsense,2", 5).toString()).toBe("2");
  });

  it("finds the first numbers that are free", () => {
    expect(IndexSet.parse("0,2-4", 9).firstAbsent(3, 9)).toEqual([1, 5, 6]);
    expect(IndexSet.parse("0-3", 4).firstAbsent(3, 4)).toEqual([]);
    expect(IndexSet.empty.firstAbsent(2, 1)).toEqual([0]);
  });
});

describe("judgeFailure()", () => {
  const failed = (exitCode: number, conditions: corev1.PodCondition[] = []): corev1.Pod => ({
    metadata: { namespace: "default", name: "work-x" },
    status: {
      phase: "Failed",
      conditions,
      containerStatuses: [{ name: "main", state: { terminated: { exitCode } } } as corev1.ContainerStatus],
    },
  });
  const policy: batchv1.PodFailurePolicy = {
    rules: [
      { action: "FailJob", onExitCodes: { operator: "In", values: [42] } },
      { action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] },
      { action: "FailIndex", onExitCodes: { operator: "NotIn", values: [1] } },
    ],
  };

  it.each([
    ["the job fails", failed(42), "FailJob", true],
    ["a disruption is nobody's fault", failed(137, [{ type: "DisruptionTarget", status: "True" }]), "Ignore", false],
    ["the index fails", failed(3), "FailIndex", true],
    ["no rule speaks of it", failed(1), undefined, true],
  ])("%s", (_rule, pod, action, isCounted) => {
    expect(judgeFailure(job({ podFailurePolicy: policy }), pod)).toMatchObject({ action, isCounted });
  });

  it("says what clients look for", () => {
    expect(judgeFailure(job({ podFailurePolicy: policy }), failed(42)).jobFailure).toBe(
      "Container main for pod default/work-x failed with exit code 42 matching FailJob rule at index 0",
    );
  });
});

describe("a job's pod", () => {
  it("ends with its last sidecar", () => {
    const ended = (name: string, finishedAt: string) => [
      { name, state: { terminated: { exitCode: 1, finishedAt } } } as corev1.ContainerStatus,
    ];
    const pod: corev1.Pod = {
      spec: { containers: [], initContainers: [{ name: "proxy", restartPolicy: "Always" }] },
      status: { containerStatuses: ended("main", "2026-01-01T00:00:00Z"), initContainerStatuses: ended("proxy", "2026-01-01T00:00:30Z") },
    };
    expect(finishedAtMs(pod)).toBe(Date.parse("2026-01-01T00:00:30Z"));
  });

  it("has the whole name of the job as its prefix, which the api-server cuts", () => {
    const name = "n".repeat(63);
    expect(jobPod({ ...job(), metadata: { name } }).metadata?.generateName).toBe(`${name}-`);
  });
});

describe("planExpiry()", () => {
  const finished = (ttlSecondsAfterFinished?: number): batchv1.Job => ({
    ...job({ ttlSecondsAfterFinished }),
    status: { conditions: [{ type: "Complete", status: "True", lastTransitionTime: "2026-01-01T00:00:00Z" }] },
  });
  const atMs = (text: string): number => Date.parse(text);

  it("waits for the time, then deletes the job after its pods", () => {
    expect(planExpiry({ object: finished(60), nowMs: atMs("2026-01-01T00:00:20Z") })).toEqual({ requeueAfterMs: 40_000 });
    expect(planExpiry({ object: finished(60), nowMs: atMs("2026-01-01T00:01:00Z") }).actions).toMatchObject([
      { verb: "delete", propagationPolicy: "Foreground" },
    ]);
    expect(planExpiry({ object: finished(), nowMs: atMs("2030-01-01T00:00:00Z") })).toEqual({});
  });
});

describe("job controller", () => {
  let cluster: TestCluster;
  const start = async (spec: Partial<batchv1.JobSpec> = {}): Promise<void> => {
    cluster = await startTestCluster({ controllers: [createJobController] });
    await cluster.client.create(resources.jobs, job(spec));
    await cluster.pass(200);
  };
  afterEach(() => cluster.close());

  const status = async (): Promise<batchv1.JobStatus> => (await cluster.client.get<batchv1.Job>(resources.jobs, key)).status ?? {};
  const pods = (phase?: string): corev1.Pod[] =>
    cluster.client.objects<corev1.Pod>(resources.pods).filter((pod) => phase === undefined || (pod.status?.phase ?? "Pending") === phase);
  const conditions = async (): Promise<string[]> =>
    ((await status()).conditions ?? []).filter((condition) => condition.status === "True").map(({ type, reason }) => `${type}/${reason}`);
  /** Ends active pods as `codeOf` says; undefined: they go on. */
  const end = async (codeOf: (pod: corev1.Pod) => number | undefined, ms = 1_300): Promise<void> => {
    for (const pod of pods("Pending")) {
      const exitCode = codeOf(pod);
      if (exitCode === undefined || pod.metadata?.deletionTimestamp !== undefined) continue;
      const { name = "", namespace = "" } = pod.metadata ?? {};
      const finishedAt = new Date(cluster.clock.wallMs()).toISOString();
      const containerStatuses = [{ name: "main", state: { terminated: { exitCode, finishedAt } } }];
      const body = { status: { phase: exitCode === 0 ? "Succeeded" : "Failed", containerStatuses } };
      await cluster.client.patch(resources.pods, { namespace, name }, { type: "merge", body }, { subresource: "status" });
    }
    await cluster.pass(ms);
  };
  const vanish = async (): Promise<void> => {
    for (const { metadata } of pods())
      if (metadata?.deletionTimestamp !== undefined)
        await cluster.client.delete(resources.pods, { namespace: "default", name: metadata.name ?? "" }, { gracePeriodSeconds: 0 });
    await cluster.pass(1_300);
  };

  it("runs as many pods at once as it may, until enough have succeeded", async () => {
    await start({ parallelism: 2, completions: 3 });
    expect(await status()).toMatchObject({ active: 2, startTime: expect.any(String) });
    await end(() => 0);
    expect(await status()).toMatchObject({ active: 1, succeeded: 2 });
    await end(() => 0);
    expect(await status()).toMatchObject({ succeeded: 3, completionTime: expect.any(String), uncountedTerminatedPods: {} });
    expect(await conditions()).toEqual(["SuccessCriteriaMet/CompletionsReached", "Complete/CompletionsReached"]);
    expect(pods().filter(({ metadata }) => metadata?.finalizers?.includes(TRACKING_FINALIZER))).toEqual([]);
  });

  it("puts an end on record before the pod may go, and counts it once", async () => {
    await start({ completions: 2 });
    cluster.writes();
    await end(() => 0);
    const order = cluster.client.calls
      .filter(({ verb }) => verb === "update" || verb === "patch")
      .slice(-4)
      .map(({ resource, subresource, object }) =>
        resource === "pods"
          ? `pod ${subresource ?? "finalizers"}`
          : `job recorded=${(object as batchv1.Job).status?.uncountedTerminatedPods?.succeeded?.length ?? 0} counted=${(object as batchv1.Job).status?.succeeded ?? 0}`,
      );
    expect(order).toEqual(["pod status", "job recorded=1 counted=0", "pod finalizers", "job recorded=0 counted=1"]);
  });

  it("waits longer after each failure, and gives up at the limit", async () => {
    await start({ backoffLimit: 2 });
    await end(() => 1);
    expect(pods("Pending")).toHaveLength(0);
    await cluster.pass(10_000);
    expect(pods("Pending")).toHaveLength(1);
    await end(() => 1, 15_000);
    expect(pods("Pending")).toHaveLength(0);
    await cluster.pass(6_000);
    await end(() => 1);
    expect(await conditions()).toEqual(["FailureTarget/BackoffLimitExceeded", "Failed/BackoffLimitExceeded"]);
    expect(await status()).toMatchObject({ failed: 3 });
  });

  it("remembers the failures of pods that were deleted", async () => {
    await start();
    const waits: number[] = [];
    for (let round = 0; round < 3; round += 1) {
      await cluster.client.delete(resources.pods, { ...key, name: pods()[0]?.metadata?.name ?? "" });
      await cluster.pass(2_000);
      let seconds = 2;
      for (; pods().length === 0 && seconds < 100; seconds += 1) await cluster.pass(1_000);
      waits.push(seconds);
    }
    expect(waits).toEqual([10, 20, 40]);
  });

  it("forgets the failures after a success, also if that pod is deleted", async () => {
    await start({ completions: 2 });
    await end(() => 1, 11_000);
    await end(() => 0);
    await cluster.client.delete(resources.pods, { ...key, name: pods("Succeeded")[0]?.metadata?.name ?? "" });
    await end(() => 1, 11_000);
    expect(pods("Pending")).toHaveLength(1);
  });

  it("tries a refused pod again at least once a minute, and shows meanwhile that it was resumed", async () => {
    await start({ suspend: true });
    cluster.client.onCall = ({ verb, resource }) => {
      if (verb === "create" && resource === "pods") throw new ApiError({ code: 403, reason: "Forbidden", message: "exceeded quota" });
    };
    await cluster.client.patch(resources.jobs, key, { type: "merge", body: { spec: { suspend: false } } });
    await cluster.pass(700_000);
    expect((await status()).conditions).toMatchObject([{ type: "Suspended", status: "False" }]);
    cluster.client.onCall = undefined;
    await cluster.pass(60_000);
    expect(pods()).toHaveLength(1);
  });

  it("stores the interim condition before the final one, and adopts nothing afterwards", async () => {
    await start({ completions: 0 });
    const stored = cluster.client.calls.filter(({ subresource }) => subresource === "status").map(({ object }) => object as batchv1.Job);
    expect(stored.map((one) => one.status?.conditions?.length)).toEqual([1, 2]);
    const { metadata, spec } = stored[0]?.spec?.template ?? {};
    await cluster.client.create(resources.pods, { metadata: { ...metadata, ...key }, spec } as corev1.Pod);
    await cluster.pass(2_000);
    expect(pods()[0]?.metadata?.ownerReferences).toBeUndefined();
  });

  it("ignores the deletion cost when it has too many pods", async () => {
    await start({ completions: 5 });
    const name = pods()[0]?.metadata?.name ?? "";
    const annotations = { "controller.kubernetes.io/pod-deletion-cost": "-1" };
    await cluster.client.patch(resources.pods, { ...key, name }, { type: "merge", body: { metadata: { annotations } } });
    for (const parallelism of [2, 1]) {
      await cluster.pass(2_000);
      await cluster.client.patch(resources.jobs, key, { type: "merge", body: { spec: { parallelism } } });
    }
    await cluster.pass(2_000);
    expect(pods().map(({ metadata }) => metadata?.name)).toEqual([name]);
  });

  it("gives each pod of an indexed job its number", async () => {
    await start({ parallelism: 3, completions: 4, completionMode: "Indexed" });
    const [first] = pods();
    expect(first?.spec?.hostname).toBe("work-0");
    expect(first?.spec?.containers[0]?.env).toEqual([
      {
        name: "JOB_COMPLETION_INDEX",
        valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: `metadata.labels['${INDEX_ANNOTATION}']` } },
      },
    ]);
    await end((pod) => (indexOf(pod) === 1 ? undefined : 0));
    expect(await status()).toMatchObject({ completedIndexes: "0,2", succeeded: 2 });
    expect(pods("Pending").map(indexOf).sort()).toEqual([1, 3]);
    await end(() => 0);
    expect(await status()).toMatchObject({ completedIndexes: "0-3", succeeded: 4 });
  });

  it("counts failures by index, and runs the others to their end", async () => {
    await start({ parallelism: 2, completions: 2, completionMode: "Indexed", backoffLimit: 2 ** 31 - 1, backoffLimitPerIndex: 1 });
    await end((pod) => indexOf(pod));
    expect(await status()).toMatchObject({ completedIndexes: "0" });
    await cluster.pass(10_000);
    expect(pods("Pending")[0]?.metadata?.annotations).toMatchObject({ "batch.kubernetes.io/job-index-failure-count": "1" });
    await end(() => 1);
    expect(await status()).toMatchObject({ completedIndexes: "0", failedIndexes: "1", failed: 2, succeeded: 1 });
    expect(await conditions()).toEqual(["FailureTarget/FailedIndexes", "Failed/FailedIndexes"]);
  });

  it("ends early when the success policy is met, and takes the other pods away uncounted", async () => {
    const successPolicy = { rules: [{ succeededIndexes: "0" }] };
    await start({ parallelism: 3, completions: 3, completionMode: "Indexed", successPolicy });
    await end((pod) => (indexOf(pod) === 0 ? 0 : undefined));
    await vanish();
    expect(await conditions()).toEqual(["SuccessCriteriaMet/SuccessPolicy", "Complete/SuccessPolicy"]);
    const { active = 0, failed = 0, ...others } = await status();
    expect({ active, failed, ...others }).toMatchObject({ active: 0, failed: 0, succeeded: 1, completedIndexes: "0", terminating: 0 });
  });

  it("a pause takes the pods away without blame, and stops the deadline", async () => {
    await start({ parallelism: 2, completions: 2, activeDeadlineSeconds: 60 });
    await cluster.client.patch(resources.jobs, key, { type: "merge", body: { spec: { suspend: true } } });
    await cluster.pass(300);
    await vanish();
    expect((await status()).active ?? 0).toBe(0);
    expect(await conditions()).toEqual(["Suspended/JobSuspended"]);
    await cluster.pass(120_000);
    await cluster.client.patch(resources.jobs, key, { type: "merge", body: { spec: { suspend: false } } });
    await cluster.pass(300);
    expect(await status()).toMatchObject({ active: 2 });
    expect((await status()).failed ?? 0).toBe(0);
    await cluster.pass(60_000);
    await vanish();
    expect(await conditions()).toEqual(["FailureTarget/DeadlineExceeded", "Failed/DeadlineExceeded"]);
  });

  it("replaces a deleted pod at once, or only when it has ended if that is asked for", async () => {
    await start({ podReplacementPolicy: "Failed" });
    const name = pods()[0]?.metadata?.name ?? "";
    await cluster.client.delete(resources.pods, { namespace: "default", name });
    await cluster.pass(15_000);
    expect(pods()).toHaveLength(1);
    expect(await status()).toMatchObject({ terminating: 1 });
  });

  it("lets pods go that succeed while a terminating namespace refuses their successors", async () => {
    await start({ parallelism: 2, completions: 4 });
    cluster.client.onCall = ({ verb }) => {
      const details = { causes: [{ reason: "NamespaceTerminating" }] };
      if (verb === "create") throw new ApiError({ code: 403, reason: "Forbidden", message: "the namespace is being terminated", details });
    };
    await end(() => 0, 2_000);
    expect(await status()).toMatchObject({ succeeded: 2 });
    expect(pods().map(({ metadata }) => metadata?.finalizers ?? [])).toEqual([[], []]);
  });

  it("lets pods go whose job is gone", async () => {
    await start();
    await cluster.client.delete(resources.jobs, key, { propagationPolicy: "Orphan" });
    await cluster.pass(300);
    expect(pods()[0]?.metadata?.finalizers ?? []).toEqual([]);
  });

  it("leaves a job alone that another controller manages", async () => {
    await start({ managedBy: "example.com/queue" });
    expect(pods()).toEqual([]);
    expect(await status()).toEqual({});
  });
});

it("an expired job is read again before it is deleted, as its time to live may have been extended", async () => {
  const cluster = await startTestCluster({ controllers: [createTTLAfterFinishedController] });
  const { client, clock } = cluster;
  const conditions = [{ type: "Complete", status: "True", lastTransitionTime: new Date(clock.wallMs()).toISOString() }];
  await client.seed(resources.jobs, { ...job({ ttlSecondsAfterFinished: 5 }), status: { conditions } } as batchv1.Job);
  await cluster.pass(6_000);
  const verbs = client.calls.filter(({ name }) => name === key.name).map(({ verb }) => verb);
  expect(verbs.slice(-2)).toEqual(["get", "delete"]);
  await cluster.close();
});

it.each([
  ["1.35", true],
  ["1.36", false],
])("in %s, a suspended Job keeps its startTime: %s", async (release, isKept) => {
  const cluster = await startTestCluster({ controllers: [createJobController], release });
  await cluster.client.create(resources.jobs, job());
  await cluster.pass(2_000);
  await cluster.client.patch(resources.jobs, key, { type: "merge", body: { spec: { suspend: true } } });
  await cluster.pass(2_000);
  const { status } = await cluster.client.get<batchv1.Job>(resources.jobs, key);
  expect([status?.conditions?.[0]?.type, status?.startTime !== undefined]).toEqual(["Suspended", isKept]);
  await cluster.close();
});

describe("a Job that fails while it has other pods", () => {
  let cluster: TestCluster;
  const status = async () => (await cluster.client.get<batchv1.Job>(resources.jobs, key)).status;
  const start = async (spec: Partial<batchv1.JobSpec>): Promise<string[]> => {
    cluster = await startTestCluster({ controllers: [createJobController] });
    const template = { ...job().spec?.template, metadata: { finalizers: ["example.com/hold"] } };
    await cluster.client.create(resources.jobs, job({ completions: 2, parallelism: 2, completionMode: "Indexed", template, ...spec }));
    await cluster.pass(2_000);
    return cluster.client.objects<corev1.Pod>(resources.pods).map(({ metadata }) => metadata?.name ?? "");
  };
  const fail = async (name = ""): Promise<void> => {
    const body = { status: { phase: "Failed", conditions: [{ type: "Broken", status: "True" }] } };
    await cluster.client.patch(resources.pods, { ...key, name }, { type: "merge", body }, { subresource: "status" });
    await cluster.pass(2_000);
  };
  afterEach(() => cluster.close());

  it("counts the failed pod, but has no condition while the others cannot be deleted", async () => {
    const [name] = await start({ backoffLimit: 0 });
    cluster.client.onCall = ({ verb }) => {
      if (verb === "delete") throw new ApiError({ status: "Failure", code: 403, message: "denied" });
    };
    await fail(name);
    await cluster.pass(10_000);
    const { active, failed, conditions } = (await status()) ?? {};
    expect([active, failed, conditions]).toEqual([1, 1, undefined]);
  });

  it("fails no index with the pods that it deletes", async () => {
    await fail((await start({ backoffLimitPerIndex: 0, maxFailedIndexes: 0 }))[0]);
    expect(await status()).toMatchObject({ failed: 2, failedIndexes: "0" });
  });

  it("stores the end of its last pod, although it cannot finish without a startTime", async () => {
    const names = await start({
      podFailurePolicy: { rules: [{ action: "FailJob", onPodConditions: [{ type: "Broken", status: "True" }] }] },
    });
    await cluster.client.patch(resources.jobs, key, { type: "merge", body: { spec: { suspend: true } } });
    await cluster.pass(2_000);
    for (const name of names) await fail(name);
    expect((await status())?.terminating).toBe(0);
  });
});

it("runs a job that names another controller if the gate JobManagedBy is off", async () => {
  const { client, pass, close } = await startTestCluster({
    controllers: [createJobController],
    release: "1.34",
    gates: { JobManagedBy: false },
  });
  await client.create(resources.jobs, job({ managedBy: "example.com/queue" }));
  await pass(2_000);
  expect(client.objects(resources.pods)).toHaveLength(1);
  await close();
});

it.each([
  [true, "FailureTarget"],
  [false, "Failed"],
])("without JobPodReplacementPolicy and with JobManagedBy=%s, a Job with a terminating pod is %s", async (JobManagedBy, type) => {
  const gates = { JobPodReplacementPolicy: false, JobManagedBy };
  const { client, pass, close } = await startTestCluster({ controllers: [createJobController], release: "1.33", gates });
  const template = { ...job().spec?.template, metadata: { finalizers: ["example.com/hold"] } };
  await client.create(resources.jobs, job({ activeDeadlineSeconds: 5, template }));
  await pass(10_000);
  // As it was sent: the test's API server has the default gates.
  const { status } = (client.calls.findLast(({ subresource }) => subresource === "status")?.object ?? {}) as batchv1.Job;
  expect([status?.terminating, status?.conditions?.map((condition) => condition.type)]).toEqual([undefined, [type]]);
  await close();
});

it("replaces a failed pod whose finalizer cannot be removed", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createJobController] });
  await client.create(resources.jobs, job());
  await pass(2_000);
  const pod = { ...key, name: client.objects(resources.pods)[0]?.metadata?.name ?? "" };
  await client.patch(resources.pods, pod, { type: "merge", body: { status: { phase: "Failed" } } }, { subresource: "status" });
  client.onCall = ({ verb, resource }) => {
    if (verb === "patch" && resource === "pods") throw new ApiError({ code: 403, reason: "Forbidden", message: "denied" });
  };
  await pass(60_000);
  expect(client.objects(resources.pods)).toHaveLength(2);
  await close();
});

it("creates no pod without labels for a Job", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createJobController] });
  const selector = { matchExpressions: [{ key: "app", operator: "DoesNotExist" as const }] };
  await client.create(resources.jobs, job({ manualSelector: true, selector }));
  await pass(2_000);
  expect(client.objects(resources.pods)).toEqual([]);
  await close();
});

it("takes the end of its sidecars for that of a pod whose containers never ran", () => {
  const finishedAt = "2026-01-01T00:01:00Z";
  const pod = {
    spec: { initContainers: [{ name: "side", restartPolicy: "Always" }] },
    status: {
      containerStatuses: [{ name: "main", state: { waiting: {} } }],
      initContainerStatuses: [{ name: "side", state: { terminated: { finishedAt } } }],
    },
  };
  expect(finishedAtMs(pod as corev1.Pod)).toBe(Date.parse(finishedAt));
});

it.each([
  ["2147483647", 2147483647],
  ["2147483648", 0],
])("reads the failure count %s as %i", (text, count) => {
  expect(failuresBefore({ metadata: { annotations: { "batch.kubernetes.io/job-index-failure-count": text } } }).counted).toBe(count);
});

it("does not renew a condition that has no reason", () => {
  const conditions = [{ type: "FailureTarget", status: "True" }] as const;
  expect(withCondition(conditions, { ...conditions[0], reason: "", message: "" }, 0)).toBe(conditions);
});
