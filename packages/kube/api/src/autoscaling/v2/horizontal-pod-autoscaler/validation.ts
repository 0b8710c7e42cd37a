// Source: pkg/apis/autoscaling/validation.
import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  isGivenEmpty,
  isPathSegmentName,
  Quantity,
  required,
  validateNonNegative,
} from "@lenj/apimachinery";
import type { autoscalingv2 } from "@lenj/proto/k8s";
import { validateContainerResourceName } from "../../../core/v1/resources/resource-names.js";
import { hasFeature } from "../../../features.js";
import {
  checkEach,
  checkNonNegativeQuantity,
  checkOptionalOneOf,
  checkRequired,
  checkRequiredRule,
  checkRule,
} from "../../../validation/checks.js";

type Autoscaler = autoscalingv2.HorizontalPodAutoscaler;
type Reference = autoscalingv2.CrossVersionObjectReference;
type Counts = Partial<Pick<autoscalingv2.HorizontalPodAutoscalerStatus, "currentReplicas" | "desiredReplicas">>;
type Target = autoscalingv2.MetricTarget;

const root = FieldPath.of("spec");
const windowSecondsMax = 3_600;
const periodSecondsMax = 1_800;

export function validateAutoscaler(object: Autoscaler, old?: Autoscaler): FieldError[] {
  const spec: Partial<autoscalingv2.HorizontalPodAutoscalerSpec> = object.spec ?? {};
  const { minReplicas = 1, maxReplicas = 0, metrics, behavior } = spec;
  const scaleTargetRef: Partial<Reference> = spec.scaleTargetRef ?? {};
  const oldTarget = old?.spec?.scaleTargetRef;
  const isSameKind =
    oldTarget !== undefined && oldTarget.apiVersion === scaleTargetRef.apiVersion && oldTarget.kind === scaleTargetRef.kind;
  const least = hasFeature("HPAScaleToZero") ? 0 : 1;
  const maxPath = root.child("maxReplicas");
  return [
    ...(minReplicas < least ? [invalid(root.child("minReplicas"), minReplicas, `must be greater than or equal to ${least}`)] : []),
    ...(maxReplicas === 0 ? [required(maxPath, "must be set and greater than 0")] : []),
    ...(maxReplicas < 0 ? [invalid(maxPath, maxReplicas, "must be greater than or equal to 1")] : []),
    ...(maxReplicas < minReplicas ? [invalid(maxPath, maxReplicas, "must be greater than or equal to `minReplicas`")] : []),
    ...checkReference(scaleTargetRef, root.child("scaleTargetRef"), isSameKind || scaleTargetRef.kind === "ReplicationController"),
    ...checkEach(metrics, root.child("metrics"), checkMetric),
    ...(minReplicas === 0 && !metrics?.some(({ type }) => type === "Object" || type === "External")
      ? [forbidden(root.child("metrics"), "must specify at least one Object or External metric to support scaling to zero replicas")]
      : []),
    ...checkRules(behavior?.scaleUp, root.child("behavior", "scaleUp")),
    ...checkRules(behavior?.scaleDown, root.child("behavior", "scaleDown")),
  ];
}

export function validateAutoscalerStatus({ status }: Pick<Autoscaler, "metadata"> & { status?: Counts | undefined }): FieldError[] {
  return (["currentReplicas", "desiredReplicas"] as const).flatMap((field) =>
    validateNonNegative(status?.[field], FieldPath.of("status", field)),
  );
}

function checkReference({ kind, name, apiVersion = "" }: Partial<Reference>, path: FieldPath, isGroupOptional: boolean): FieldError[] {
  const isMalformed = apiVersion.split("/").length > 2;
  const hasGroup = apiVersion.includes("/") && !apiVersion.startsWith("/");
  return [
    ...checkRequiredRule(kind, path.child("kind"), isPathSegmentName),
    ...checkRequiredRule(name, path.child("name"), isPathSegmentName),
    ...(isMalformed && hasFeature("autoscalerTargetNeedsGroup")
      ? [invalid(path.child("apiVersion"), apiVersion, `unexpected GroupVersion string: ${apiVersion}`)]
      : []),
    ...(isMalformed || hasGroup || isGroupOptional || !hasFeature("autoscalerTargetNeedsGroup")
      ? []
      : [invalid(path.child("apiVersion"), apiVersion, "apiVersion must specify API group")]),
  ];
}

const sources = {
  ContainerResource: "containerResource",
  External: "external",
  Object: "object",
  Pods: "pods",
  Resource: "resource",
} as const;

function checkMetric(metric: autoscalingv2.MetricSpec, path: FieldPath): FieldError[] {
  const { type = "" } = metric;
  const wanted = Object.hasOwn(sources, type) ? sources[type as keyof typeof sources] : undefined;
  const given = Object.values(sources).filter((name) => metric[name] !== undefined);
  const others = given.length > 1 ? given.filter((name) => name !== wanted) : [];
  return [
    ...checkRequired(type, path.child("type"), "must specify a metric source type"),
    ...checkOptionalOneOf(type, path.child("type"), Object.keys(sources)),
    ...(wanted !== undefined && metric[wanted] === undefined
      ? [required(path.child(wanted), "must populate information for the given metric source")]
      : []),
    ...checkSource(metric, path),
    ...others.map((name) => forbidden(path.child(name), "must populate the given metric source only")),
  ];
}

