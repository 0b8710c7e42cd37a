// Pods that need devices go where their ResourceClaims have them, or can get them; what is chosen is written into the claims.
// Source: pkg/scheduler/framework/plugins/dynamicresources.
import { matchesNodeSelectorTerm } from "@lenj/api/node-selection";
import { messageOf } from "@lenj/base";
import { objectName } from "@lenj/client";
import { defaultEmulation, type Emulation, hasChange, isGateOn } from "@lenj/component-base/emulation";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { type ClaimWrite, type Plugin, PodRefusal, type Preparation, type Rejection, type Release } from "../../core/framework.js";
import type { DeviceUse, DeviceView, NodeInfo, NodeSnapshot, PlacedPod } from "../../core/node-snapshot.js";
import { allocateDevices, SearchTimeout } from "./allocator.js";
import { awaitsConditions, hasFailedToBind, isReadyToBind } from "./binding-conditions.js";
import { backedResources, type ExtendedClaim, extendedClaimOn } from "./extended-resources.js";
import { deviceHints } from "./hints.js";
import { inventoryOf, usesOf } from "./inventory.js";
import { claimsOf, problemOf } from "./pod-claims.js";
import { SharedResources } from "./shared-resources.js";

interface State {
  readonly claims: readonly resourcev1.ResourceClaim[];
  readonly devices: DeviceView;
  /** By node, as filtering found them: one for each claim that has none yet, and one for the extended resources. */
  readonly allocations: Map<string, readonly resourcev1.AllocationResult[]>;
  /** Extended resources that a device class stands behind. */
  readonly backed: ReadonlySet<string>;
  readonly placed: PlacedPod;
  /** Made for the extended resources by a try that failed afterwards. */
  readonly leftOver: resourcev1.ResourceClaim | undefined;
  /** Devices that were allocated before this time have to be ready by now. */
  readonly overdueMs: number;
  readonly stepsMax: number;
  readonly emulation: Emulation;
  shared: SharedResources | undefined;
}

interface Timeouts {
  /** How long drivers may take to meet binding conditions. */
  readonly bindingMs: number;
  /** How long the search for devices may take on one node. 0: no limit. */
  readonly filterMs: number;
}

/** The search measures its time in steps, so that its result does not depend on the host's load. */
const stepsPerMs = 20;

const finalizer = "resource.kubernetes.io/delete-protection";
/** The first alternative of a request counts this much, each further one less. */
const alternativesMax = 8;

const name = "DynamicResources";

export const dynamicResources = createDynamicResources({ bindingMs: 600_000, filterMs: 10_000 });

export function createDynamicResources(timeouts: Timeouts): Plugin<State> {
  const stateOf = (placed: PlacedPod, snapshot: NodeSnapshot): State | undefined => {
    const state = readState(placed, snapshot, timeouts);
    return state === "skip" || state instanceof PodRefusal ? undefined : state;
  };
  return {
    name,
    weight: 2,
    wakesOn: deviceHints,
    preEnqueue: (pod, devices) => {
      const claims = devices && claimsOf(pod, devices);
      return claims instanceof PodRefusal ? claims.reason : undefined;
    },
    preFilter: (placed, snapshot) => readState(placed, snapshot, timeouts),
    filter: (_, node, state) => rejectionOn(node, state),
    preScore: (placed, _nodes, snapshot) => {
      if (!hasChange("schedulerScoresDeviceAlternatives", snapshot.emulation)) return "skip";
      const state = stateOf(placed, snapshot);
      return state?.claims.some(({ spec }) => spec?.devices?.requests?.some(({ firstAvailable }) => firstAvailable)) ? state : "skip";
    },
    score: (_, node, state) => scoreOn(node, state),
    normalize: "max",
    prepare: (placed, node, snapshot) => {
      const state = stateOf(placed, snapshot);
      return state && { ...preparationOf(placed.pod, node, state), waitMaxMs: timeouts.bindingMs };
    },
    release: (placed, snapshot, rejections) => {
      if (!isGateOn("DynamicResourceAllocation", snapshot.emulation ?? defaultEmulation)) return undefined;
      // Upstream's plugin misses its state if an earlier plugin refused the pod, and says so in every such message.
      const [first] = rejections.values();
      if (first?.isPodWide && first.plugin !== name) return { message: "not found", isError: true };
      const state = stateOf(placed, snapshot);
      const reached = snapshot.nodes.filter((node) => rejections.get(node.name)?.plugin === name);
      return state === undefined ? { message: "no new claims to deallocate" } : releaseOf(reached, state);
    },
  };
}

