import { formatLabels } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { nameOf } from "../api/workloads.js";
import type { Invocation } from "../cli/invocation.js";
import { formatValue } from "../print/json.js";
import { ageOf } from "./events.js";
import { describeFields } from "./generic.js";
import { annotations, field, fields, heading, identity, indent, type Lines, labels, multiline, optional, section } from "./lines.js";

const accessModeNames = { ReadWriteOnce: "RWO", ReadOnlyMany: "ROX", ReadWriteMany: "RWX", ReadWriteOncePod: "RWOP" };

type VolumeSource = Pick<
  corev1.Volume,
  "emptyDir" | "hostPath" | "configMap" | "secret" | "persistentVolumeClaim" | "downwardAPI" | "projected"
> &
  Pick<corev1.PersistentVolumeSpec, "local">;

export function describeVolumeSource(source: VolumeSource): Lines {
  const { emptyDir, hostPath, configMap, secret, persistentVolumeClaim: claim, downwardAPI, projected, local } = source;
  if (emptyDir)
    return fields({
      Type: "EmptyDir (a temporary directory that shares a pod's lifetime)",
      Medium: emptyDir.medium,
      SizeLimit: emptyDir.sizeLimit ?? "<unset>",
    });
  if (hostPath) return fields({ Type: "HostPath (bare host directory volume)", Path: hostPath.path, HostPathType: hostPath.type });
  if (local) return fields({ Type: "LocalVolume (a persistent volume backed by local storage on a node)", Path: local.path });
  if (configMap)
    return fields({ Type: "ConfigMap (a volume populated by a ConfigMap)", Name: configMap.name, Optional: configMap.optional ?? false });
  if (secret)
    return fields({ Type: "Secret (a volume populated by a Secret)", SecretName: secret.secretName, Optional: secret.optional ?? false });
  if (claim)
    return fields({
      Type: "PersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)",
      ClaimName: claim.claimName,
      ReadOnly: claim.readOnly ?? false,
    });
  if (downwardAPI) {
    const items = downwardAPI.items?.map(
      ({ fieldRef, resourceFieldRef, path }) => `${fieldRef?.fieldPath ?? resourceFieldRef?.resource} -> ${path}`,
    );
    return [field("Type", "DownwardAPI (a volume populated by information about the pod)"), section("Items", items)];
  }
  if (projected)
    return [
      field("Type", "Projected (a volume that contains injected data from multiple sources)"),
      projected.sources?.map(describeProjection),
    ];
  return describeFields(source);
}

function describeProjection({ secret, configMap, downwardAPI, serviceAccountToken }: corev1.VolumeProjection): Lines {
  return [
    secret && fields({ SecretName: secret.name, Optional: secret.optional ?? false }),
    configMap && fields({ ConfigMapName: configMap.name, Optional: configMap.optional ?? false }),
    downwardAPI && field("DownwardAPI", true),
    optional("TokenExpirationSeconds", serviceAccountToken?.expirationSeconds),
  ];
}

export async function describeClaim(claim: corev1.PersistentVolumeClaim, call: Invocation): Promise<Lines> {
  const { metadata, spec, status } = claim;
  const pods = await call.api.list<corev1.Pod>({ type: resources.pods, namespace: metadata?.namespace });
  const users = pods.filter((pod) => pod.spec?.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === nameOf(claim)));
  return [
    identity(claim),
    fields({ StorageClass: spec?.storageClassName, Status: phaseOf(claim, call), Volume: spec?.volumeName }),
    labels(claim),
    annotations(claim),
    field("Finalizers", formatValue(metadata?.finalizers ?? [])),
    fields({
      Capacity: status?.capacity?.["storage"],
      "Access Modes": formatAccessModes(status?.accessModes),
      VolumeMode: spec?.volumeMode,
    }),
    multiline("Used By", users.map(nameOf)),
    describeFields({ conditions: status?.conditions }),
  ];
}

export function describeVolume(volume: corev1.PersistentVolume, call: Invocation): Lines {
  const { storageClassName, claimRef, persistentVolumeReclaimPolicy, accessModes, volumeMode, capacity, nodeAffinity, ...source } =
    volume.spec ?? {};
  const terms = nodeAffinity?.required?.nodeSelectorTerms.map(({ matchExpressions = [] }, index) =>
    multiline(
      `Term ${index}`,
      matchExpressions.map(({ key, operator, values }) => `${key} ${operator.toLowerCase()}${values ? ` [${values.join(", ")}]` : ""}`),
    ),
  );
  return [
    heading(volume),
    fields({
      Finalizers: formatValue(volume.metadata?.finalizers ?? []),
      StorageClass: storageClassName,
      Status: phaseOf(volume, call),
      Claim: claimRef && `${claimRef.namespace}/${claimRef.name}`,
      "Reclaim Policy": persistentVolumeReclaimPolicy,
      "Access Modes": formatAccessModes(accessModes),
      VolumeMode: volumeMode,
      Capacity: capacity?.["storage"],
      "Node Affinity": terms ? "" : "<none>",
    }),
    terms && indent([field("Required Terms", ""), indent(terms)]),
    field("Message", volume.status?.message),
    section("Source", indent(describeVolumeSource(source))),
  ];
}

export function describeStorageClass(storageClass: storagev1.StorageClass): Lines {
  const { name, annotations: notes } = storageClass.metadata ?? {};
  return [
    fields({
      Name: name,
      IsDefaultClass: notes?.["storageclass.kubernetes.io/is-default-class"] === "true" ? "Yes" : "No",
      Annotations: formatLabels(notes),
      Provisioner: storageClass.provisioner,
      Parameters: formatLabels(storageClass.parameters),
      AllowVolumeExpansion:
        storageClass.allowVolumeExpansion === undefined ? "<unset>" : storageClass.allowVolumeExpansion ? "True" : "False",
    }),
    section("MountOptions", storageClass.mountOptions, "<none>"),
    fields({ ReclaimPolicy: storageClass.reclaimPolicy, VolumeBindingMode: storageClass.volumeBindingMode }),
  ];
}

function phaseOf({ metadata, status }: corev1.PersistentVolume | corev1.PersistentVolumeClaim, call: Invocation): string | undefined {
  return metadata?.deletionTimestamp ? `Terminating (lasts ${ageOf(metadata.deletionTimestamp, call.io.clock.wallMs())})` : status?.phase;
}

function formatAccessModes(modes: readonly string[] = []): string {
  return Object.entries(accessModeNames)
    .flatMap(([mode, short]) => (modes.includes(mode) ? [short] : []))
    .join(",");
}
