import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { planFolderClaim } from "./plan.js";

const plan = (spec: Partial<corev1.PersistentVolumeClaimSpec>, about: Partial<storagev1.StorageClass> = {}) =>
  planFolderClaim({
    object: { metadata: { name: "data", namespace: "shop", uid: "u" }, spec: { storageClassName: "fast", ...spec } },
    storageClass: { metadata: { name: "fast" }, provisioner: "lenj.dev/folder", ...about },
    volume: undefined,
    path: "/volumes/u",
  });

it.each<[Parameters<typeof plan>, string]>([
  [[{ volumeMode: "Block" }], "lenj.dev/folder does not support block volume provisioning"],
  [[{ dataSource: { kind: "Backup", name: "other" } }], "Only CSI plugin can provision a claim with a datasource"],
  [[{ dataSourceRef: { kind: "Backup", name: "other" } }], "Only CSI plugin can provision a claim with a datasource"],
  [[{ volumeAttributesClassName: "gold" }], "Only CSI plugin can provision a claim with a volumeAttributesClassName"],
  [
    [{}, { mountOptions: ["noatime", "ro"] }],
    'Mount options are not supported by the provisioner but StorageClass "fast" has mount options [noatime ro]',
  ],
  [[{}, { parameters: { type: "ssd" } }], 'invalid option "type" for volume plugin lenj.dev/folder'],
])("makes no folder for %j, which it could not be", (asked, message) => {
  const { actions, events } = plan(...asked);
  expect(actions).toBeUndefined();
  expect(events?.[0]).toMatchObject({ type: "Warning", reason: "ProvisioningFailed", message: expect.stringContaining(message) });
  expect(events?.[0]?.message).toMatch(/^failed to provision volume with StorageClass "fast": /);
});

it("marks the volume of a volatile class", () => {
  expect(plan({}, { parameters: { volatile: "true" } }).actions).toMatchObject([
    { object: { metadata: { annotations: { "lenj.dev/volatile": "true" } } } },
  ]);
});