function rejectionOn(node: NodeInfo, state: State): Omit<Rejection, "plugin"> | undefined {
  const refuse = (reason: string): Omit<Rejection, "plugin"> => ({ isResolvable: false, reasons: [reason] });
  if (state.leftOver !== undefined) return refuse("cannot schedule extended resource claim");
  try {
    if (allocationsOn(node, state) === undefined)
      return refuse(
        inventoryOf(node, state.devices.slices()).invalidPool ? "invalid resource pools were encountered" : "cannot allocate all claims",
      );
  } catch (error) {
    if (!(error instanceof SearchTimeout)) return { ...refuse(messageOf(error)), isError: true };
    if (!hasChange("deviceSearchTimeoutIsAnError", state.emulation)) return refuse(error.message);
    return { ...refuse(`node ${node.name}: ${error.message}`), isError: true };
  }
  return state.claims.every((claim) => isAvailableOn(node, claim, state)) ? undefined : refuse("resourceclaim not available on the node");
}

function scoreOn(node: NodeInfo, state: State): number {
  const made = [...(allocationsOn(node, state) ?? [])];
  return state.claims.reduce((sum, { spec, status }) => {
    const taken = new Set((status?.allocation ?? made.shift())?.devices?.results?.map(({ request }) => request));
    const scores = (spec?.devices?.requests ?? []).flatMap(({ name, firstAvailable = [] }) =>
      firstAvailable.map((one, position) => (taken.has(`${name}/${one.name}`) ? alternativesMax - position : 0)),
    );
    return scores.reduce((total, one) => total + one, sum);
  }, 0);
}

/** Deallocates a claim that nobody else uses, if it alone keeps the pod off a node. `reached`: the nodes that passed the other filters. */
function releaseOf(reached: readonly NodeInfo[], state: State): Release {
  if (state.leftOver !== undefined) return { message: "deletion of ResourceClaim completed", deletion: state.leftOver };
  const claim = state.claims.find(
    (one) =>
      (one.status?.reservedFor ?? []).every(({ uid }) => uid === state.placed.pod.metadata?.uid) &&
      reached.some((node) => !isAvailableOn(node, one, state) && allocationsOn(node, state) !== undefined),
  );
  if (claim === undefined) return { message: "still not schedulable" };
  const status = (now: resourcev1.ResourceClaim): object => {
    if (now !== claim) throw new Error("the claim has changed");
    return { allocation: null, reservedFor: null, devices: null };
  };
  return { message: "deallocation of ResourceClaim completed", write: { claim, status } };
}

const isAvailableOn = (node: NodeInfo, claim: resourcev1.ResourceClaim, { overdueMs }: State): boolean =>
  isUsableOn(node, claim.status?.allocation) && !hasFailedToBind(claim, overdueMs);

const isUsableOn = (node: NodeInfo, allocation: resourcev1.AllocationResult | undefined): boolean =>
  allocation?.nodeSelector === undefined ||
  (allocation.nodeSelector.nodeSelectorTerms ?? []).some((term) => matchesNodeSelectorTerm(term, node));

function allocationsOn(node: NodeInfo, state: State): readonly resourcev1.AllocationResult[] | undefined {
  const { claims, devices, allocations } = state;
  const known = allocations.get(node.name);
  const extended = extendedOn(node, state);
  const open = [...claims.filter(({ status }) => status?.allocation === undefined), ...(extended === undefined ? [] : [extended.claim])];
  if (known !== undefined || open.length === 0) return known ?? [];
  state.shared ??= new SharedResources(devices.slices(), devices.uses());
  const found = allocateDevices({
    claims: open,
    nodeName: node.name,
    shared: state.shared,
    stepsMax: state.stepsMax,
    emulation: state.emulation,
    inventory: inventoryOf(node, devices.slices()),
    deviceClass: (name) => devices.deviceClass(name),
    isInUse: (device) => devices.isInUse(device),
  });
  if (found !== undefined) allocations.set(node.name, found);
  return found;
}

