// The volumes of rancher.io/local-path, as kind configures it: a directory on one node, to which the volume is pinned. Pure.
// Like that provisioner, it ignores a claim's data source, mount options and unknown parameters, and expands nothing.
// Source: rancher/local-path-provisioner provisioner.go.
import { provisionedBy, storageClassOf, volatileVolume } from "@lenj/api/volume-matching";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { volumeNameOf } from "../local-provisioner/plan.js";

export const LOCAL_PATH_PROVISIONER = "rancher.io/local-path";
export const LOCAL_PATH_ROOT = "/var/local-path-provisioner";
const NODE_ANNOTATION = "local.path.provisioner/selected-node";

type Claim = corev1.PersistentVolumeClaim;

/** Where a volume's data is. `name` is a path below LOCAL_PATH_ROOT. */
export interface LocalPlace {
  readonly node: string;
  readonly name: string;
}

type Refusal = { readonly problem: string };

/** `node`: the one that the scheduler selected. */
export function planLocalVolume(
  claim: Claim,
  storageClass: storagev1.StorageClass,
  node: corev1.Node | undefined,
): { readonly volume: corev1.PersistentVolume; readonly place: LocalPlace } | Refusal {
  const { metadata: { namespace, name, uid, annotations } = {}, spec } = claim;
  const { nodePath, nodeAffinityKey, volatile } = storageClass.parameters ?? {};
  if (spec?.volumeMode === "Block") return { problem: `${LOCAL_PATH_PROVISIONER} does not support block volume provisioning` };
  if (spec?.selector !== undefined) return { problem: "claim.Spec.Selector is not supported" };
  if (spec?.accessModes?.some((mode) => mode !== "ReadWriteOnce" && mode !== "ReadWriteOncePod"))
    return { problem: "NodePath only supports ReadWriteOnce and ReadWriteOncePod (1.22+) access modes" };
  if (node === undefined) return { problem: "configuration error, no node was specified" };
  const nodeName = node.metadata?.name ?? "";
  if (nodePath && nodePath !== LOCAL_PATH_ROOT) return { problem: `config doesn't contain path ${nodePath} on node ${nodeName}` };
  const directory = directoryNameOf(claim, storageClass);
  if (typeof directory !== "string") return directory;
  const path = `${LOCAL_PATH_ROOT}/${directory}`;
  const type = annotations?.["volumeType"] ?? storageClass.metadata?.annotations?.["defaultVolumeType"] ?? "hostPath";
  if (!["hostpath", "local"].includes(type.toLowerCase()))
    return { problem: `failed to create persistent volume source: "${type}" is not a recognised volume type` };
  const key = nodeAffinityKey || "kubernetes.io/hostname";
  const onNode = { key, operator: "In" as const, values: [node.metadata?.labels?.[key] ?? nodeName] };
  const volume: corev1.PersistentVolume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: volumeNameOf(claim),
      annotations: {
        [NODE_ANNOTATION]: nodeName,
        [provisionedBy]: LOCAL_PATH_PROVISIONER,
        ...(volatile === "true" && { [volatileVolume]: "true" }),
      },
    },
    spec: {
      capacity: { storage: spec?.resources?.requests?.["storage"] ?? "0" },
      accessModes: spec?.accessModes,
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? "Delete",
      storageClassName: storageClassOf(claim),
      volumeMode: "Filesystem",
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      ...(type.toLowerCase() === "local" ? { local: { path } } : { hostPath: { path, type: "DirectoryOrCreate" } }),
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  };
  return { volume, place: { node: nodeName, name: directory } };
}

/** Of Go's templates, a `pathPattern` may use only these fields. */
function directoryNameOf(claim: Claim, { parameters = {}, metadata }: storagev1.StorageClass): string | Refusal {
  const { namespace = "", name = "", uid = "" } = claim.metadata ?? {};
  const { pathPattern, allowUnsafePathPattern = metadata?.annotations?.["allowUnsafePathPattern"] ?? "" } = parameters;
  if (pathPattern === undefined) return `${volumeNameOf(claim)}_${namespace}_${name}`;
  const fields = new Map(Object.entries({ PVName: volumeNameOf(claim), "PVC.Namespace": namespace, "PVC.Name": name, "PVC.UID": uid }));
  const path = pathPattern.replace(/\{\{\s*\.([\w.]+)\s*\}\}/g, (action, field: string) => fields.get(field) ?? action);
  const refuse = (reason: string): Refusal => ({ problem: `failed to create path from pattern ${pathPattern}: ${reason}` });
  if (path.includes("{{")) return refuse(`Lenj supports only the fields .${[...fields.keys()].join(", .")}`);
  if (!/^(1|t|true)$/i.test(allowUnsafePathPattern) && !path.startsWith(`${namespace}/${name}/`))
    return refuse(`pathPattern must start with {{ .PVC.Namespace }}/{{ .PVC.Name }}/: ${path}`);
  return cleanName(path) ?? { problem: `folder path contains invalid references: ${path}` };
}

/** Undefined unless the path leads to a place below its base. */
function cleanName(path: string): string | undefined {
  const parts = path.split("/").filter((part) => part !== "" && part !== ".");
  return parts.length === 0 || parts.includes("..") ? undefined : parts.join("/");
}

/** Undefined: the volume is not in kind's directory, so another installation of the provisioner made it. */
export function placeOf({ metadata, spec }: corev1.PersistentVolume): LocalPlace | undefined {
  const path = spec?.hostPath?.path ?? spec?.local?.path ?? "";
  const name = path.startsWith(`${LOCAL_PATH_ROOT}/`) ? cleanName(path.slice(LOCAL_PATH_ROOT.length)) : undefined;
  const pinned = spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0];
  const node = metadata?.annotations?.[NODE_ANNOTATION] ?? pinned;
  return name === undefined || node === undefined ? undefined : { node, name };
}
