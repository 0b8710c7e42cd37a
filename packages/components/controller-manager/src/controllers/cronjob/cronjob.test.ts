import { findDueRun } from "@lenj/api/cron-runs";
import { parseCronSchedule } from "@lenj/api/cron-schedule";
import { ApiError, resources } from "@lenj/client";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createCronJobController } from "./controller.js";
import { formatScheduledTime } from "./scheduled-time.js";

const key = { namespace: "default", name: "tick" };
const MINUTE_MS = 60_000;

describe("findDueRun()", () => {
  const at = (text: string): number => Date.parse(text);
  const due = (schedule: string, since: string, now: string): [string, boolean] | undefined => {
    const run = findDueRun(parseCronSchedule(schedule), at(since), at(now));
    return run && [new Date(run.atMs).toISOString().slice(0, 16), run.hasMissedMany];
  };

  it.each([
    ["none yet", "0 * * * *", "2026-01-01T00:10:00Z", "2026-01-01T00:50:00Z", undefined],
    ["one", "0 * * * *", "2026-01-01T00:10:00Z", "2026-01-01T01:50:00Z", ["2026-01-01T01:00", false]],
    ["the last of some", "0 * * * *", "2026-01-01T00:10:00Z", "2026-01-01T07:50:00Z", ["2026-01-01T07:00", false]],
    ["the last of many", "0 * * * *", "2026-01-01T00:10:00Z", "2027-01-01T07:50:00Z", ["2027-01-01T07:00", true]],
    ["where gaps differ", "30 6-16/4 * * 1-5", "2026-01-01T00:00:00Z", "2026-01-04T12:00:00Z", ["2026-01-02T14:30", false]],
    ["in step with the last one", "@every 7m", "2026-01-01T00:01:00Z", "2026-01-01T00:30:00Z", ["2026-01-01T00:29", false]],
  ])("%s", (_rule, schedule, since, now, expected) => {
    expect(due(schedule, since, now)).toEqual(expected);
  });
});

describe("formatScheduledTime()", () => {
  it("has the offset of the zone at that time", () => {
    expect(formatScheduledTime(Date.parse("2026-01-01T00:00:00Z"))).toBe("2026-01-01T00:00:00Z");
    expect(formatScheduledTime(Date.parse("2026-07-01T00:00:00Z"), "America/New_York")).toBe("2026-06-30T20:00:00-04:00");
    expect(formatScheduledTime(Date.parse("2026-01-01T00:00:00Z"), "Asia/Kolkata")).toBe("2026-01-01T05:30:00+05:30");
  });
});

