// Decides the EndpointSlices of a Service.
//
// ES1. Every selected pod that has an address and an existing node is in exactly one slice of each address type the Service has.
// ES2. As few slices as possible are written. New endpoints go into slices that change anyway, then into one that can take all of
//      them, and else into a new one. A slice that is no longer needed is reused instead of creating another.
// ES3. All endpoints of one slice share one list of ports; pods whose named ports resolve differently get slices of their own.
// ES4. A terminating Service keeps its slices up to date, but gets no new one.
// Source: pkg/controller/endpointslice, staging/endpointslice/reconciler.go.

import { canonicalJSON } from "@lenj/base";
import { objectName, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { isSameJSON } from "../../core/canonical-json.js";
import { changed } from "../../core/changed.js";
import { sortSlicePorts } from "../endpoints/port-order.js";
import { type AddressType, addressOf, addressTypes, endpointFor, portsFor } from "./endpoint.js";
import { planHints, wantsTopologyHints } from "./topology-hints.js";
import { TRIGGER_TIME } from "./trigger-times.js";

export const MANAGED_BY = "endpointslice-controller.k8s.io";
export const MANAGED_BY_LABEL = "endpointslice.kubernetes.io/managed-by";
export const SERVICE_NAME_LABEL = "kubernetes.io/service-name";
const HEADLESS_LABEL = "service.kubernetes.io/headless";

export interface ObservedService {
  readonly service: corev1.Service;
  readonly pods: readonly corev1.Pod[];
  readonly slices: readonly discoveryv1.EndpointSlice[];
  readonly nodes: Pick<ReadonlyMap<string, corev1.Node>, "get">;
  readonly endpointsPerSliceMax: number;
  readonly triggerTime?: string | undefined;
  /** Of all processors, by zone: for Services that want their endpoints told apart by it. */
  readonly processorShares?: ReadonlyMap<string, number> | undefined;
  /** The last reconcile gave it such hints. */
  readonly hadHints?: boolean;
}

export interface SlicePlan {
  /** Where the Service asks for hints, what became of them for each address type: "" where it has them. */
  readonly hintProblems?: readonly string[];
  readonly create: readonly discoveryv1.EndpointSlice[];
  readonly update: readonly discoveryv1.EndpointSlice[];
  readonly remove: readonly discoveryv1.EndpointSlice[];
}

export function planEndpointSlices(observed: ObservedService): SlicePlan {
  const plan: SliceChanges = { create: [], update: [], remove: [] };
  const types = addressTypes(observed.service);
  const { uid, deletionTimestamp } = observed.service.metadata ?? {};
  // An earlier Service of this name may have left slices.
  const isUsable = ({ addressType, metadata }: discoveryv1.EndpointSlice): boolean =>
    types.includes(addressType as AddressType) && metadata?.ownerReferences?.some((owner) => owner.uid === uid) === true;
  const slices = observed.slices.filter(isUsable);
  const pods = observed.pods.filter((pod) => !lacksNode(pod, observed));
  for (const type of types) planAddressType({ ...observed, slices, pods }, type, plan);
  reuseSlices(plan);
  plan.remove.push(...observed.slices.filter((slice) => !isUsable(slice)));
  const stamp = (slice: discoveryv1.EndpointSlice): discoveryv1.EndpointSlice => withTriggerTime(slice, observed.triggerTime);
  return { ...plan, create: deletionTimestamp === undefined ? plan.create.map(stamp) : [], update: plan.update.map(stamp) };
}

function withTriggerTime(slice: discoveryv1.EndpointSlice, time: string | undefined): discoveryv1.EndpointSlice {
  if (slice.metadata?.annotations?.[TRIGGER_TIME] === time) return slice;
  return { ...slice, ...changed({ metadata: slice.metadata ?? {} }, { metadata: { annotations: { [TRIGGER_TIME]: time ?? null } } }) };
}

function lacksNode(pod: corev1.Pod, { service, nodes }: Pick<ObservedService, "service" | "nodes">): boolean {
  return service.spec?.publishNotReadyAddresses !== true && nodes.get(pod.spec?.nodeName ?? "") === undefined;
}

/** Turns each pair of a deletion and a creation into an update. */
function reuseSlices({ create, update, remove }: SliceChanges): void {
  for (const old of [...remove]) {
    const at = create.findLastIndex(({ addressType }) => addressType === old.addressType);
    const [wanted] = at < 0 ? [] : create.splice(at, 1);
    if (wanted === undefined) continue;
    remove.splice(remove.indexOf(old), 1);
    // As upstream, nothing that others added to the slice stays.
    const { name = "", uid = "", resourceVersion = "" } = old.metadata ?? {};
    update.push({ ...wanted, metadata: { ...wanted.metadata, name, uid, resourceVersion } });
  }
}

/** The plan as writes. */
export function planSliceWrites({
  object: service,
  ...rest
}: Omit<ObservedService, "service"> & { readonly object: corev1.Service }): Plan & { readonly hasHints: boolean } {
  const observed = { ...rest, service };
  const { create, update, remove, hintProblems = [] } = planEndpointSlices(observed);
  const types = addressTypes(service);
  const name = objectName(service);
  const [reason, prefix] = ["FailedToUpdateEndpointSlices", `Error updating Endpoint Slices for Service ${name}: `];
  const write =
    (verb: "create" | "update" | "delete", because: string) =>
    (object: discoveryv1.EndpointSlice): Action => {
      const what = verb === "create" ? verb : `${verb} ${object.metadata?.name ?? ""}`;
      const failed = { reason, text: `${prefix}failed to ${what} EndpointSlice for Service ${name}: ` };
      return { verb, resource: resources.endpointSlices, object, because, report: { failed } };
    };
  const skipped = observed.pods
    .filter((pod) => lacksNode(pod, observed) && !isPodFinished(pod) && types.some((type) => addressOf(pod, type) !== undefined))
    .map(({ metadata, spec }) => `skipping Pod ${metadata?.name ?? ""} for Service ${name}: Node ${spec?.nodeName ?? ""} Not Found`);
  const skippedText = skipped.length > 1 ? `[${skipped.join(", ")}]` : skipped[0];
  const events: PlannedEvent[] = skippedText === undefined ? [] : [{ type: "Warning", reason, message: `${prefix}${skippedText}` }];
  const problems =
    wantsTopologyHints(service) || !observed.hadHints ? hintProblems : types.map(() => "Topology Aware Hints has been disabled");
  events.push(...problems.flatMap((problem, position) => hintEvent(problem, types[position] ?? "", observed.hadHints === true)));
  return {
    actions: [
      ...create.map(write("create", "the Service needs a new slice for its endpoints")),
      ...update.map(write("update", "the Service or its pods changed")),
      ...remove.map(write("delete", "it has no endpoint of the Service left")),
    ],
    events,
    ...(skippedText !== undefined && { problem: skippedText }),
    hasHints: hintProblems.includes(""),
  };
}

function hintEvent(problem: string, type: string, hadHints: boolean): PlannedEvent[] {
  if (problem === "" && hadHints) return [];
  return problem === ""
    ? [{ type: "Normal", reason: "TopologyAwareHintsEnabled", message: `Topology Aware Hints has been enabled, addressType: ${type}` }]
    : [{ type: "Warning", reason: "TopologyAwareHintsDisabled", message: `${problem}, addressType: ${type}` }];
}

interface SliceChanges {
  readonly create: discoveryv1.EndpointSlice[];
  readonly update: discoveryv1.EndpointSlice[];
  readonly remove: discoveryv1.EndpointSlice[];
  hintProblems?: string[];
}

interface PortGroup {
  readonly ports: discoveryv1.EndpointPort[];
  /** By pod uid. */
  readonly endpoints: Map<string, discoveryv1.Endpoint>;
}

function planAddressType(observed: ObservedService, type: AddressType, plan: SliceChanges): void {
  const groups = groupByPorts(observed, type);
  const existing = observed.slices.filter((slice) => slice.addressType === type);
  if (wantsTopologyHints(observed.service)) (plan.hintProblems ??= []).push(addHints(groups, existing, observed.processorShares));
  const used = new Set<discoveryv1.EndpointSlice>();
  for (const group of groups) {
    const candidates = existing.filter((slice) => portsKey(slice.ports ?? []) === portsKey(group.ports));
    for (const slice of candidates) used.add(slice);
    planGroup(observed, type, group, candidates, plan);
  }
  const unused = existing.filter((slice) => !used.has(slice));
  if (groups.length > 0) {
    plan.remove.push(...unused);
    return;
  }
  // No endpoints at all: one empty slice says that this was looked at.
  const empty = newSlice(observed, type, [], []);
  const [only] = unused;
  const isEmpty = unused.length === 1 && !only?.endpoints?.length && !only?.ports?.length;
  if (isEmpty && isSameJSON(only?.metadata?.labels, empty.metadata?.labels)) return;
  plan.remove.push(...unused);
  plan.create.push(empty);
}

/** The order of ports has no meaning. */
const portsKey = (ports: readonly discoveryv1.EndpointPort[]): string =>
  ports
    .map((port) => canonicalJSON(port))
    .sort()
    .join();

function groupByPorts(observed: ObservedService, type: AddressType): PortGroup[] {
  const groups = new Map<string, PortGroup>();
  for (const pod of observed.pods) {
    const endpoint = endpointFor(pod, observed.service, observed.nodes.get(pod.spec?.nodeName ?? ""), type);
    if (endpoint === undefined) continue;
    const ports = portsFor(observed.service, pod);
    const key = portsKey(ports);
    const group = groups.get(key) ?? { ports: sortSlicePorts(ports), endpoints: new Map() };
    group.endpoints.set(pod.metadata?.uid ?? "", endpoint);
    groups.set(key, group);
  }
  return [...groups.values()];
}

/** Returns why there are none, or "". */
function addHints(
  groups: readonly PortGroup[],
  existing: readonly discoveryv1.EndpointSlice[],
  shares: ReadonlyMap<string, number> | undefined,
): string {
  const before = new Map(
    existing.flatMap(({ endpoints }) =>
      (endpoints ?? []).map(({ targetRef, hints }) => [targetRef?.uid ?? "", hints?.forZones?.[0]?.name] as const),
    ),
  );
  const ready = groups.flatMap(({ endpoints }) =>
    [...endpoints].flatMap(([id, { zone, conditions }]) => (conditions?.ready === true ? [{ id, zone, hint: before.get(id) }] : [])),
  );
  const hints = planHints(ready, shares);
  for (const { endpoints } of groups)
    for (const [id, { hints: _, ...endpoint }] of endpoints) {
      const name = typeof hints === "string" ? undefined : hints.get(id);
      endpoints.set(id, name === undefined ? endpoint : { ...endpoint, hints: { forZones: [{ name }] } });
    }
  return typeof hints === "string" ? hints : "";
}

function planGroup(
  observed: ObservedService,
  type: AddressType,
  group: PortGroup,
  existing: readonly discoveryv1.EndpointSlice[],
  plan: SliceChanges,
): void {
  const missing = new Map(group.endpoints);
  const kept = existing.map((slice) => {
    const endpoints: discoveryv1.Endpoint[] = [];
    for (const endpoint of slice.endpoints ?? []) {
      const uid = endpoint.targetRef?.uid ?? "";
      const wanted = missing.get(uid);
      if (wanted === undefined) continue;
      missing.delete(uid);
      endpoints.push(isSameJSON(wanted, endpoint) ? endpoint : wanted);
    }
    return { slice, endpoints, isChanged: !isSameJSON(slice.endpoints ?? [], endpoints) };
  });
  const max = observed.endpointsPerSliceMax;
  const fullestFirst = kept.toSorted((a, b) => b.endpoints.length - a.endpoints.length);
  for (const { endpoints, isChanged } of fullestFirst) if (isChanged && endpoints.length > 0) fill(endpoints, missing, max);
  while (missing.size > 0) {
    const taker = fullestFirst.find(({ endpoints, isChanged }) => !isChanged && endpoints.length + missing.size <= max);
    const endpoints = taker?.endpoints ?? [];
    fill(endpoints, missing, max);
    if (taker === undefined) plan.create.push(newSlice(observed, type, group.ports, endpoints));
  }
  for (const { slice, endpoints } of kept) {
    if (endpoints.length === 0) plan.remove.push(slice);
    else pushIfChanged(observed, slice, group.ports, endpoints, plan.update);
  }
}

function fill(endpoints: discoveryv1.Endpoint[], missing: Map<string, discoveryv1.Endpoint>, max: number): void {
  for (const [uid, endpoint] of missing) {
    if (endpoints.length >= max) return;
    endpoints.push(endpoint);
    missing.delete(uid);
  }
}

function pushIfChanged(
  observed: ObservedService,
  slice: discoveryv1.EndpointSlice,
  ports: discoveryv1.EndpointPort[],
  endpoints: discoveryv1.Endpoint[],
  updates: discoveryv1.EndpointSlice[],
): void {
  const labels = sliceLabels(observed.service);
  const isSame =
    isSameJSON(slice.endpoints ?? [], endpoints) &&
    portsKey(slice.ports ?? []) === portsKey(ports) &&
    isSameJSON(slice.metadata?.labels ?? {}, labels);
  if (!isSame) updates.push({ ...slice, metadata: { ...slice.metadata, labels }, ports, endpoints });
}

function newSlice(
  { service }: ObservedService,
  addressType: AddressType,
  ports: discoveryv1.EndpointPort[],
  endpoints: discoveryv1.Endpoint[],
): discoveryv1.EndpointSlice {
  const { name = "", namespace, uid = "" } = service.metadata ?? {};
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      generateName: `${name}-`,
      ...(namespace !== undefined && { namespace }),
      labels: sliceLabels(service),
      ownerReferences: [{ apiVersion: "v1", kind: "Service", name, uid, controller: true, blockOwnerDeletion: true }],
    },
    addressType,
    ports,
    endpoints,
  };
}

/** The Service's own labels, so that selections of Services also find their slices, and those that name it. */
function sliceLabels(service: corev1.Service): Record<string, string> {
  const { [HEADLESS_LABEL]: _, ...inherited } = service.metadata?.labels ?? {};
  return {
    ...inherited,
    [SERVICE_NAME_LABEL]: service.metadata?.name ?? "",
    [MANAGED_BY_LABEL]: MANAGED_BY,
    ...(service.spec?.clusterIP === "None" && { [HEADLESS_LABEL]: "" }),
  };
}
