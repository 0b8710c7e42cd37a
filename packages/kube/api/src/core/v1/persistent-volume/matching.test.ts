import type { corev1 } from "@lenj/proto/k8s";
import { findMismatch, findVolume, findVolumeOn, isReachableFrom, isReservedFor } from "./matching.js";

const volume = (spec: corev1.PersistentVolumeSpec = {}, metadata = {}): corev1.PersistentVolume => ({
  metadata,
  spec: { capacity: { storage: "2Gi" }, accessModes: ["ReadWriteOnce"], ...spec },
  status: { phase: "Available" },
});
const claim = (spec: corev1.PersistentVolumeClaimSpec = {}): corev1.PersistentVolumeClaim => ({
  metadata: { name: "data", namespace: "shop", uid: "u1" },
  spec: { resources: { requests: { storage: "2Gi" } }, accessModes: ["ReadWriteOnce"], ...spec },
});

it.each<[corev1.PersistentVolumeClaimSpec, corev1.PersistentVolumeSpec, string]>([
  [{ resources: { requests: { storage: "3Gi" } } }, { capacity: { storage: "4Gi" } }, "requested PV is too small"],
  [{ storageClassName: "fast" }, { storageClassName: "fast" }, "storageClassName does not match"],
  [{ volumeAttributesClassName: "gold" }, { volumeAttributesClassName: "gold" }, "volumeAttributesClassName does not match"],
  [{ volumeMode: "Block" }, { volumeMode: "Block" }, "incompatible volumeMode"],
  [{ accessModes: ["ReadWriteMany"] }, { accessModes: ["ReadOnlyMany", "ReadWriteMany"] }, "incompatible accessMode"],
])("a claim for %j needs a volume like %j", (asked, offered, mismatch) => {
  expect(findMismatch(volume(), claim(asked))).toBe(mismatch);
  expect(findMismatch(volume(offered), claim(asked))).toBeUndefined();
});

it.each<[corev1.ObjectReference, boolean]>([
  [{ namespace: "shop", name: "data" }, true],
  [{ namespace: "shop", name: "data", uid: "u1" }, true],
  [{ namespace: "shop", name: "data", uid: "earlier" }, false],
  [{ namespace: "till", name: "data" }, false],
  [{ namespace: "shop", name: "logs" }, false],
])("a volume that names %j is the claim's: %s", (claimRef, isIts) => expect(isReservedFor(volume({ claimRef }), claim())).toBe(isIts));

it("gives a claim a volume with the labels that it selects", () => {
  const volumes = [volume({}, { name: "a" }), volume({}, { name: "b", labels: { tier: "gold" } })];
  expect(findVolume(claim(), volumes)?.metadata?.name).toBe("a");
  expect(findVolume(claim({ selector: { matchLabels: { tier: "gold" } } }), volumes)?.metadata?.name).toBe("b");
});

it("gives a claim the volume that is reserved for it, whatever its class", () => {
  const reserved = volume({ claimRef: { namespace: "shop", name: "data" } });
  expect(findVolume(claim({ storageClassName: "standard" }), [reserved])).toBe(reserved);
});

it("gives the scheduler the smallest volume whatever its modes, and none if the reserved one is out of reach", () => {
  const node = { name: "n1", labels: {} };
  const [large, small] = [volume({ capacity: { storage: "9Gi" } }), volume({ accessModes: ["ReadWriteOnce", "ReadOnlyMany"] })];
  expect([findVolume(claim(), [large, small]), findVolumeOn(node, claim(), [large, small])]).toEqual([large, small]);
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: "zone", operator: "Exists" as const }] }] } };
  expect(findVolumeOn(node, claim(), [small, volume({ claimRef: { namespace: "shop", name: "data" }, nodeAffinity })])).toBeUndefined();
});

it("is reachable from the nodes that its affinity selects", () => {
  const matchExpressions = [{ key: "zone", operator: "In" as const, values: ["a"] }];
  const zonal = volume({ nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } });
  expect(["a", "b"].map((zone) => isReachableFrom(zonal, { name: "n1", labels: { zone } }))).toEqual([true, false]);
});
