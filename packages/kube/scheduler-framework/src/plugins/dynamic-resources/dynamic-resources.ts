// Pods that need devices go where their ResourceClaims have them, or can get them; what is chosen is written into the claims.
// Source: pkg/scheduler/framework/plugins/dynamicresources.
import { matchesNodeSelectorTerm } from "@lenj/api/node-selection";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { type ClaimWrite, type Plugin, PodRefusal, type Preparation } from "../../core/framework.js";
import type { DeviceUse, DeviceView, NodeInfo, NodeSnapshot, PlacedPod } from "../../core/node-snapshot.js";
import { allocateDevices } from "./allocator.js";
import { awaitsConditions, failedCondition, isReadyToBind } from "./binding-conditions.js";
import { backedResources, type ExtendedClaim, extendedClaimOn } from "./extended-resources.js";
import { inventoryOf, usesOf } from "./inventory.js";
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
  shared: SharedResources | undefined;
}

const finalizer = "resource.kubernetes.io/delete-protection";
/** Of one claim. */
const consumersMax = 256;
/** The first alternative of a request counts this much, each further one less. */
const alternativesMax = 8;

export const dynamicResources: Plugin<State> = {
  name: "DynamicResources",
  weight: 2,
  wakesOn: ["NodeAdd", "NodeLabel", "PodUpdate", "ResourceClaim"],
  preFilter: readClaims,
  filter: (_, node, state) => {
    const refuse = (reason: string) => ({ isResolvable: false, reasons: [reason] });
    if (state.leftOver !== undefined) return refuse("cannot schedule extended resource claim");
    if (!state.claims.every((claim) => isUsableOn(node, claim.status?.allocation) && failedCondition(claim) === undefined))
      return refuse("resourceclaim not available on the node");
    try {
      return allocationsOn(node, state) === undefined ? refuse("cannot allocate all claims") : undefined;
    } catch (error) {
      return refuse((error as Error).message);
    }
  },
  preScore: (placed, _nodes, snapshot) => {
    const state = readClaims(placed, snapshot);
    if (state === "skip" || state instanceof PodRefusal) return "skip";
    return state.claims.some(({ spec }) => spec?.devices?.requests?.some(({ firstAvailable }) => firstAvailable !== undefined))
      ? state
      : "skip";
  },
  score: (_, node, state) => {
    const made = [...(allocationsOn(node, state) ?? [])];
    return state.claims.reduce((sum, { spec, status }) => {
      const taken = new Set((status?.allocation ?? made.shift())?.devices?.results?.map(({ request }) => request));
      const scores = (spec?.devices?.requests ?? []).flatMap(({ name, firstAvailable = [] }) =>
        firstAvailable.map((one, position) => (taken.has(`${name}/${one.name}`) ? alternativesMax - position : 0)),
      );
      return scores.reduce((total, one) => total + one, sum);
    }, 0);
  },
  normalize: "max",
  prepare: (placed, node, snapshot) => {
    const state = readClaims(placed, snapshot);
    return state === "skip" || state instanceof PodRefusal ? undefined : preparationOf(placed.pod, node, state);
  },
  release: (placed, snapshot) => {
    const state = readClaims(placed, snapshot);
    if (state === "skip" || state instanceof PodRefusal) return undefined;
    const { pod } = placed;
    const givenBack = () => ({ allocation: null, reservedFor: null, devices: null });
    if (state.leftOver !== undefined) return { claim: state.leftOver, status: givenBack };
    // Its devices are nowhere that the pod can run, and nobody else uses them: others may do.
    const idle = state.claims.find(
      (claim) =>
        claim.status?.allocation !== undefined &&
        (claim.status.reservedFor ?? []).every(({ uid }) => uid === pod.metadata?.uid) &&
        (failedCondition(claim) !== undefined ||
          !snapshot.nodes.some((node) => isUsableOn(node, claim.status?.allocation) && node.node.spec?.unschedulable !== true)),
    );
    return idle && { claim: idle, status: givenBack };
  },
};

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
    inventory: inventoryOf(node, devices.slices()),
    deviceClass: (name) => devices.deviceClass(name),
    isInUse: (device) => devices.isInUse(device),
  });
  if (found !== undefined) allocations.set(node.name, found);
  return found;
}

