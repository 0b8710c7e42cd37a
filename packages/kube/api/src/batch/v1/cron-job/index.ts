import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  formatAge,
  invalid,
  name,
  notSupported,
  required,
  statusSubresource,
  validateNonNegative,
  withStatus,
} from "@lenj/apimachinery";
import { isTZDatabaseName } from "@lenj/base";
import type { batchv1 } from "@lenj/proto/k8s";
import { selectorCell, templateCells } from "../../../table/cells.js";
import { checkOneOf } from "../../../validation/checks.js";
import { specWarnings } from "../../../validation/warnings.js";
import { setJobTemplateDefaults } from "../job/defaults.js";
import { validateJobTemplateSpec } from "../job/validation.js";
import { jobSpecWarnings } from "../job/warnings.js";
import { parseCronSchedule } from "./schedule.js";

const gvk = { group: "batch", version: "v1", kind: "CronJob" } as const;

export const cronJob = defineResource<batchv1.CronJob>({
  gvk,
  plural: "cronjobs",
  scope: "Namespaced",
  storageVersionHash: "sd5LIXh4Fjs=",
  shortNames: ["cj"],
  categories: ["all"],
  hasGeneration: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.concurrencyPolicy ||= "Allow";
    spec.suspend ??= false;
    spec.successfulJobsHistoryLimit ??= 3;
    spec.failedJobsHistoryLimit ??= 1;
    setJobTemplateDefaults(spec.jobTemplate?.spec);
  },
  strategy: withStatus({
    validateCreate: validate,
    validateUpdate: validate,
    ...specWarnings(({ spec }: batchv1.CronJob) => jobSpecWarnings(spec?.jobTemplate?.spec, FieldPath.of("spec", "jobTemplate", "spec")), {
      hasName: true,
    }),
  }),
  subresources: [statusSubresource(gvk)],
  table: defineTable<batchv1.CronJob>([
    name,
    [column("Schedule"), ({ spec }) => spec?.schedule ?? ""],
    [column("Timezone"), ({ spec }) => spec?.timeZone ?? "<none>"],
    [column("Suspend", { type: "boolean" }), ({ spec }) => (spec?.suspend === undefined ? "<unset>" : spec.suspend ? "True" : "False")],
    [column("Active", { type: "integer" }), ({ status }) => (status?.active ?? []).length],
    [column("Last Schedule"), ({ status }, nowMs) => (status?.lastScheduleTime ? formatAge(status.lastScheduleTime, nowMs) : "<none>")],
    age,
    ...templateCells<batchv1.CronJob>(({ spec }) => spec?.jobTemplate?.spec?.template),
    selectorCell<batchv1.CronJob>(({ spec }) => spec?.jobTemplate?.spec?.selector),
  ]),
});

function validate({ metadata, spec }: batchv1.CronJob): FieldError[] {
  const path = FieldPath.of("spec");
  const errors: FieldError[] = [];
  // Eleven more characters make the names of its jobs.
  if ((metadata?.name ?? "").length > 52) errors.push(invalid("metadata.name", metadata?.name, "must be no more than 52 characters"));
  if (!spec?.schedule) errors.push(required(path.child("schedule")));
  else errors.push(...validateSchedule(spec.schedule, path.child("schedule")));
  if (spec?.timeZone !== undefined) errors.push(...validateTimeZone(spec.timeZone, path.child("timeZone")));
  errors.push(...checkOneOf(spec?.concurrencyPolicy, path.child("concurrencyPolicy"), ["Allow", "Forbid", "Replace"]));
  for (const field of ["startingDeadlineSeconds", "successfulJobsHistoryLimit", "failedJobsHistoryLimit"] as const)
    errors.push(...validateNonNegative(spec?.[field], path.child(field)));
  const [job, at] = [spec?.jobTemplate?.spec, path.child("jobTemplate", "spec")];
  if (job?.selector !== undefined) errors.push(invalid(at.child("selector"), job.selector, "`selector` will be auto-generated"));
  if (job?.manualSelector === true) errors.push(notSupported(at.child("manualSelector"), true, ["nil", "false"]));
  return [...errors, ...validateJobTemplateSpec(job, at)];
}

function validateSchedule(schedule: string, path: FieldPath): FieldError[] {
  if (schedule.includes("TZ")) return [invalid(path, schedule, "cannot use TZ or CRON_TZ in schedule, use timeZone field instead")];
  try {
    parseCronSchedule(schedule);
    return [];
  } catch (error) {
    return [invalid(path, schedule, (error as Error).message)];
  }
}

function validateTimeZone(timeZone: string, path: FieldPath): FieldError[] {
  if (timeZone === "") return [invalid(path, timeZone, "timeZone must be nil or non-empty string")];
  if (timeZone.toLowerCase() === "local")
    return [invalid(path, timeZone, "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones")];
  return isTZDatabaseName(timeZone) ? [] : [invalid(path, timeZone, `unknown time zone ${timeZone}`)];
}
