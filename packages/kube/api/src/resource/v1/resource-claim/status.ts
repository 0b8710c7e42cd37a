// What the scheduler and drivers may write into a claim's status. Source: pkg/apis/resource/validation.
import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  semanticEqual,
  tooLong,
  tooMany,
  validateImmutable,
} from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { validateNodeSelector } from "../../../core/v1/pod-spec/scheduling-validation.js";
import { checkInterfaceAddress } from "../../../validation/addresses.js";
import {
  checkDriverName,
  checkEach,
  checkGivenRule,
  checkOneOf,
  checkRequired,
  checkRule,
  checkUnique,
} from "../../../validation/checks.js";
import { checkConditions } from "../../../validation/conditions.js";
import { checkFew, validateBinding, validatePoolName } from "../resource-slice/device-validation.js";
import { validateConfiguration, validateOpaqueObject, validateReference, validateReferences } from "../validation.js";

type DeviceID = resourcev1.AllocatedDeviceStatus | resourcev1.DeviceRequestAllocationResult;

const path = FieldPath.of("status");
const most = { reservations: 256, results: 32, config: 64, conditions: 8, interfaceName: 256, hardwareAddress: 128, ips: 16 };

/** Allocated once, a claim keeps its devices until it gives all of them back. */
export function validateClaimStatus(claim: resourcev1.ResourceClaim, old: resourcev1.ResourceClaim): FieldError[] {
  const { allocation, devices } = claim.status ?? {};
  const before = old.status?.allocation;
  const allocated = new Set(allocation?.devices?.results?.map(keyOf));
  const errors = [
    ...validateReservations(claim, old),
    ...checkEach(devices, path.child("devices"), (device, at) => validateDeviceStatus(device, allocated, at)),
    ...checkUnique(devices?.map(keyOf), path.child("devices")),
  ];
  if (allocation === undefined) return errors;
  const at = path.child("allocation");
  return [
    ...errors,
    ...(before === undefined ? validateAllocation(allocation, claim.spec?.devices ?? {}, at) : validateImmutable(allocation, before, at)),
  ];
}

function validateReservations({ metadata, status }: resourcev1.ResourceClaim, old: resourcev1.ResourceClaim): FieldError[] {
  const { allocation, reservedFor = [] } = status ?? {};
  const place = path.child("reservedFor");
  const uids = reservedFor.map(({ uid }) => uid);
  const errors = [
    ...checkFew(reservedFor, place, most.reservations, (consumer, at) =>
      (["resource", "name", "uid"] as const).flatMap((field) => checkRequired(consumer[field], at.child(field))),
    ),
    ...checkUnique(uids, place),
  ];
  const isNew = (consumer: unknown): boolean => !old.status?.reservedFor?.some((known) => semanticEqual(known, consumer));
  if (reservedFor.length > 0 && allocation === undefined) errors.push(forbidden(place, "may not be specified when `allocated` is not set"));
  else if (metadata?.deletionTimestamp !== undefined && reservedFor.some(isNew))
    errors.push(forbidden(place, "new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set"));
  return errors;
}

function validateAllocation(
  { devices = {}, nodeSelector }: resourcev1.AllocationResult,
  claim: resourcev1.DeviceClaim,
  at: FieldPath,
): FieldError[] {
  return [
    ...checkFew(devices.results ?? [], at.child("devices", "results"), most.results, (result, where) => [
      ...validateReference(result.request, claim, where.child("request")),
      ...validateDeviceID(result, where),
      ...validateBinding(result, where),
    ]),
    ...checkFew(devices.config ?? [], at.child("devices", "config"), most.config, (config, where) => [
      ...checkOneOf(config.source, where.child("source"), ["FromClaim", "FromClass"]),
      ...validateReferences(config.requests, claim, where.child("requests")),
      ...validateConfiguration(config, where),
    ]),
    ...(nodeSelector === undefined ? [] : validateNodeSelector(nodeSelector, at.child("nodeSelector"))),
  ];
}

const isUUID = (text: string): string[] =>
  /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text)
    ? []
    : ["uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters"];

function validateDeviceID({ driver, pool, device, shareID }: DeviceID, at: FieldPath): FieldError[] {
  return [
    ...checkDriverName(driver, at.child("driver")),
    ...validatePoolName(pool, at.child("pool")),
    ...checkRule(device, at.child("device"), isDNS1123Label),
    ...checkGivenRule(shareID, at.child("shareID"), isUUID),
  ];
}

function validateDeviceStatus(device: resourcev1.AllocatedDeviceStatus, allocated: ReadonlySet<string>, at: FieldPath): FieldError[] {
  const { conditions = [], data, networkData = {} } = device;
  const network = at.child("networkData");
  return [
    ...validateDeviceID(device, at),
    ...(allocated.has(keyOf(device)) ? [] : [invalid(at, keyOf(device), "must be an allocated device in the claim")]),
    ...(conditions.length > most.conditions ? [tooMany(at.child("conditions"), conditions.length, most.conditions)] : []),
    ...checkConditions(conditions, at.child("conditions")),
    ...(data === undefined ? [] : validateOpaqueObject(data, at.child("data"))),
    ...(["interfaceName", "hardwareAddress"] as const).flatMap((field) =>
      (networkData[field] ?? "").length > most[field] ? [tooLong(network.child(field), most[field])] : [],
    ),
    ...checkFew(networkData.ips ?? [], network.child("ips"), most.ips, checkInterfaceAddress),
    ...checkUnique(networkData.ips, network.child("ips")),
  ];
}

/** Drivers that do not know a device's status leave it behind when the device is given back. */
export function dropStatusOfReturnedDevices({ status }: resourcev1.ResourceClaim, old: resourcev1.ResourceClaim): void {
  if (status?.devices === undefined) return;
  const keysOf = (allocation: resourcev1.AllocationResult | undefined): Set<string> =>
    new Set((allocation?.devices?.results ?? []).map(keyOf));
  const [now, before] = [keysOf(status.allocation), keysOf(old.status?.allocation)];
  const kept = status.devices.filter((device) => now.has(keyOf(device)) || !before.has(keyOf(device)));
  if (kept.length === 0) delete status.devices;
  else status.devices = kept;
}

function keyOf({ driver, pool, device, shareID }: DeviceID): string {
  return [driver, pool, device, shareID].join("/");
}
