// Finds devices for all requests of all claims at once, or none. Pure.
//
// AL1. A device serves one request only, unless it may serve several, or the request is for looking after it (adminAccess).
// AL2. The first combination in the order of claims, requests, alternatives and devices is taken, as upstream.
// Source: k8s.io/dynamic-resource-allocation structured, allocator.

import { tolerates } from "@lenj/api/node-selection";
import { createHash } from "@lenj/base/hash";
import type { Emulation } from "@lenj/component-base/emulation";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { Constraints } from "./constraints.js";
import { type DeviceChoice, type NodeInventory, placeOf } from "./inventory.js";
import { type Alternative, alternativesOf, devicesMax, subjectOf, type Wanted } from "./requests.js";
import type { Capacity, SharedResources, Taken } from "./shared-resources.js";

export class SearchTimeout extends Error {}

interface Chosen extends Alternative, Taken {
  readonly claim: resourcev1.ResourceClaim;
}

export interface AllocationInput {
  readonly nodeName: string;
  readonly claims: readonly resourcev1.ResourceClaim[];
  readonly inventory: NodeInventory;
  readonly deviceClass: (name: string) => resourcev1.DeviceClass | undefined;
  isInUse(device: string): boolean;
  readonly shared: SharedResources;
  readonly emulation?: Emulation | undefined;
  /** A search that has tried this many devices throws a SearchTimeout. */
  readonly stepsMax: number;
}

/** One result a claim, in their order; undefined: the devices do not suffice. Throws where a claim or class cannot be understood. */
export function allocateDevices(input: AllocationInput): resourcev1.AllocationResult[] | undefined {
  const { claims } = input;
  const chosen: Chosen[] = [];
  const constraints = new Constraints(input.emulation);
  let steps = 0;
  const alternatives = new Map(claims.map((claim) => [claim, alternativesOf(claim, input)]));
  const serve = (claimAt: number, requestAt: number): boolean => {
    const claim = claims[claimAt];
    if (claim === undefined) return true;
    const ways = alternatives.get(claim)?.[requestAt];
    if (ways === undefined) return serve(claimAt + 1, 0);
    return ways.some((alternative) => {
      const { count } = alternative;
      if (count === 0 || chosen.filter((one) => one.claim === claim).length + count > devicesMax) return false;
      return choose(claim, alternative, { from: 0, left: count, onDone: () => serve(claimAt, requestAt + 1) });
    });
  };
  interface Search {
    /** Devices of one request are as good in any order: only those after the last one are tried. */
    readonly from: number;
    readonly left: number;
    readonly onDone: () => boolean;
  }
  const choose = (claim: resourcev1.ResourceClaim, alternative: Alternative, { from, left, onDone }: Search): boolean => {
    const { candidates, wanted } = alternative;
    if (left === 0) return onDone();
    for (let at = from; at <= candidates.length - left; at++) {
      steps += 1;
      if (steps > input.stepsMax) throw new SearchTimeout("timed out trying to allocate devices");
      const choice = candidates[at] as DeviceChoice;
      const tried = { ...alternative, claim, choice };
      if (!isFree(tried, chosen, input) || !alternative.selects(choice) || !isTolerated(choice, wanted)) continue;
      const capacity = input.shared.offer(choice, wanted.capacity, chosen);
      if (capacity === undefined) continue;
      const release = constraints.add(claim, alternative.name, choice);
      if (release === undefined) {
        if (wanted.allocationMode !== "All") continue;
        throw new Error(
          `${subjectOf(claim, alternative)}: cannot add device ${choice.id} because a claim constraint would not be satisfied`,
        );
      }
      chosen.push({ ...tried, capacity });
      if (choose(claim, alternative, { from: at + 1, left: left - 1, onDone })) return true;
      chosen.pop();
      release();
    }
    return false;
  };
  if (!serve(0, 0)) return undefined;
  return claims.map((claim) =>
    resultOf(
      claim,
      chosen.filter((one) => one.claim === claim),
      input.nodeName,
    ),
  );
}

const isTolerated = ({ device: { taints = [] } }: DeviceChoice, { tolerations = [] }: Wanted): boolean =>
  taints.every((taint) => !["NoSchedule", "NoExecute"].includes(taint.effect) || tolerations.some((one) => tolerates(one, taint)));

const isAdmin = ({ wanted }: Pick<Alternative, "wanted">): boolean => "adminAccess" in wanted && wanted.adminAccess === true;

const isShared = ({ device }: DeviceChoice): boolean => device.allowMultipleAllocations === true;

