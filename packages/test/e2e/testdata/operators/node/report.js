// Turns a ScheduledReport into a CronJob. The API server validates the schedule, and the status shows a rejection.
import { apply, BUG, controller, ownedBy } from "./lib.js";

const isUserError = ({ code }) => (BUG ? code >= 400 && code < 500 : code === 400 || code === 422);

const reports = controller("ScheduledReport", "scheduledreports", async (report) => {
  if (!report || report.metadata.deletionTimestamp) return;
  const observedGeneration = report.metadata.generation;
  if (report.status?.phase === "Invalid" && report.status.observedGeneration === observedGeneration) return;
  const { schedule, query } = report.spec;
  const pod = { restartPolicy: "Never", containers: [{ name: "report", image: "postgres:17", command: ["psql", "-c", query] }] };
  let phase = "Scheduled";
  try {
    await apply({
      apiVersion: "batch/v1",
      kind: "CronJob",
      metadata: ownedBy(report),
      spec: { schedule, jobTemplate: { spec: { template: { spec: pod } } } },
    });
  } catch (error) {
    if (!isUserError(error)) throw error;
    phase = "Invalid";
  }
  await reports.setStatus(report, { phase, observedGeneration });
});