const extendedOn = (node: NodeInfo, { placed, backed, devices }: State): ExtendedClaim | undefined =>
  backed.size === 0 ? undefined : extendedClaimOn(placed, node, backed, devices);

function readClaims(placed: PlacedPod, { devices }: NodeSnapshot): State | "skip" | PodRefusal {
  const { pod } = placed;
  const entries = pod.spec?.resourceClaims ?? [];
  const backed = backedResources(placed, devices);
  if (devices === undefined || (entries.length === 0 && backed.size === 0)) return "skip";
  const { namespace = "", name: podName = "", uid } = pod.metadata ?? {};
  const claims: resourcev1.ResourceClaim[] = [];
  for (const entry of entries) {
    const made = pod.status?.resourceClaimStatuses?.find(({ name }) => name === entry.name);
    if (entry.resourceClaimName === undefined && made === undefined)
      return new PodRefusal(`pod "${namespace}/${podName}": ResourceClaim not created yet`);
    const name = entry.resourceClaimName ?? made?.resourceClaimName;
    // A template may come to nothing for a pod: then there is nothing to wait for.
    if (name === undefined) continue;
    const claim = devices.claim(namespace, name);
    const problem = problemOf(claim, name, devices);
    if (claim === undefined || problem !== undefined) return new PodRefusal(problem ?? "");
    const isOwn = claim.metadata?.ownerReferences?.some((owner) => owner.controller === true && owner.uid === uid);
    if (entry.resourceClaimName === undefined && isOwn !== true)
      return new PodRefusal(`ResourceClaim ${namespace}/${name} was not created for pod ${namespace}/${podName} (pod is not owner)`);
    const { allocation, reservedFor = [] } = claim.status ?? {};
    if (allocation !== undefined && reservedFor.length >= consumersMax && !reservedFor.some((user) => user.uid === uid))
      return new PodRefusal("resourceclaim in use");
    claims.push(claim);
  }
  if (claims.length === 0 && backed.size === 0) return "skip";
  const earlier = backed.size === 0 ? undefined : devices.extendedClaim(uid ?? "");
  const leftOver = earlier?.status?.allocation === undefined ? undefined : earlier;
  return { claims, devices, allocations: new Map(), shared: undefined, backed, placed, leftOver };
}

function problemOf(claim: resourcev1.ResourceClaim | undefined, name: string, devices: DeviceView): string | undefined {
  if (claim === undefined) return `resourceclaim.resource.k8s.io ${JSON.stringify(name)} not found`;
  if (claim.metadata?.deletionTimestamp !== undefined) return `resourceclaim ${JSON.stringify(name)} is being deleted`;
  if (claim.status?.allocation !== undefined) return undefined;
  const { namespace = "", uid = "" } = claim.metadata ?? {};
  if (devices.isPending(uid)) return `resource claim ${namespace}/${name} is in the process of being allocated`;
  for (const request of claim.spec?.devices?.requests ?? []) {
    const wanted = request.exactly === undefined ? (request.firstAvailable ?? []) : [{ ...request.exactly, name: "" }];
    const missing = wanted.find(({ deviceClassName }) => devices.deviceClass(deviceClassName) === undefined);
    const requestName = missing?.name ? `${request.name}/${missing.name}` : request.name;
    if (missing !== undefined) return `request ${requestName}: device class ${missing.deviceClassName} does not exist`;
  }
  return undefined;
}

/** Every claim is reserved for the pod; those without devices get theirs in the same write. */
function preparationOf(pod: corev1.Pod, node: NodeInfo, state: State): Preparation | undefined {
  const { name = "", uid = "" } = pod.metadata ?? {};
  const made = [...(allocationsOn(node, state) ?? [])];
  const devices = new Map<string, readonly DeviceUse[]>();
  const writeOf = (claim: resourcev1.ResourceClaim, allocation: resourcev1.AllocationResult | undefined): ClaimWrite => {
    const status = (now: resourcev1.ResourceClaim, allocationTimestamp: string): object => {
      if (allocation !== undefined && now.status?.allocation !== undefined)
        throw new Error(`claim ${now.metadata?.name} got allocated elsewhere in the meantime`);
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
  return { volumes: [], writes: [], devices, claimWrites, ...(newClaim && { newClaim }), isReady: hasConditions ? isReady : () => true };
}