const extendedOn = (node: NodeInfo, { placed, backed, devices }: State): ExtendedClaim | undefined =>
  backed.size === 0 ? undefined : extendedClaimOn(placed, node, backed, devices);

function readState(placed: PlacedPod, snapshot: NodeSnapshot, { bindingMs, filterMs }: Timeouts): State | "skip" | PodRefusal {
  const { devices, nowMs = 0, emulation = defaultEmulation } = snapshot;
  const { pod } = placed;
  const backed = backedResources(placed, devices);
  if (devices === undefined) return "skip";
  const claims = claimsOf(pod, devices);
  if (claims instanceof PodRefusal) return claims;
  if (claims.length === 0 && backed.size === 0) return "skip";
  const [problem] = claims.flatMap((claim) => problemOf(claim, pod, devices) ?? []);
  if (problem !== undefined) return new PodRefusal(problem);
  const leftOver = backed.size === 0 ? undefined : devices.extendedClaim(pod.metadata?.uid ?? "");
  const stepsMax = filterMs > 0 && isGateOn("DRASchedulerFilterTimeout", emulation) ? filterMs * stepsPerMs : Number.POSITIVE_INFINITY;
  const limits = { overdueMs: nowMs - bindingMs, stepsMax, emulation };
  return { claims, devices, allocations: new Map(), shared: undefined, backed, placed, leftOver, ...limits };
}

/** Every claim is reserved for the pod; those without devices get theirs in the same write. */
function preparationOf(pod: corev1.Pod, node: NodeInfo, state: State): Preparation {
  const { name = "", uid = "" } = pod.metadata ?? {};
  const made = [...(allocationsOn(node, state) ?? [])];
  const devices = new Map<string, readonly DeviceUse[]>();
  const writeOf = (claim: resourcev1.ResourceClaim, allocation: resourcev1.AllocationResult | undefined): ClaimWrite => {
    const status = (now: resourcev1.ResourceClaim, allocationTimestamp: string): object => {
      if (allocation !== undefined && now.status?.allocation !== undefined)
        throw new Error(`claim ${objectName(now)} got allocated elsewhere in the meantime`);
      if ((allocation ?? now.status?.allocation) === undefined)
        throw new Error(`claim ${objectName(now)} got deallocated elsewhere in the meantime`);
      return {
        ...(allocation !== undefined && { allocation: { ...allocation, allocationTimestamp } }),
        reservedFor: [...(now.status?.reservedFor ?? []), { resource: "pods", name, uid }],
      };
    };
    return { claim, status, ...(allocation !== undefined && { finalizer }) };
  };
  const claimWrites = state.claims.flatMap((claim): ClaimWrite[] => {
    const allocation = claim.status?.allocation === undefined ? made.shift() : undefined;
    if (allocation !== undefined) devices.set(claim.metadata?.uid ?? "", usesOf(allocation));
    return claim.status?.reservedFor?.some((user) => user.uid === uid) === true ? [] : [writeOf(claim, allocation)];
  });
  const extended = extendedOn(node, state);
  const [last] = made;
  // Nobody knows the uid of a claim that is not there yet: the pod's stands for it.
  if (extended !== undefined && last !== undefined) devices.set(uid, usesOf(last));
  const newClaim = extended && { ...extended, pod, write: (claim: resourcev1.ResourceClaim) => writeOf(claim, last) };
  const isReady = (): boolean =>
    state.claims.every(({ metadata }) => isReadyToBind(state.devices.claim(metadata?.namespace ?? "", metadata?.name ?? "")));
  const hasConditions =
    state.claims.some(({ status }) => awaitsConditions(status?.allocation)) || (allocationsOn(node, state) ?? []).some(awaitsConditions);
  return {
    plugin: "DynamicResources",
    volumes: [],
    writes: [],
    devices,
    claimWrites,
    ...(newClaim && { newClaim }),
    awaitsConditions: hasConditions,
    isReady: hasConditions ? isReady : () => true,
    timeoutMessage: "device binding timeout: context deadline exceeded",
  };
}
