// Extended resources that stand for device classes: a pod that asks for `example.com/gpu: 2` gets a claim of its own for two devices of the
// class which has that name, on nodes that do not count the resource themselves. Pure.
//
// ER1. One claim holds the devices of all containers; which container gets which request is told apart by its mappings.
// ER2. Init containers that end take the devices of those that run later, and ask only for what is missing then.
// Source: pkg/scheduler/framework/plugins/dynamicresources/extendeddynamicresources.go; KEP-5004.
import { Quantity } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import type { DeviceView, NodeInfo, PlacedPod } from "../../core/node-snapshot.js";
import { selectsDevice } from "./device-selector.js";
import { devicesFor } from "./inventory.js";

export const extendedClaimAnnotation = "resource.kubernetes.io/extended-resource-claim";
export const classPrefix = "deviceclass.resource.kubernetes.io/";

type Mapping = corev1.ContainerExtendedResourceRequest;

export interface ExtendedClaim {
  /** Not written yet. */
  readonly claim: resourcev1.ResourceClaim;
  readonly mappings: readonly Mapping[];
}

/** The class that a resource stands for. Of several with the same name for it the newest counts. */
export function classOfResource(resource: string, classes: readonly resourcev1.DeviceClass[]): resourcev1.DeviceClass | undefined {
  if (resource.startsWith(classPrefix)) return classes.find(({ metadata }) => metadata?.name === resource.slice(classPrefix.length));
  const ageOf = ({ metadata }: resourcev1.DeviceClass): string => metadata?.creationTimestamp ?? "";
  const nameOf = ({ metadata }: resourcev1.DeviceClass): string => metadata?.name ?? "";
  return classes
    .filter(({ spec }) => spec?.extendedResourceName === resource)
    .reduce<resourcev1.DeviceClass | undefined>(
      (best, one) =>
        best === undefined || ageOf(one) > ageOf(best) || (ageOf(one) === ageOf(best) && nameOf(one) < nameOf(best)) ? one : best,
      undefined,
    );
}

/** Those of the pod's resources that a device class stands behind. */
export function backedResources({ requests }: PlacedPod, devices: DeviceView | undefined): ReadonlySet<string> {
  const names = new Set<string>();
  if (devices === undefined) return names;
  for (const [name, amount] of requests.actual.scalars) if (amount > 0 && devices.classOfResource(name) !== undefined) names.add(name);
  return names;
}

/** For scoring: the node's devices of the resource's class, and how many of them are allocated. A selector that fails counts none. */
export function countDevices(resource: string, node: NodeInfo, devices: DeviceView | undefined): readonly [taken: number, offered: number] {
  const deviceClass = devices?.classOfResource(resource);
  if (devices === undefined || deviceClass === undefined) return [0, 0];
  const selectors = deviceClass.spec?.selectors ?? [];
  const near = devices.slices().flatMap((slice) => devicesFor(node, slice));
  const offered =
    attempt(() =>
      near.filter(({ driver, device }) => selectors.every(({ cel }) => selectsDevice(cel?.expression ?? "", driver, device))),
    ) ?? [];
  const used = new Set(devices.uses().map(({ device }) => device));
  return [offered.filter(({ id }) => used.has(id)).length, offered.length];
}

/** What the node does not count itself; undefined: it counts everything. */
export function extendedClaimOn(
  { pod }: PlacedPod,
  node: NodeInfo,
  backed: ReadonlySet<string>,
  devices: DeviceView,
): ExtendedClaim | undefined {
  const resources = [...backed].filter((name) => !node.allocatable.scalars.get(name)).sort();
  if (resources.length === 0) return undefined;
  const parts = resources.map((resource) => requestsFor(pod, resource, devices.classOfResource(resource)?.metadata?.name ?? ""));
  const requests = parts.flatMap((part) => part.requests).sort((a, b) => (a.name < b.name ? -1 : 1));
  const { name = "", namespace, uid = "" } = pod.metadata ?? {};
  const claim = {
    apiVersion: "resource.k8s.io/v1",
    kind: "ResourceClaim",
    metadata: {
      generateName: `${name}-extended-resources-`,
      annotations: { [extendedClaimAnnotation]: "true" },
      ...(namespace !== undefined && { namespace }),
      ownerReferences: [{ apiVersion: "v1", kind: "Pod", name, uid, controller: true }],
    },
    spec: { devices: { requests } },
  } as resourcev1.ResourceClaim;
  return { claim, mappings: parts.flatMap((part) => part.mappings) };
}

interface Requests {
  readonly requests: readonly resourcev1.DeviceRequest[];
  readonly mappings: readonly Mapping[];
}

function requestsFor({ spec }: corev1.Pod, resource: string, deviceClassName: string): Requests {
  const inits = spec?.initContainers ?? [];
  const containers = [...inits, ...(spec?.containers ?? [])];
  const endsSoon = (position: number): boolean => position < inits.length && inits[position]?.restartPolicy !== "Always";
  const wanted = containers.map(({ resources }) => Number(Quantity.parse(String(resources?.requests?.[resource] ?? 0)).value()));
  const nameFor = (position: number): string => {
    const names = Object.keys(containers[position]?.resources?.requests ?? {}).sort();
    return `container-${position}-request-${names.indexOf(resource)}`;
  };
  const mapped = (position: number, requestName: string): Mapping => ({
    containerName: containers[position]?.name ?? "",
    resourceName: resource,
    requestName,
  });
  const asked = wanted.flatMap((count, position) => (count > 0 ? [{ position, count, name: nameFor(position) }] : []));
  const lasting = asked.filter(({ position }) => !endsSoon(position));
  const mappings = lasting.map(({ position, name }) => mapped(position, name));
  // ER2.
  const starts = asked
    .filter(({ position }) => endsSoon(position))
    .map((start) => {
      let missing = start.count;
      const borrowed = lasting.filter(({ position, count }) => {
        const isNeeded = position >= start.position && missing > 0;
        if (isNeeded) missing -= count;
        return isNeeded;
      });
      return { ...start, borrowed, missing };
    });
  const lacking = starts.filter(({ missing }) => missing > 0);
  const extra = lacking.reduce<(typeof lacking)[number] | undefined>(
    (most, one) => (most === undefined || one.missing > most.missing ? one : most),
    undefined,
  );
  for (const { position, borrowed, missing } of starts) {
    mappings.push(...borrowed.map(({ name }) => mapped(position, name)));
    if (extra !== undefined && missing > 0) mappings.push(mapped(position, extra.name));
  }
  const requests = [...(extra === undefined ? [] : [{ name: extra.name, count: extra.missing }]), ...lasting].map(({ name, count }) => ({
    name,
    exactly: { deviceClassName, allocationMode: "ExactCount" as const, count },
  }));
  return { requests, mappings };
}
