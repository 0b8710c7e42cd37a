// The scheduler's decisions about devices, volumes and victims, and the controllers that follow them. At most one node is ever the best.
import { type Fields, type Operation, patch, type Request, remove } from "../scenario.js";
import { family, pod, requesting } from "./cluster-controllers.js";
import type { Dice } from "./dice.js";
import { claimSpec, container, create, type Kind, kindOf, kinds, labels, pathOf } from "./objects.js";
import { ready, readyNode, reap } from "./workloads.js";

const plain = (apiVersion: string, kind: string, isClusterScoped?: true): Kind =>
  kindOf(apiVersion, kind, { base: {}, changes: [], ...(isClusterScoped && { isClusterScoped }) });
const deviceClass = plain("resource.k8s.io/v1", "DeviceClass", true);
const slice = plain("resource.k8s.io/v1", "ResourceSlice", true);
const template = plain("resource.k8s.io/v1", "ResourceClaimTemplate");
const deviceClaim = plain("resource.k8s.io/v1", "ResourceClaim");
const attachment = plain("storage.k8s.io/v1", "VolumeAttachment", true);
const csiDriver = plain("storage.k8s.io/v1", "CSIDriver", true);
const csiNode = plain("storage.k8s.io/v1", "CSINode", true);

/** Kinds that only controllers write in these scenarios. */
export const placementKinds: readonly Kind[] = [deviceClaim, attachment];

const driver = "$ns-a";
const erase = (name: string): Request => remove(pathOf(kinds.pod, name), { gracePeriodSeconds: 0 });
const selecting = (expression: string): Fields[] => [{ cel: { expression } }];

function sliceOf(dice: Dice, name: string, pool: string): Request {
  const device = (index: number): Fields => ({
    name: `${name}${index}`,
    attributes: { size: { int: dice.below(2) }, ...dice.some({ board: { int: dice.below(2) } }, 0.85) },
    ...dice.some({ taints: [{ key: "k", effect: "NoSchedule" }] }, 0.15),
    ...(dice.chance(0.2) && { allowMultipleAllocations: true, capacity: { memory: { value: "2" } } }),
  });
  const devices = Array.from({ length: 1 + dice.below(3) }, (_, index) => device(index));
  return create(slice, name, { spec: { driver, nodeName: "$ns-a", pool: { name: pool, generation: 1, resourceSliceCount: 1 }, devices } });
}

function demandOf(dice: Dice): Fields {
  const wanted = (): Fields => ({
    deviceClassName: "$ns-a",
    ...dice.pick<Fields>({}, {}, { count: 2 }, { allocationMode: "All" }, { capacity: { requests: { memory: "1" } } }),
    ...dice.some({ selectors: selecting(`device.attributes[device.driver].${dice.pick("size", "size", "board")} == 1`) }),
    ...dice.some({ tolerations: [{ operator: "Exists" }] }),
  });
  const request = (name: string): Fields =>
    dice.chance(0.7) ? { name, exactly: wanted() } : { name, firstAvailable: ["x", "y"].map((one) => ({ name: one, ...wanted() })) };
  const names = dice.pick(["r"], ["r"], ["r", "s"]);
  const constraints = [{ [dice.pick("matchAttribute", "distinctAttribute")]: `${driver}/board` }];
  const config = [{ ...dice.some({ requests: names }, 0.6), opaque: { driver, parameters: { of: "claim" } } }];
  return { devices: { requests: names.map(request), ...dice.some({ constraints, config }) } };
}

export const devices = family(2, (dice) => {
  const config = [{ opaque: { driver, parameters: { of: "class" } } }];
  const spec = {
    selectors: selecting(`device.driver == "${driver}"`),
    extendedResourceName: "example.com/$ns-a",
    ...dice.some({ config }),
  };
  const extended = { containers: [{ ...container, resources: { limits: { "example.com/$ns-a": "1" } } }] };
  const source = (): Fields => dice.pick({ resourceClaimName: "a" }, { resourceClaimTemplateName: "a" });
  const user = (name: string): Request => pod(name, dice.chance(0.15) ? extended : { resourceClaims: [{ name: "gpu", ...source() }] });
  const supply = [create(deviceClass, "a", { spec }), sliceOf(dice, "a", "z"), sliceOf(dice, "b", "y")];
  const claims = [create(deviceClaim, "a", { spec: demandOf(dice) }), create(template, "a", { spec: { spec: demandOf(dice) } })];
  const first = dice.chance(0.2) ? [user("a"), ...claims] : [...claims, user("a")];
  const end = dice.moves(
    2,
    () => erase("a"),
    () => ({ kubelet: "succeed", pod: 0 }),
    () => remove(pathOf(deviceClaim)),
  );
  return [...supply, ...first, user("b"), ...end];
});

export const preemption = family(
  2,
  (dice) => {
    // Each has another priority, so that neither start times nor chance choose the victims.
    const resident = (name: string): Request =>
      pod(name, { ...requesting(dice.pick("500m", "1")), nodeName: `$ns-${name < "c" ? "a" : "b"}`, priorityClassName: `$ns-${name}` });
    const budget = create(kinds.budget, "a", { spec: { minAvailable: dice.pick(3, 4), selector: { matchLabels: labels } } });
    const before = [...["a", "b", "c", "d"].map(resident), ...(dice.chance(0.4) ? [ready, budget] : [])];
    const priorityClassName = dice.pick("$ns-c", "$ns-high", "$ns-high", "$ns-never");
    const comer = pod("new", { ...requesting(dice.pick("1500m", "2", "3")), priorityClassName });
    const rival = pod("rival", { ...requesting("2"), priorityClassName: "$ns-top" });
    return [...before, comer, dice.pick<Operation>(reap, reap, rival, erase("new"))];
  },
  [
    readyNode("b"),
    ...Object.entries({ a: 1, b: 8, c: 4, d: 2, high: 20, top: 30 }).map(([name, value]) => create(kinds.priorityClass, name, { value })),
    create(kinds.priorityClass, "never", { value: 20, preemptionPolicy: "Never" }),
  ],
);

const managed = { metadata: { annotations: { "volumes.kubernetes.io/controller-managed-attach-detach": "true" } } };

export const attachments = family(
  1,
  (dice) => {
    const accessModes = [dice.pick("ReadWriteOnce", "ReadWriteOnce", "ReadWriteMany", "ReadWriteOncePod")];
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "a" } }];
    const user = (name: string, slot: string): Request => pod(name, { volumes, nodeSelector: { slot } });
    const inUse = (volumesInUse: string[] | null): Request => patch(`${pathOf(kinds.node)}/status`, { status: { volumesInUse } });
    return [
      create(csiDriver, "a", { spec: { attachRequired: dice.chance(0.85) } }),
      create(csiNode, "b", { spec: { drivers: [{ name: driver, nodeID: "b", allocatable: { count: dice.pick(0, 1, 1) } }] } }),
      create(kinds.volume, "a", { spec: { accessModes, storageClassName: "$ns-a", csi: { driver } } }),
      create(kinds.claim, "a", { spec: { ...claimSpec, accessModes, storageClassName: "$ns-a" } }),
      user("a", dice.pick("a", "a", "a", "c")),
      ...(dice.chance(0.4) ? [inUse([`kubernetes.io/csi/${driver}^$ns`])] : []),
      user("b", dice.pick("a", "b", "b")),
    ];
  },
  [patch(pathOf(kinds.node), managed), readyNode("b", managed), readyNode("c")],
);
