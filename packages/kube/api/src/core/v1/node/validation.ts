// Source: kubernetes pkg/apis/core/validation (Node).

import {
  duplicate,
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isJSONObject,
  isLabelValue,
  required,
  semanticEqual,
  validateLabelName,
} from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { addressWarnings, checkCIDR, checkDualStack } from "../../../validation/addresses.js";
import { checkEach, checkOptionalRule, checkPositive } from "../../../validation/checks.js";
import { checkListAnnotation } from "../../../validation/json-annotation.js";
import { warnEach } from "../../../validation/warnings.js";
import { validateTaintEffect } from "../pod-spec/scheduling-validation.js";
import { validateResourceAmount } from "../resources/requirements.js";

const specPath = FieldPath.of("spec");
const statusPath = FieldPath.of("status");
const rangesPath = specPath.child("podCIDRs");
const featureName = /^[A-Z][a-zA-Z0-9]*(\/[a-zA-Z][a-zA-Z0-9]*)*$/;
const featureRule =
  "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes";

export function validateNode({ metadata, spec = {}, status = {} }: corev1.Node): FieldError[] {
  const swap = status.nodeInfo?.swap?.capacity;
  return [
    ...validateAnnotations(metadata?.annotations),
    // Upstream reports taints under metadata.
    ...validateTaints(spec.taints, FieldPath.of("metadata", "taints")),
    ...validateCapabilities(status),
    ...(swap === undefined ? [] : checkPositive(swap, FieldPath.of("metadata", "nodeSwapStatus", "capacity"))),
    ...checkEach(spec.podCIDRs, rangesPath, checkCIDR),
    ...checkDualStack(spec.podCIDRs ?? [], rangesPath, "CIDR"),
  ];
}

export function validateNodeUpdate(node: corev1.Node, { spec: old = {} }: corev1.Node): FieldError[] {
  const { spec = {} } = node;
  const errors = [...validateNode(node), ...validateAddresses(node.status)];
  if (old.podCIDRs !== undefined && !semanticEqual(old.podCIDRs, spec.podCIDRs))
    errors.push(forbidden(rangesPath, 'node updates may not change podCIDR except from "" to valid'));
  if (old.providerID && old.providerID !== spec.providerID)
    errors.push(forbidden(specPath.child("providerID"), 'node updates may not change providerID except from "" to valid'));
  if (old.externalID !== spec.externalID) errors.push(forbidden(specPath.child("externalID"), "may not be updated"));
  return errors;
}

export function validateNodeStatus({ metadata, status = {} }: corev1.Node): FieldError[] {
  return [...validateAnnotations(metadata?.annotations), ...validateCapabilities(status), ...validateAddresses(status)];
}

function validateAddresses({ addresses = [] }: corev1.NodeStatus = {}): FieldError[] {
  return checkEach(addresses, statusPath.child("addresses"), (address, at, position) =>
    addresses.slice(0, position).some((other) => semanticEqual(other, address)) ? [duplicate(at, address)] : [],
  );
}

export function nodeWarnings({ spec = {} }: corev1.Node): string[] {
  return [
    ...(spec.externalID ? ["spec.externalID: this field is deprecated, and is unused by Kubernetes"] : []),
    ...warnEach(spec.podCIDRs, rangesPath, addressWarnings),
  ];
}

const annotationsPath = FieldPath.of("metadata", "annotations");
const avoidedPods = "scheduler.alpha.kubernetes.io/preferAvoidPods";

const validateAnnotations = (annotations: Readonly<Record<string, string>> | undefined): FieldError[] => [
  ...checkListAnnotation(annotations, "scheduler.alpha.kubernetes.io/taints", annotationsPath, validateTaints),
  ...validateAvoidedPods(annotations?.[avoidedPods] || "{}"),
];

function validateAvoidedPods(text: string): FieldError[] {
  const value = attempt((): unknown => JSON.parse(text) ?? {});
  const entries = isJSONObject(value) ? (value["preferAvoidPods"] ?? []) : undefined;
  if (!Array.isArray(entries))
    return [invalid(annotationsPath.child("AvoidPods"), avoidedPods, "must be a JSON object with a list in preferAvoidPods")];
  type Entry = { podSignature?: { podController?: { controller?: unknown } } } | null;
  return checkEach(entries as Entry[], annotationsPath.child(avoidedPods), (entry, at) => {
    const owner = entry?.podSignature?.podController;
    if (!owner) return [required(at.child("PodSignature"))];
    return owner.controller === true
      ? []
      : [invalid(at.child("PodSignature", "PodController", "Controller"), false, "must point to a controller")];
  });
}

function validateTaints(taints: readonly corev1.Taint[] | undefined, path: FieldPath): FieldError[] {
  const seen = new Set<string>();
  return checkEach(taints, path, (taint, at) => {
    const errors = [
      ...validateLabelName(taint.key ?? "", at.child("key")),
      ...checkOptionalRule(taint.value, at.child("value"), (value) =>
        isLabelValue(value).length > 0 ? [isLabelValue(value).join(";")] : [],
      ),
      ...validateTaintEffect(taint.effect, at.child("effect")),
    ];
    const key = `${taint.key}:${taint.effect}`;
    if (seen.has(key))
      errors.push({
        ...duplicate(at, taint),
        body: `Duplicate value: ${JSON.stringify(taint)}: taints must be unique by key and effect pair`,
      });
    seen.add(key);
    return errors;
  });
}

function validateCapabilities(status: corev1.NodeStatus): FieldError[] {
  const { declaredFeatures: features = [] } = status;
  return [
    ...(["capacity", "allocatable"] as const).flatMap((field) =>
      Object.entries(status[field] ?? {}).flatMap(([resource, text]) =>
        validateResourceAmount(resource, text, statusPath.child(field, resource)),
      ),
    ),
    ...checkEach(features, statusPath.child("declaredFeatures"), (feature, at, position) => {
      const previous = features[position - 1] ?? "";
      const why = feature.length > 253 ? "must be no more than 253 characters" : featureRule;
      return [
        ...(feature.length <= 253 && featureName.test(feature) ? [] : [invalid(at, feature, `invalid feature name "${feature}": ${why}`)]),
        ...(position > 0 && previous === feature ? [duplicate(at, feature)] : []),
        ...(previous > feature ? [invalid(at, feature, "list must be sorted alphabetically")] : []),
      ];
    }),
  ];
}
