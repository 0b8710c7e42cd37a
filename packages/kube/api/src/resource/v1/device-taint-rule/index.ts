import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  formatAge,
  formatTime,
  isDNS1123Label,
  name,
  type RequestContext,
  statusSubresource,
  tooMany,
  withStatus,
} from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { checkDriverName, checkGivenRule } from "../../../validation/checks.js";
import { checkConditions } from "../../../validation/conditions.js";
import { validatePoolName, validateTaint } from "../resource-slice/device-validation.js";

const gvk = { group: "resource.k8s.io", version: "v1", kind: "DeviceTaintRule" } as const;
const conditionsMax = 8;

type Rule = resourcev1.DeviceTaintRule;

export const deviceTaintRule = defineResource<Rule>({
  gvk,
  plural: "devicetaintrules",
  scope: "Cluster",
  storageVersionHash: "i+85+TcIKpA=",
  hasGeneration: true,
  returnsDeletedObject: true,
  strategy: withStatus<Rule>({
    prepareForCreate: (rule, context) => dateTaint(rule, undefined, context),
    prepareForUpdate: dateTaint,
    validateCreate: validateRule,
    validateUpdate: validateRule,
  }),
  subresources: [
    statusSubresource<Rule>(gvk, {
      keepMetadata: "all",
      validateUpdate: validateStatus,
    }),
  ],
  table: defineTable<Rule>([
    name,
    [column("Key"), ({ spec }) => spec.taint.key],
    [column("Value"), ({ spec }) => spec.taint.value ?? ""],
    [column("Effect"), ({ spec }) => spec.taint.effect],
    [column("TimeAdded"), ({ spec }, nowMs) => formatAge(spec.taint.timeAdded, nowMs)],
    age,
  ]),
});

function dateTaint({ spec }: Rule, old: Rule | undefined, { clock }: RequestContext): void {
  const { effect, timeAdded } = old?.spec.taint ?? spec.taint;
  // A new effect starts the time anew, unless the writer has set another.
  if (spec.taint.timeAdded === undefined || (effect !== spec.taint.effect && timeAdded === spec.taint.timeAdded))
    spec.taint.timeAdded = formatTime(clock.wallMs());
}

function validateStatus({ status: { conditions = [] } = {} }: Rule): FieldError[] {
  const path = FieldPath.of("status", "conditions");
  return [
    ...checkConditions(conditions, path),
    ...(conditions.length > conditionsMax ? [tooMany(path, conditions.length, conditionsMax)] : []),
  ];
}

function validateRule({ spec }: Rule): FieldError[] {
  const path = FieldPath.of("spec").child("deviceSelector");
  const { driver, pool, device } = spec.deviceSelector ?? {};
  return [
    ...(driver === undefined ? [] : checkDriverName(driver, path.child("driver"))),
    ...(pool === undefined ? [] : validatePoolName(pool, path.child("pool"))),
    ...checkGivenRule(device, path.child("device"), isDNS1123Label),
    ...validateTaint(spec.taint, FieldPath.of("spec").child("taint")),
  ];
}