/** AL1. */
function isFree(one: Omit<Chosen, "capacity">, chosen: readonly Chosen[], { isInUse }: AllocationInput): boolean {
  if (isShared(one.choice)) return true;
  const others = chosen.filter(({ choice }) => choice.id === one.choice.id);
  if (isAdmin(one)) return !others.some(({ claim }) => claim === one.claim);
  return !isInUse(one.choice.id) && others.length === 0;
}

function resultOf(claim: resourcev1.ResourceClaim, chosen: readonly Chosen[], nodeName: string): resourcev1.AllocationResult {
  const results = chosen.map(({ name, wanted, choice, capacity }, position) => ({
    request: name,
    driver: choice.driver,
    pool: choice.pool,
    device: choice.device.name,
    ...((choice.device.bindingConditions ?? []).length > 0 && {
      bindingConditions: choice.device.bindingConditions,
      bindingFailureConditions: choice.device.bindingFailureConditions,
    }),
    ...(isShared(choice) && { shareID: shareIDOf(claim, choice, position) }),
    ...(Object.keys(capacity).length > 0 && { consumedCapacity: textsOf(capacity) }),
    ...(isAdmin({ wanted }) && { adminAccess: true }),
    ...((wanted.tolerations ?? []).length > 0 && { tolerations: wanted.tolerations }),
  }));
  const config = configurationOf(claim, chosen);
  const nodeSelector = selectorOf(chosen, nodeName);
  return { devices: { results, ...(config.length > 0 && { config }) }, ...(nodeSelector !== undefined && { nodeSelector }) };
}

/** Tells the parts of one device apart: the same for the same part, whoever works it out. */
function shareIDOf({ metadata }: resourcev1.ResourceClaim, { id }: DeviceChoice, position: number): string {
  const hash = createHash("sha256").update([metadata?.uid, metadata?.resourceVersion, id, position].join(" ")).digest("hex");
  // The form of a UUID, version 8: made by a rule of one's own.
  return [hash.slice(0, 8), hash.slice(8, 12), `8${hash.slice(13, 16)}`, `8${hash.slice(17, 20)}`, hash.slice(20, 32)].join("-");
}

const textsOf = (capacity: Capacity): Record<string, string> =>
  Object.fromEntries(Object.entries(capacity).map(([name, value]) => [name, value.toString()]));

/** What the classes say comes first: the claim's own may overrule it. */
function configurationOf(claim: resourcev1.ResourceClaim, chosen: readonly Chosen[]): resourcev1.DeviceAllocationConfiguration[] {
  const names = [...new Set(chosen.map(({ name }) => name))];
  const classes = new Map(chosen.map(({ deviceClass }) => [deviceClass?.metadata?.name, deviceClass]));
  const fromClasses = [...classes].flatMap(([className, deviceClass]) => {
    const requests = names.filter((name) => chosen.some((one) => one.name === name && one.deviceClass?.metadata?.name === className));
    return (deviceClass?.spec?.config ?? []).map((config) => ({ ...config, source: "FromClass" as const, requests }));
  });
  // Upstream repeats an entry for each request that it names.
  const own = (claim.spec?.devices?.config ?? []).flatMap((config) => {
    const { requests = [] } = config;
    const named = names.filter((name) => requests.includes(name) || requests.includes(name.split("/")[0] ?? ""));
    return (requests.length === 0 ? [""] : named).map(() => ({ ...config, source: "FromClaim" as const }));
  });
  return [...fromClasses, ...own];
}

/** Where the devices can be used; undefined: everywhere. One that belongs to a node ties the claim to it. */
function selectorOf(chosen: readonly Chosen[], nodeName: string): corev1.NodeSelector | undefined {
  const places = chosen.map(({ choice }) => placeOf(choice));
  if (places.some((place) => place.nodeName) || chosen.some(({ choice }) => choice.device.bindsToNode === true))
    return { nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: [nodeName] }] }] };
  const terms = places.flatMap(({ nodeSelector }) => nodeSelector?.nodeSelectorTerms ?? []);
  if (terms.length === 0) return undefined;
  const parts = [terms.flatMap(({ matchExpressions = [] }) => matchExpressions), terms.flatMap(({ matchFields = [] }) => matchFields)];
  const [matchExpressions = [], matchFields = []] = parts.map((list) => [
    ...new Map(list.map((one) => [JSON.stringify(one), one])).values(),
  ]);
  return {
    nodeSelectorTerms: [{ ...(matchExpressions.length > 0 && { matchExpressions }), ...(matchFields.length > 0 && { matchFields }) }],
  };
}
