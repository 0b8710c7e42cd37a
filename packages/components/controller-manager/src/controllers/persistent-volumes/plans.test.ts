import type { corev1 } from "@lenj/proto/k8s";
import { planClaim } from "./claim-plan.js";
import { planVolume } from "./volume-plan.js";

const claimPlan = (object: corev1.PersistentVolumeClaim, provisioner = "") =>
  planClaim({ object, volumes: [], classNamed: () => ({ provisioner }), defaultClass: "standard", waitingPods: [] });

const releasedPlan = (annotations: Record<string, string>) =>
  planVolume({
    object: {
      metadata: { annotations },
      spec: { claimRef: { uid: "gone" }, persistentVolumeReclaimPolicy: "Delete" },
      status: { phase: "Released" },
    },
    claim: undefined,
    recycling: () => ({ recycler: undefined, users: [] }),
  });

it("gives no default class to a PVC whose beta annotation asks for none", () =>
  expect(claimPlan({ metadata: { annotations: { "volume.beta.kubernetes.io/storage-class": "" } } }).actions).toBeUndefined());

it("says that the hostPath provisioner is disabled", () => {
  const provisioner = "kubernetes.io/host-path";
  const claim = { metadata: { annotations: { "volume.kubernetes.io/storage-provisioner": provisioner } }, spec: { storageClassName: "a" } };
  expect(claimPlan(claim, provisioner).events?.[0]?.message).toContain("is disabled");
});

it("hands a volume of an in-tree provisioner to its CSI driver", () => {
  const annotations = { "pv.kubernetes.io/provisioned-by": "kubernetes.io/gce-pd" };
  const migrated = { ...annotations, "pv.kubernetes.io/migrated-to": "pd.csi.storage.gke.io" };
  expect(releasedPlan(annotations).actions).toMatchObject([{ object: { metadata: { annotations: migrated } } }]);
  expect(releasedPlan(migrated)).toEqual({});
});

it("fails a released volume of an in-tree provisioner that no longer exists", () =>
  expect(releasedPlan({ "pv.kubernetes.io/provisioned-by": "kubernetes.io/rbd" }).outcomeEvents).toMatchObject([
    { reason: "VolumeFailedDelete", message: "no volume plugin matched name: kubernetes.io/rbd" },
  ]));