function checkSource({ object, external, pods, resource, containerResource }: autoscalingv2.MetricSpec, path: FieldPath): FieldError[] {
  if (object !== undefined) {
    const at = path.child("object");
    return [
      ...checkReference(object.describedObject ?? {}, at.child("describedObject"), true),
      ...checkNamed(object, at),
      ...checkHas(object.target, at, ["averageValue", "value"], "must set either a target value or averageValue"),
    ];
  }
  if (external !== undefined) {
    const at = path.child("external");
    return [
      ...checkNamed(external, at),
      ...checkHas(external.target, at, ["averageValue", "value"], "must set either a target value for metric or a per-pod target"),
      ...checkNotBoth(external.target, at, ["value", "averageValue"], "may not set both a target value for metric and a per-pod target"),
    ];
  }
  if (pods !== undefined) {
    const at = path.child("pods");
    return [...checkNamed(pods, at), ...checkHas(pods.target, at, ["averageValue"], "must specify a positive target averageValue")];
  }
  if (containerResource !== undefined) {
    const at = path.child("containerResource");
    const { name, container } = containerResource;
    return [
      ...(name ? validateContainerResourceName(name, at.child("name")) : [required(at.child("name"), "must specify a resource name")]),
      ...(container
        ? checkRule(container, at.child("container"), isDNS1123Label)
        : [required(at.child("container"), "must specify a container")]),
      ...checkUsage(containerResource.target, at),
    ];
  }
  if (resource === undefined) return [];
  const at = path.child("resource");
  return [...checkRequired(resource.name, at.child("name"), "must specify a resource name"), ...checkUsage(resource.target, at)];
}

function checkNamed(
  { metric, target }: { metric?: { name?: string } | undefined; target?: Target | undefined },
  path: FieldPath,
): FieldError[] {
  const at = path.child("metric", "name");
  return [
    ...(metric?.name ? checkRule(metric.name, at, isPathSegmentName) : [required(at, "must specify a metric name")]),
    ...checkTarget(target, path),
  ];
}

function checkUsage(target: Target | undefined, path: FieldPath): FieldError[] {
  return [
    ...checkTarget(target, path),
    ...checkHas(target, path, ["averageUtilization", "averageValue"], "must set either a target raw value or a target utilization"),
    ...checkNotBoth(target, path, ["averageValue", "averageUtilization"], "may not set both a target raw value and a target utilization"),
  ];
}

type Field = "averageUtilization" | "averageValue" | "value";

/** The first field is the one that is missed. */
function checkHas(target: Target | undefined, path: FieldPath, fields: readonly [Field, ...Field[]], message: string): FieldError[] {
  return fields.some((field) => target?.[field] !== undefined) ? [] : [required(path.child("target", fields[0]), message)];
}

function checkNotBoth(target: Target | undefined, path: FieldPath, fields: readonly [Field, Field], message: string): FieldError[] {
  return fields.every((field) => target?.[field] !== undefined) ? [forbidden(path.child("target", fields[0]), message)] : [];
}

function checkTarget(target: Target | undefined, path: FieldPath): FieldError[] {
  const { type = "", averageUtilization } = (target ?? {}) as Partial<Target>;
  const at = path.child("target");
  const isKnown = ["AverageValue", "Utilization", "Value"].includes(type);
  return [
    ...checkRequired(type, at.child("type"), "must specify a metric target type"),
    ...(isKnown ? [] : [invalid(at.child("type"), type, "must be either Utilization, Value, or AverageValue")]),
    ...(["value", "averageValue"] as const).flatMap((field) => {
      const text = target?.[field];
      return text !== undefined && Quantity.parse(text).sign() <= 0 ? [invalid(at.child(field), text, "must be positive")] : [];
    }),
    ...(averageUtilization !== undefined && averageUtilization < 1
      ? [invalid(at.child("averageUtilization"), averageUtilization, "must be greater than 0")]
      : []),
  ];
}

function checkRules(rules: autoscalingv2.HPAScalingRules | undefined, path: FieldPath): FieldError[] {
  if (rules === undefined) return [];
  const { stabilizationWindowSeconds: window = 0, selectPolicy, policies = [], tolerance } = rules;
  const windowPath = path.child("stabilizationWindowSeconds");
  return [
    ...(window < 0 ? [invalid(windowPath, window, "must be greater than or equal to zero")] : []),
    ...(window > windowSecondsMax ? [invalid(windowPath, window, `must be less than or equal to ${windowSecondsMax}`)] : []),
    ...checkOptionalOneOf(selectPolicy, path.child("selectPolicy"), ["Disabled", "Max", "Min"]),
    ...(policies.length === 0 || isGivenEmpty(rules, "policies")
      ? [required(path.child("policies"), "must specify at least one Policy")]
      : []),
    ...checkEach(policies, path.child("policies"), ({ type, value = 0, periodSeconds = 0 }, at) => [
      ...checkOptionalOneOf(type ?? "", at.child("type"), ["Percent", "Pods"]),
      ...(value <= 0 ? [invalid(at.child("value"), value, "must be greater than zero")] : []),
      ...(periodSeconds <= 0 ? [invalid(at.child("periodSeconds"), periodSeconds, "must be greater than zero")] : []),
      ...(periodSeconds > periodSecondsMax
        ? [invalid(at.child("periodSeconds"), periodSeconds, `must be less than or equal to ${periodSecondsMax}`)]
        : []),
    ]),
    ...(tolerance === undefined ? [] : checkNonNegativeQuantity(tolerance, path.child("tolerance"))),
  ];
}
