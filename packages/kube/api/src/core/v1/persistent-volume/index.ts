import {
  age,
  column,
  defineResource,
  defineTable,
  FieldPath,
  formatTime,
  name,
  type RequestContext,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { formatAccessModes } from "../../../table/cells.js";
import { alwaysWarnings, annotationWarnings } from "../../../validation/warnings.js";
import { expressionWarnings } from "../node/deprecated-labels.js";
import { storageClassAnnotation } from "../persistent-volume-claim/warnings.js";
import { deprecatedSourceWarnings } from "../pod-spec/volume-warnings.js";
import { setVolumeSpecDefaults } from "./defaults.js";
import { validateVolume, validateVolumeUpdate } from "./validation.js";

const gvk = { group: "", version: "v1", kind: "PersistentVolume" } as const;
const specPath = FieldPath.of("spec");

export const persistentVolume = defineResource<corev1.PersistentVolume>({
  gvk,
  plural: "persistentvolumes",
  shortNames: ["pv"],
  scope: "Cluster",
  storageVersionHash: "HN/zwEC+JgM=",
  defaults(volume) {
    (volume.status ??= {}).phase ||= "Pending";
    setVolumeSpecDefaults(volume.spec);
  },
  strategy: withStatus({
    prepareForCreate: (object, { clock }) =>
      void (object.status = { phase: "Pending", lastPhaseTransitionTime: formatTime(clock.wallMs()) }),
    validateCreate: validateVolume,
    validateUpdate: validateVolumeUpdate,
    ...alwaysWarnings(warningsOf),
  }),
  subresources: [statusSubresource<corev1.PersistentVolume>(gvk, { prepareForUpdate: stampPhase })],
  returnsDeletedObject: true,
  table: defineTable<corev1.PersistentVolume>([
    name,
    [column("Capacity"), ({ spec }) => spec?.capacity?.["storage"] ?? "0"],
    [column("Access Modes"), ({ spec }) => formatAccessModes(spec?.accessModes)],
    [column("Reclaim Policy"), ({ spec }) => spec?.persistentVolumeReclaimPolicy ?? ""],
    [column("Status"), ({ metadata, status }) => (metadata?.deletionTimestamp ? "Terminating" : (status?.phase ?? ""))],
    [column("Claim"), ({ spec }) => (spec?.claimRef === undefined ? "" : `${spec.claimRef.namespace ?? ""}/${spec.claimRef.name ?? ""}`)],
    [
      column("StorageClass"),
      ({ metadata, spec }) => metadata?.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec?.storageClassName ?? "",
    ],
    [column("VolumeAttributesClass"), ({ spec }) => spec?.volumeAttributesClassName ?? "<unset>"],
    [column("Reason"), ({ status }) => status?.reason ?? ""],
    age,
    [column("VolumeMode", { wide: true }), ({ spec }) => spec?.volumeMode ?? "<unset>"],
  ]),
});

/** Keeps the time of the last change of phase, unless the client sets one. */
function stampPhase(volume: corev1.PersistentVolume, { status: old }: corev1.PersistentVolume, { clock }: RequestContext): void {
  const status = (volume.status ??= {});
  const before = old?.lastPhaseTransitionTime;
  if (status.phase === old?.phase) status.lastPhaseTransitionTime ??= before;
  else if (!status.lastPhaseTransitionTime || status.lastPhaseTransitionTime === before)
    status.lastPhaseTransitionTime = formatTime(clock.wallMs());
}

function warningsOf({ metadata, spec = {} }: corev1.PersistentVolume): string[] {
  const terms = specPath.child("nodeAffinity", "required", "nodeSelectorTerms");
  const recycle = "The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.";
  // Upstream warns about these two in pods only.
  const { flocker: _flocker, quobyte: _quobyte, ...sources } = spec;
  return [
    ...annotationWarnings(metadata?.annotations, FieldPath.of("metadata", "annotations"), {
      ...storageClassAnnotation,
      "volume.beta.kubernetes.io/mount-options": 'deprecated since v1.31; use "mountOptions" attribute instead',
    }),
    ...(spec.persistentVolumeReclaimPolicy === "Recycle" ? [`spec.persistentVolumeReclaimPolicy: ${recycle}`] : []),
    ...(spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap((term, position) => expressionWarnings(term, terms.index(position))),
    ...deprecatedSourceWarnings(sources, specPath),
  ];
}
