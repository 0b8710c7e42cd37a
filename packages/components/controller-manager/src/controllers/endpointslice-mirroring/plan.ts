// The EndpointSlices that show a hand-made Endpoints object to proxies. Pure.
//
// EM1. One slice for each address type and list of ports; addresses beyond the limit are left out, and an event says so.
// EM2. The subsets are repacked first, so each port is in one slice of an address type. Ready addresses are mirrored first.
// Source: pkg/controller/endpointslicemirroring, pkg/api/v1/endpoints RepackSubsets.
import { standardIP } from "@lenj/api/addresses";
import { parseIP } from "@lenj/base";
import { resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { isSameJSON } from "../../core/canonical-json.js";
import { changed } from "../../core/changed.js";
import { controllerReference } from "../../core/owner.js";
import { sortSlicePorts } from "../endpoints/port-order.js";
import { repackSubsets } from "../endpoints/subsets.js";
import type { AddressType } from "../endpointslice/endpoint.js";
import { MANAGED_BY_LABEL, SERVICE_NAME_LABEL } from "../endpointslice/plan.js";
import { TRIGGER_TIME } from "../endpointslice/trigger-times.js";

export const MIRROR = "endpointslicemirroring-controller.k8s.io";
const ENDPOINTS = { apiVersion: "v1", kind: "Endpoints" } as const;
/** Annotations that are about the Endpoints object alone. */
const OWN_ANNOTATIONS: ReadonlySet<string> = new Set([TRIGGER_TIME, "kubectl.kubernetes.io/last-applied-configuration"]);

export interface ObservedEndpoints {
  readonly object: corev1.Endpoints;
  /** Why there should be no slices; undefined: there should. */
  readonly unwanted: string | undefined;
  /** Those made here for this name. */
  readonly slices: readonly discoveryv1.EndpointSlice[];
  readonly endpointsPerSubsetMax: number;
}

interface Group {
  readonly type: AddressType;
  readonly ports: readonly discoveryv1.EndpointPort[];
  readonly endpoints: discoveryv1.Endpoint[];
}

export function planMirror(observed: ObservedEndpoints): Plan {
  const { object, slices, unwanted, endpointsPerSubsetMax } = observed;
  if (unwanted !== undefined) return { actions: slices.map((slice) => removal(slice, unwanted)) };
  const { groups, invalidCount, skippedCount } = groupAddresses(object, endpointsPerSubsetMax);
  const actions: Action[] = [];
  const spare = new Set(slices);
  const missing: discoveryv1.EndpointSlice[] = [];
  for (const { type, ports, endpoints } of groups) {
    const wanted = sliceFor(object, type, ports, endpoints);
    const current = slices.find((slice) => spare.has(slice) && slice.addressType === type && isSameJSON(slice.ports ?? [], ports));
    if (current === undefined) missing.push(wanted);
    else {
      spare.delete(current);
      if (!isSameSlice(current, wanted)) actions.push(replacement(current, changed(wanted, { metadata: { generateName: null } })));
    }
  }
  for (const wanted of missing) {
    // The address type of a slice never changes; its ports may.
    const reused = [...spare].find((slice) => slice.addressType === wanted.addressType);
    if (reused !== undefined) spare.delete(reused);
    const because = "addresses of the Endpoints object are in no slice";
    if (reused !== undefined) actions.push(replacement(reused, wanted));
    else if (object.metadata?.deletionTimestamp === undefined)
      actions.push({ verb: "create", resource: resources.endpointSlices, object: wanted, because });
  }
  actions.push(...[...spare].map((slice) => removal(slice, "it has no address of the Endpoints object")));
  return { actions, events: limitEvents(invalidCount, skippedCount, endpointsPerSubsetMax) };
}

function groupAddresses(
  { subsets = [] }: corev1.Endpoints,
  perSubsetMax: number,
): { groups: Group[]; invalidCount: number; skippedCount: number } {
  const groups: Group[] = [];
  let invalidCount = 0;
  let skippedCount = 0;
  for (const { addresses = [], notReadyAddresses = [], ports = [] } of repackSubsets(subsets)) {
    const all = [...addresses.map((one) => endpointOf(one, true)), ...notReadyAddresses.map((one) => endpointOf(one, false))];
    const valid = all.filter(({ addresses: [ip = ""] }) => parseIP(ip) !== undefined);
    invalidCount += all.length - valid.length;
    skippedCount += valid.splice(perSubsetMax).length;
    for (const type of ["IPv4", "IPv6"] as const) {
      const endpoints = valid.filter(({ addresses: [ip = ""] }) => ip.includes(":") === (type === "IPv6"));
      if (endpoints.length > 0) groups.push({ type, ports: sortSlicePorts(ports.map(slicePort)), endpoints });
    }
  }
  return { groups, invalidCount, skippedCount };
}

function slicePort({ name, port, protocol, appProtocol }: corev1.EndpointPort): discoveryv1.EndpointPort {
  return { name: name ?? "", port, protocol: protocol ?? "TCP", ...(appProtocol !== undefined && { appProtocol }) };
}

function endpointOf({ ip, hostname, nodeName, targetRef }: corev1.EndpointAddress, ready: boolean): discoveryv1.Endpoint {
  return {
    addresses: [standardIP(ip) ?? ip],
    conditions: { ready },
    ...(hostname && { hostname }),
    ...(nodeName && { nodeName }),
    ...(targetRef !== undefined && { targetRef }),
  };
}

function sliceFor(
  owner: corev1.Endpoints,
  addressType: AddressType,
  ports: readonly discoveryv1.EndpointPort[],
  endpoints: discoveryv1.Endpoint[],
): discoveryv1.EndpointSlice {
  const { name = "", namespace = "", labels = {}, annotations = {} } = owner.metadata ?? {};
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      generateName: `${name}-`,
      namespace,
      labels: { ...labels, [SERVICE_NAME_LABEL]: name, [MANAGED_BY_LABEL]: MIRROR },
      annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !OWN_ANNOTATIONS.has(key))),
      ownerReferences: [controllerReference(owner, ENDPOINTS)],
    },
    addressType,
    ports: [...ports],
    endpoints,
  };
}

