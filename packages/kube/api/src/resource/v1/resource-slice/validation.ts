// What a node, or several, offer. Source: pkg/apis/resource/validation.
import { type FieldError, FieldPath, invalid, isDNS1123Subdomain, isGivenEmpty, required, validateImmutable } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { validateNodeSelector } from "../../../core/v1/pod-spec/scheduling-validation.js";
import { checkDriverName, checkRule, checkUnique } from "../../../validation/checks.js";
import { checkFew, validateCounterSet, validateDevice, validatePoolName } from "./device-validation.js";

/** Devices that say more take more room. */
const most = { devices: 128, richDevices: 64, counterSets: 8 };

export function validateResourceSlice({ spec }: resourcev1.ResourceSlice, old?: resourcev1.ResourceSlice): FieldError[] {
  const path = FieldPath.of("spec");
  const { driver, pool, nodeName, nodeSelector, allNodes, perDeviceNodeSelection, devices, sharedCounters } =
    spec ?? ({} as Partial<resourcev1.ResourceSliceSpec>);
  const errors = checkDriverName(driver, path.child("driver"));
  const poolPath = path.child("pool");
  errors.push(...validatePoolName(pool?.name, poolPath.child("name")));
  if ((pool?.resourceSliceCount ?? 0) <= 0)
    errors.push(invalid(poolPath.child("resourceSliceCount"), pool?.resourceSliceCount ?? 0, "must be greater than zero"));
  if (Number(pool?.generation ?? 0) < 0)
    errors.push(invalid(poolPath.child("generation"), pool?.generation, "must be greater than or equal to zero"));
  if (old !== undefined)
    errors.push(
      ...validateImmutable(pool?.name, old.spec?.pool?.name, poolPath.child("name")),
      ...validateImmutable(driver, old.spec?.driver, path.child("driver")),
      ...validateImmutable(nodeName, old.spec?.nodeName, path.child("nodeName")),
    );
  if (nodeName === "") errors.push(invalid(path.child("nodeName"), nodeName, "must be either unset or set to a non-empty string"));
  else if (nodeName !== undefined) errors.push(...checkRule(nodeName, path.child("nodeName"), isDNS1123Subdomain));
  for (const [field, value] of Object.entries({ allNodes, perDeviceNodeSelection }))
    if (value === false) errors.push(invalid(path.child(field), value, "must be either unset or set to true"));
  const set = Object.entries({ nodeName, nodeSelector, allNodes, perDeviceNodeSelection }).filter(([, value]) => Boolean(value));
  const one = "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required";
  if (set.length === 0) errors.push(required(path, one));
  if (set.length > 1)
    errors.push(invalid(path, `{${set.map(([field]) => `\`${field}\``).join(", ")}}`, `${one}, but multiple fields are set`));
  if (nodeSelector !== undefined) {
    errors.push(...validateNodeSelector(nodeSelector, path.child("nodeSelector")));
    if (nodeSelector.nodeSelectorTerms?.length !== 1)
      errors.push(
        invalid(
          path.child("nodeSelector", "nodeSelectorTerms"),
          nodeSelector.nodeSelectorTerms,
          "must have exactly one node selector term",
        ),
      );
  }
  if ((sharedCounters !== undefined || isGivenEmpty(spec, "sharedCounters")) && devices != null)
    errors.push(invalid(path, "", "only one of `sharedCounters` or `devices` is allowed"));
  const names = (items: readonly { readonly name: string }[] | undefined): string[] => (items ?? []).map(({ name }) => name);
  const limit = (devices ?? []).some(isRich) ? most.richDevices : most.devices;
  return [
    ...errors,
    ...checkFew(devices ?? [], path.child("devices"), limit, (device, at) => validateDevice(device, at, perDeviceNodeSelection === true)),
    ...checkUnique(names(devices), path.child("devices")),
    ...checkFew(sharedCounters ?? [], path.child("sharedCounters"), most.counterSets, validateCounterSet),
    ...checkUnique(names(sharedCounters), path.child("sharedCounters")),
  ];
}

function isRich({ taints = [], consumesCounters = [], attributes = {} }: resourcev1.Device): boolean {
  const hasList = Object.values(attributes).some(({ ints, bools, strings, versions }) => Boolean(ints ?? bools ?? strings ?? versions));
  return taints.length > 0 || consumesCounters.length > 0 || hasList;
}