describe("cronjob controller", () => {
  let cluster: TestCluster;
  const start = async (spec: Partial<batchv1.CronJobSpec> = {}, timeZone = "UTC", release = "1.36"): Promise<void> => {
    cluster = await startTestCluster({ controllers: [createCronJobController], timeZone, release });
    const template = { spec: { restartPolicy: "Never" as const, containers: [{ name: "main", image: "work:1" }] } };
    await cluster.client.create<batchv1.CronJob>(resources.cronJobs, {
      apiVersion: "batch/v1",
      kind: "CronJob",
      metadata: key,
      spec: {
        schedule: "* * * * *",
        concurrencyPolicy: "Allow",
        successfulJobsHistoryLimit: 1,
        failedJobsHistoryLimit: 1,
        jobTemplate: { spec: { template } },
        ...spec,
      },
    });
    await cluster.pass(1_000);
  };
  afterEach(() => cluster.close());

  const status = async (): Promise<batchv1.CronJobStatus> =>
    (await cluster.client.get<batchv1.CronJob>(resources.cronJobs, key)).status ?? {};
  const jobs = (): string[] => cluster.client.objects<batchv1.Job>(resources.jobs).map(({ metadata }) => metadata?.name ?? "");
  const finish = async (name: string, type: "Complete" | "Failed" = "Complete"): Promise<void> => {
    const now = new Date(cluster.clock.wallMs()).toISOString();
    const types = [type === "Complete" ? "SuccessCriteriaMet" : "FailureTarget", type];
    const conditions = types.map((one) => ({ type: one, status: "True", lastTransitionTime: now }));
    const body = { status: { startTime: now, ...(type === "Complete" && { completionTime: now }), conditions } };
    await cluster.client.patch(resources.jobs, { namespace: "default", name }, { type: "merge", body }, { subresource: "status" });
    await cluster.pass();
  };
  const reasons = (): (string | undefined)[] => cluster.client.objects<corev1.Event>(resources.events).map(({ reason }) => reason);

  it("makes one job a minute and knows which of them run", async () => {
    await start();
    await cluster.pass(2 * MINUTE_MS + 1_000);
    const names = jobs();
    expect(names).toHaveLength(2);
    expect(Number(names[1]?.slice(5)) - Number(names[0]?.slice(5))).toBe(1);
    expect(await status()).toMatchObject({ active: names.map((name) => ({ kind: "Job", name, uid: expect.any(String) })) });
    await finish(names[0] ?? "");
    expect(await status()).toMatchObject({ active: [{ name: names[1] }], lastSuccessfulTime: expect.any(String) });
  });

  it("keeps as many finished jobs as are asked for", async () => {
    await start();
    for (let run = 0; run < 3; run += 1) {
      await cluster.pass(MINUTE_MS);
      await finish(jobs().at(-1) ?? "");
    }
    expect(jobs()).toHaveLength(1);
    await cluster.pass(MINUTE_MS);
    await finish(jobs().at(-1) ?? "", "Failed");
    expect(jobs()).toHaveLength(2);
  });

  it("Forbid waits for the job before, then makes up for the last run", async () => {
    await start({ concurrencyPolicy: "Forbid" });
    await cluster.pass(3 * MINUTE_MS);
    expect(jobs()).toHaveLength(1);
    expect(reasons()).toContain("JobAlreadyActive");
    await finish(jobs()[0] ?? "");
    expect(jobs()).toHaveLength(2);
  });

  it("Replace takes the job before away", async () => {
    await start({ concurrencyPolicy: "Replace" });
    await cluster.pass(MINUTE_MS);
    const [first] = jobs();
    await cluster.pass(MINUTE_MS);
    expect(jobs()).toHaveLength(1);
    expect(jobs()).not.toContain(first);
    expect((await status()).active).toHaveLength(1);
  });

  const manual = async (name: string): Promise<void> => {
    const { metadata, spec } = await cluster.client.get<batchv1.CronJob>(resources.cronJobs, key);
    const ownerReferences = [{ apiVersion: "batch/v1", kind: "CronJob", name: key.name, uid: metadata?.uid ?? "", controller: true }];
    await cluster.client.create(resources.jobs, {
      metadata: { ...key, name, ownerReferences },
      spec: spec?.jobTemplate.spec,
    } as batchv1.Job);
  };

  it.each(["Forbid", "Replace"] as const)("%s does not concern a manual job", async (concurrencyPolicy) => {
    await start({ concurrencyPolicy });
    await manual("manual");
    await cluster.pass(MINUTE_MS);
    expect(jobs().sort()).toEqual(["manual", expect.stringMatching(/^tick-/)]);
    expect((await status()).active).toMatchObject([{ name: expect.stringMatching(/^tick-/) }]);
    expect(reasons()).toContain("UnexpectedJob");
  });

  it("keeps the reference to an active job as it was created, and drops it when the job is gone", async () => {
    await start();
    await cluster.pass(MINUTE_MS);
    const { active } = await status();
    const job = { ...key, name: jobs()[0] ?? "" };
    await cluster.client.patch(resources.jobs, job, { type: "merge", body: { metadata: { labels: { a: "b" } } } });
    await cluster.pass();
    expect((await status()).active).toEqual(active);
    await cluster.client.delete(resources.jobs, job, { propagationPolicy: "Background" });
    await cluster.pass(1_000);
    expect([(await status()).active ?? [], jobs()]).toEqual([[], []]);
    expect(reasons()).toContain("MissingJob");
  });

  it("reports a forbidden run once, not in a loop", async () => {
    await start({ concurrencyPolicy: "Forbid" });
    await cluster.pass(2 * MINUTE_MS + 10_000);
    const events = cluster.client.objects<corev1.Event>(resources.events).filter(({ reason }) => reason === "JobAlreadyActive");
    expect(events).toMatchObject([{ count: 1 }]);
  });

  it("starts no run for a past time of a new schedule", async () => {
    await start({ schedule: "0 0 1 6 *" });
    await cluster.pass(5 * MINUTE_MS);
    await cluster.client.patch(resources.cronJobs, key, { type: "merge", body: { spec: { schedule: "* * * * *" } } });
    await cluster.pass(1_000);
    expect(jobs()).toEqual([]);
    await cluster.pass(MINUTE_MS);
    expect(jobs()).toHaveLength(1);
  });

  it("warns of a schedule that never comes", async () => {
    await start({ schedule: "0 0 31 2 *" });
    expect(reasons()).toContain("InvalidSchedule");
  });

  it("keeps to its schedule while its history cannot be deleted", async () => {
    await start({ successfulJobsHistoryLimit: 0 });
    cluster.client.onCall = ({ verb }) => {
      if (verb === "delete") throw new ApiError({ code: 403, reason: "Forbidden", message: "denied" });
    };
    await cluster.pass(MINUTE_MS);
    await finish(jobs()[0] ?? "");
    await cluster.pass(MINUTE_MS);
    expect(jobs()).toHaveLength(2);
    expect(reasons()).toContain("FailedDelete");
  });

  it("makes nothing while it is suspended, nor for a run that is past its deadline", async () => {
    await start({ suspend: true, schedule: "0 * * * *", startingDeadlineSeconds: 60 });
    await cluster.pass(60 * MINUTE_MS + 120_000);
    await cluster.client.patch(resources.cronJobs, key, { type: "merge", body: { spec: { suspend: false } } });
    await cluster.pass(1_000);
    expect(jobs()).toEqual([]);
    await cluster.pass(60 * MINUTE_MS);
    expect(jobs()).toHaveLength(1);
  });

  it("runs by the controller manager's zone if it names none", async () => {
    await start({ schedule: "0 * * * *" }, "Asia/Kolkata");
    await cluster.pass(60 * MINUTE_MS);
    expect((await status()).lastScheduleTime).toMatch(/:30:00Z$/);
  });

  it("does not make up for runs that lie more than two of their first gaps back", async () => {
    await start({ schedule: "0 9,10 1 6 *" });
    const body = { status: { lastScheduleTime: "2020-01-01T00:00:00Z" } };
    await cluster.client.patch(resources.cronJobs, key, { type: "merge", body }, { subresource: "status" });
    await cluster.pass(1_000);
    expect(jobs()).toEqual([]);
  });

  it("counts the missed runs from before 1970 too", async () => {
    await start({ schedule: "@yearly" });
    const body = { status: { lastScheduleTime: "1915-01-01T00:00:00Z" } };
    await cluster.client.patch(resources.cronJobs, key, { type: "merge", body }, { subresource: "status" });
    await cluster.pass(1_000);
    expect(reasons()).toContain("TooManyMissedTimes");
  });

  it.each([
    ["1.36", ["UnexpectedJob"]],
    ["1.37", []],
  ])("in %s reports %j for a Job of another controller that has its name", async (release, expected) => {
    await start({ schedule: "@yearly" }, "UTC", release);
    const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: key.name, uid: "other", controller: true }];
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "work:1" }] } };
    await cluster.client.seed(resources.jobs, { metadata: { ...key, ownerReferences }, spec: { template } } as batchv1.Job);
    await cluster.client.patch(resources.cronJobs, key, { type: "merge", body: { spec: { suspend: true } } });
    await cluster.pass(1_000);
    expect(reasons()).toEqual(expected);
  });

  it("does not reconcile for a Job of an earlier CronJob of its name", async () => {
    await start({ schedule: "@yearly" });
    const ownerReferences = [{ apiVersion: "batch/v1", kind: "CronJob", name: key.name, uid: "earlier", controller: true }];
    await cluster.client.seed(resources.jobs, { metadata: { ...key, ownerReferences } });
    await cluster.pass(1_000);
    expect(reasons()).toEqual([]);
  });

  it("deletes an expired Job that is already terminating, which ends its foreground deletion", async () => {
    await start({ successfulJobsHistoryLimit: 0 });
    await cluster.pass(MINUTE_MS);
    const [name = ""] = jobs();
    await cluster.client.delete(resources.jobs, { ...key, name }, { propagationPolicy: "Foreground" });
    await finish(name);
    expect(jobs()).toEqual([]);
  });
});