function isSameSlice(current: discoveryv1.EndpointSlice, wanted: discoveryv1.EndpointSlice): boolean {
  return (
    isSameJSON(current.endpoints ?? [], wanted.endpoints) &&
    isSameJSON(current.metadata?.labels ?? {}, wanted.metadata?.labels) &&
    isSameJSON(current.metadata?.annotations ?? {}, wanted.metadata?.annotations) &&
    controllerOf(current)?.uid === controllerOf(wanted)?.uid
  );
}

/** As upstream, nothing that others added to the slice stays. */
function replacement(current: discoveryv1.EndpointSlice, wanted: discoveryv1.EndpointSlice): Action {
  const { name = "", resourceVersion = "" } = current.metadata ?? {};
  return {
    verb: "update",
    resource: resources.endpointSlices,
    object: changed(wanted, { metadata: { name, resourceVersion } }),
    because: "the Endpoints object changed",
  };
}

function removal(object: discoveryv1.EndpointSlice, because: string): Action {
  return { verb: "delete", resource: resources.endpointSlices, object, because };
}

function limitEvents(invalidCount: number, skippedCount: number, max: number): PlannedEvent[] {
  const events: PlannedEvent[] = [];
  if (invalidCount > 0) {
    const message = `Skipped ${invalidCount} invalid IP addresses when mirroring to EndpointSlices`;
    events.push({ type: "Warning", reason: "InvalidIPAddress", message });
  }
  if (skippedCount > 0) {
    const message = `A max of ${max} addresses can be mirrored to EndpointSlices per Endpoints subset. ${skippedCount} addresses were skipped`;
    events.push({ type: "Warning", reason: "TooManyAddressesToMirror", message });
  }
  return events;
}
