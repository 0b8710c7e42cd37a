// Valid claims, volumes and classes that manifests seldom have.
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { Plugin } from "../../core/framework.js";
import type { VolumeView } from "../../core/node-snapshot.js";
import { node, pod, reasonsOf, snapshotOf } from "../../testing/cluster.js";
import { readClaims } from "./claimed-volumes.js";
import { volumeBinding } from "./volume-binding.js";
import { volumeRestrictions } from "./volume-restrictions.js";
import { volumeZone } from "./volume-zone.js";

const zone = "topology.kubernetes.io/zone";
const named = (claimName: string): corev1.Volume => ({ name: claimName, persistentVolumeClaim: { claimName } });
const ephemeral: corev1.Volume = { name: "v", ephemeral: {} };
const bound: corev1.PersistentVolumeClaim = {
  metadata: { annotations: { "pv.kubernetes.io/bind-completed": "yes" } },
  spec: { volumeName: "pv", accessModes: ["ReadWriteOncePod"] },
};
const late: storagev1.StorageClass = { provisioner: "example.com/disk", volumeBindingMode: "WaitForFirstConsumer" };
const viewOf = (view: Partial<VolumeView>): VolumeView => ({
  claim: () => bound,
  volume: () => ({}),
  volumes: () => [],
  storageClass: () => late,
  ...view,
});

/** On a node in zone "a". */
function reasons<State>(
  plugin: Plugin<State>,
  volumes: corev1.Volume[],
  view: Partial<VolumeView>,
  pods: corev1.Pod[] = [],
  release = "1.36",
) {
  const snapshot = snapshotOf([node("n", { labels: { [zone]: "a" }, pods })]);
  return reasonsOf(plugin, pod({ spec: { volumes } }), { ...snapshot, volumes: viewOf(view), emulation: { release, gates: {} } })["n"];
}

it.each([
  ["b", named("c"), ["node(s) had no available volume zone"]],
  ["b__a", named("c"), undefined],
  ["", named("c"), undefined],
  ["b____c", named("c"), undefined],
  ["b", ephemeral, undefined],
])("VolumeZone with the zones %j of %j", (zones, volume, expected) => {
  expect(reasons(volumeZone, [volume], { volume: () => ({ metadata: { labels: { [zone]: zones } } }) })).toEqual(expected);
});

it.each([
  [named("p-v"), "1.36", [expect.stringContaining("already in-use by another pod")]],
  [named("p-v"), "1.33", [expect.stringContaining("node has pod using")]],
  [ephemeral, "1.36", undefined],
])("VolumeRestrictions beside a pod with %j in %s", (volume, release, expected) => {
  expect(reasons(volumeRestrictions, [named("p-v")], {}, [pod({ spec: { volumes: [volume] } })], release)).toEqual(expected);
});

it("reports a missing claim before an ephemeral one", () => {
  const { problem } = readClaims(pod({ spec: { volumes: [ephemeral, named("c")] } }), viewOf({ claim: () => undefined })) ?? {};
  expect(problem).toBe('persistentvolumeclaim "c" not found');
});

it("ignores matchFields in a volume's node affinity", () => {
  const nodeSelectorTerms = [{ matchFields: [{ key: "metadata.name", operator: "In" as const, values: ["other"] }] }];
  expect(
    reasons(volumeBinding, [named("c")], { volume: () => ({ spec: { nodeAffinity: { required: { nodeSelectorTerms } } } }) }),
  ).toBeUndefined();
});

const noVolume = ["node(s) didn't find available persistent volumes to bind"];

it.each([{}, { matchLabelExpressions: [{ key: "absent", values: [""] }] }])("provisions nothing in the topology %j", (term) => {
  const view = { claim: () => ({}), storageClass: () => ({ ...late, allowedTopologies: [term] }) };
  expect(reasons(volumeBinding, [named("c")], view)).toEqual(noVolume);
});

it("reports the first obstacle, beginning with the claims that have selected the node", () => {
  const view = (selected: string): Partial<VolumeView> => ({
    claim: (_, name) => ({
      metadata: { annotations: name === selected ? { "volume.kubernetes.io/selected-node": "n" } : {} },
      spec: { storageClassName: name },
    }),
    storageClass: (name) => (name === "full" ? late : { ...late, provisioner: "kubernetes.io/no-provisioner" }),
    csiDriver: () => ({ spec: { storageCapacity: true } }),
  });
  const volumes = [named("static"), named("full")];
  expect(reasons(volumeBinding, volumes, view(""))).toEqual(noVolume);
  expect(reasons(volumeBinding, volumes, view("full"))).toEqual(["node(s) did not have enough free storage"]);
});
