// CronJobs in a night in which clocks go from 02:00 to 03:00, on a lab whose clock begins in that night.
import { eventually } from "@lenj/base/testing";
import { describeLab, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

interface Item {
  readonly metadata: { readonly name: string; readonly creationTimestamp: string; readonly labels?: Readonly<Record<string, string>> };
  readonly status?: { readonly lastScheduleTime?: string; readonly lastSuccessfulTime?: string };
}

/** With the hour of UTC at which each changed. One after the other, so that one is still to come however long the lab takes to start. */
const zones: readonly (readonly [zone: string, hour: number])[] = [
  ["America/Halifax", 6],
  ["America/New_York", 7],
  ["America/Chicago", 8],
  ["America/Denver", 9],
  ["America/Los_Angeles", 10],
  ["America/Anchorage", 11],
  ["America/Adak", 12],
];
const schedules = { before: "45 1 * * *", skipped: "15 2 * * *", after: "15 3 * * *" } as const;
const utc = (hour: number, minute: number): string => new Date(Date.UTC(2025, 2, 9, hour, minute)).toISOString().replace(".000", "");

const cronJob = (name: string, schedule: string, [zone, hour]: (typeof zones)[number]): string => `
apiVersion: batch/v1
kind: CronJob
metadata: { name: ${name}-${hour}, labels: { hour: "${hour}" } }
spec:
  schedule: "${schedule}"
  timeZone: ${zone}
  jobTemplate:
    metadata: { labels: { hour: "${hour}" } }
    spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: "lenj.local/web:1", command: ["true"] }] } } }
`;

describeLab("a change of daylight-saving time", () => {
  const reader = new Reader();
  let lab: Lab;
  const list = async (...args: string[]): Promise<Item[]> => (await lab.get<{ items: Item[] }>(...args)).items;

  beforeAll(async () => {
    lab = await reader.bringUp(["lenj up --clock x300 --clock-start 2025-03-09T05:00:00Z"], "--compact --nodes 1");
  }, 120_000);

  afterAll(() => reader.close(), 60_000);

  it("has CronJobs run by their zone's time before and after it, and not in the hour that is left out", async () => {
    await lab.apply(zones.flatMap((zone) => Object.entries(schedules).map((entry) => cronJob(...entry, zone))).join("---"));
    const made = await list("cronjobs");
    const isInTime = (hour: number): boolean =>
      made.every(({ metadata }) => metadata.labels?.["hour"] !== String(hour) || metadata.creationTimestamp < utc(hour, -15));
    const [, hour] = zones.find(([, one]) => isInTime(one)) ?? [];
    if (hour === undefined) throw new Error(`The night was over at ${made[0]?.metadata.creationTimestamp}, when the CronJobs were made`);
    await lab.must(["delete", "cronjobs", "-l", `hour!=${hour}`, "--wait=false"]);

    const ran = await eventually("the runs before and after the change to succeed", async () => {
      const cronJobs = await list("cronjobs", "-l", `hour=${hour}`);
      return cronJobs.filter(({ status }) => status?.lastSuccessfulTime !== undefined).length >= 2 && cronJobs;
    });
    // 01:45 and 03:15 are half an hour apart. Without the change the second time would be that of 02:15.
    expect(Object.fromEntries(ran.map(({ metadata, status }) => [metadata.name, status?.lastScheduleTime ?? "never"]))).toEqual({
      [`before-${hour}`]: utc(hour, -15),
      [`skipped-${hour}`]: "never",
      [`after-${hour}`]: utc(hour, 15),
    });
    const jobs = await list("jobs", "-l", `hour=${hour}`);
    expect(jobs.map(({ metadata }) => metadata.name.split("-")[0])).toEqual(["after", "before"]);
    expect(Date.parse(jobs[0]?.metadata.creationTimestamp ?? "")).toBeGreaterThanOrEqual(Date.parse(utc(hour, 15)));
  }, 120_000);
});
