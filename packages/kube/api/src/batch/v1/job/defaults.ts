import type { RequestContext } from "@lenj/apimachinery";
import type { batchv1 } from "@lenj/proto/k8s";
import { setPodTemplateDefaults } from "../../../core/v1/pod-spec/defaults.js";
import { hasFeature } from "../../../features.js";

const int32Max = 2 ** 31 - 1;

export function setJobDefaults(job: batchv1.Job): void {
  const { spec } = job;
  if (spec === undefined) return;
  if (spec.completions === undefined && spec.parallelism === undefined) spec.completions = 1;
  spec.parallelism ??= 1;
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : int32Max;
  setLabelDefaults(job);
  spec.completionMode ??= "NonIndexed";
  spec.suspend ??= false;
  spec.manualSelector ??= false;
  if (hasFeature("JobPodReplacementPolicy"))
    spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? "TerminatingOrFailed" : "Failed";
  setPatternDefaults(spec);
  setPodTemplateDefaults(spec.template);
}

/** The defaults that a CronJob's template gets too. */
export function setJobTemplateDefaults(spec: batchv1.JobSpec | undefined): void {
  if (hasFeature("cronJobDefaultsConditionPatterns")) setPatternDefaults(spec);
  setPodTemplateDefaults(spec?.template);
}

function setPatternDefaults(spec: batchv1.JobSpec | undefined): void {
  for (const rule of spec?.podFailurePolicy?.rules ?? []) for (const pattern of rule.onPodConditions ?? []) pattern.status ||= "True";
}

/** A job finds its pods by its own uid, unless it brings a selector of its own. */
export function generateSelector(job: batchv1.Job, _context: RequestContext): void {
  const { spec, metadata } = job;
  if (spec === undefined || spec.manualSelector === true) return;
  const uid = metadata?.uid ?? "";
  const template = (spec.template ??= {});
  const labels = ((template.metadata ??= {}).labels ??= {});
  for (const [key, value] of Object.entries(generatedLabels(job))) labels[key] ??= value;
  spec.selector ??= {};
  (spec.selector.matchLabels ??= {})["batch.kubernetes.io/controller-uid"] ??= uid;
}

export function generatedLabels({ metadata: { uid = "", name = "" } = {} }: batchv1.Job): Record<string, string> {
  return { "controller-uid": uid, "batch.kubernetes.io/controller-uid": uid, "job-name": name, "batch.kubernetes.io/job-name": name };
}

function setLabelDefaults(job: batchv1.Job): void {
  // One map for both, so that the Job also gets the labels that generateSelector adds.
  const labels = job.spec?.template?.metadata?.labels;
  if (labels !== undefined && Object.keys(job.metadata?.labels ?? {}).length === 0) (job.metadata ??= {}).labels = labels;
}
