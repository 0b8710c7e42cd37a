// The nodes of a kind configuration: their roles, images, labels and mounts. Pure.
import { posix } from "node:path";
import { type Bind, type Conversion, consume, sourceOf } from "../lab-file/conversion.js";
import { describeImage, releaseOfImage } from "../lab-file/node-images.js";
import { type Mapping, mappingOf, mappingsOf, meaningOf, textOf } from "../lab-file/yaml-values.js";

export interface ClusterNode {
  /** Its entry in the file, and where that is. */
  readonly fields: Mapping;
  readonly path: string;
  /** In the lab. Undefined: the lab has no such node. */
  readonly name: string | undefined;
  readonly ordinal: number;
  readonly isControlPlane: boolean;
  readonly binds: readonly Bind[];
}

/** What kind's own programs on a node read or write, and Lenj's do not. Each path ends with a slash. */
const unusedPaths: readonly (readonly [RegExp, string])[] = [
  [/^\/opt\/local-path-provisioner\//, "volumes are kept in /var/local-path-provisioner"],
  [/^\/var\/(lib\/(containerd\/|$)|$)/, "images are kept in the lab"],
  [/^\/var\/lib\/etcd\/./, "the store has other files than etcd; mount all of /var/lib/etcd"],
  [
    /^\/(etc\/(containerd|ssl\/certs)|usr(\/local)?\/share\/ca-certificates)\//,
    "images are pulled with the host's mirrors and CA certificates",
  ],
  [/^\/root\/\.docker\//, "the kubelet reads credentials from /var/lib/kubelet/config.json"],
  [/^\/etc\/resolv\.conf\//, "for pods, name the file in resolvConf of a KubeletConfiguration"],
  [
    /^\/etc\/kubernetes\/(pki\/((front-proxy-)?ca|sa|apiserver)\.\w+\/|pki\/$|[\w-]+\.conf\/|$)/,
    "the lab has its own keys and kubeconfigs",
  ],
  [/^\/(etc\/(cni|systemd|sysctl\.d|default\/kubelet)|kind|var\/lib\/kubelet\/config\.yaml)\//, "Lenj's nodes do not read it"],
];

const [signingKey, publicKey] = ["/etc/kubernetes/pki/sa.key", "/etc/kubernetes/pki/sa.pub"];

export const bindOf = (mount: Mapping, targetKey: string): Bind => [
  textOf(mount["hostPath"]).replace(/^(?=[^./])/, "./"),
  textOf(mount[targetKey]),
];

/** The control plane nodes come first. Throws Error for what kind refuses. */
export function readNodes(
  cluster: Mapping,
  nameOf: (ordinal: number, controlPlanes: number, workers: number) => string | undefined,
): ClusterNode[] {
  const listed = mappingsOf(cluster["nodes"]);
  const all: Mapping[] = listed.length === 0 ? [{}] : listed;
  const workers = all.filter(({ role }) => role === "worker");
  const controlPlanes = all.length - workers.length;
  if (controlPlanes === 0) throw new Error("must have at least one control-plane node");
  return [...all.filter((node) => !workers.includes(node)), ...workers].map((fields, index) => {
    const path = `nodes[${all.indexOf(fields)}]`;
    if (!["", "control-plane", "worker"].includes(textOf(fields["role"]))) throw new Error(`${path}.role must be control-plane or worker`);
    consume(true, fields, "role");
    const binds = mappingsOf(fields["extraMounts"]).map((mount) => bindOf(mount, "containerPath"));
    const name = nameOf(index + 1, controlPlanes, workers.length);
    return { fields, path, binds, name, ordinal: index + 1, isControlPlane: index < controlPlanes };
  });
}

/** Undefined: no node names an image. */
export function convertImages(nodes: readonly ClusterNode[], override: string | undefined, lab: Conversion): string | undefined {
  const images = nodes.map(({ fields }) => override || textOf(fields["image"]));
  for (const { fields } of nodes) consume(true, fields, "image");
  if (images.every((image) => image === "")) return undefined;
  const releases = images.map((image) => (image === "" ? lab.host.defaultVersion : releaseOfImage(image)));
  const [unknown, known] = [releases.indexOf(undefined), [...new Set(releases)]];
  if (unknown >= 0) lab.refuse(override ? "--image" : `${nodes[unknown]?.path}.image`, describeImage(images[unknown] ?? ""));
  else if (known.length > 1)
    lab.refuse("nodes[].image", `all nodes must have one version, but they have ${known.join(" and ")}; give each the same image`);
  return releases[0];
}

/** Call before the kubeadm patches, whose `node-labels` and `dataDir` replace these. */
export function convertNodes(nodes: readonly ClusterNode[], lab: Conversion): void {
  lab.setControlPlane(nodes.filter(({ isControlPlane }) => isControlPlane).length, "nodes");
  for (const node of nodes) {
    const labels = mappingOf(node.fields["labels"]);
    for (const [key, value] of Object.entries(labels)) {
      labels[key] ??= "";
      consume(addKubeletFlag([node], "node-labels", `${key}=${value ?? ""}`, lab), labels, key);
    }
    convertMounts(node, node.ordinal === 1 ? convertServiceAccountKeys(node, lab) : [], lab);
  }
  convertStoreDirectory(nodes, "/var/lib/etcd", lab);
}

/** Each member of the store keeps its data on the host if its node has `directory` in a mount. Otherwise the data goes with the cluster. */
export function convertStoreDirectory(nodes: readonly ClusterNode[], directory: string, lab: Conversion): void {
  for (const { ordinal, binds } of nodes.filter(({ isControlPlane }) => isControlPlane)) {
    const source = sourceOf(directory, binds);
    lab.removeFlag(`store-${ordinal}`, "data-dir");
    if (source !== undefined) lab.addHostFlag(`store-${ordinal}`, "data-dir", source);
  }
}

/** Of the nodes that the lab has. kind's ingress recipe labels a control plane node, which a lab may lack; any node can run its controller. */
export function addKubeletFlag(
  nodes: readonly ClusterNode[],
  flag: string,
  value: string,
  lab: Conversion,
  onHost?: (path: string) => string | undefined,
): boolean {
  const names = nodes.flatMap(({ name }) => name ?? []);
  if (names.length === 0) return flag === "node-labels" && value === "ingress-ready=true" && lab.addFlag("node-1/kubelet", flag, value);
  return names.every((name) => lab.addFlag(`${name}/kubelet`, flag, value, onHost));
}

/** kubeadm uses a key pair that it finds on the first node. Returns the paths of the mounts that have this effect. */
function convertServiceAccountKeys({ binds }: ClusterNode, lab: Conversion): string[] {
  const [signing, verifying] = [signingKey, publicKey].map((path) => binds.find(([, target]) => target === path)?.[0]);
  if (signing === undefined || verifying === undefined) return [];
  lab.addHostFlag("apiserver", "service-account-key-file", verifying);
  lab.addHostFlag("apiserver", "service-account-signing-key-file", signing);
  lab.addHostFlag("controller-manager", "service-account-private-key-file", signing);
  return [signingKey, publicKey];
}

function convertMounts({ fields, name, path: nodeEntry }: ClusterNode, honoured: readonly string[], lab: Conversion): void {
  for (const [index, mount] of mappingsOf(fields["extraMounts"]).entries()) {
    const [path, [hostPath, nodePath]] = [`${nodeEntry}.extraMounts[${index}]`, bindOf(mount, "containerPath")];
    if (hostPath === "" || !nodePath.startsWith("/")) throw new Error(`${path} needs a hostPath and an absolute containerPath`);
    const readOnly = meaningOf(mount["readOnly"]) ?? false;
    if (typeof readOnly !== "boolean") throw new Error(`${path}.readOnly must be true or false`);
    const reason = unusedPaths.find(([pattern]) => pattern.test(posix.normalize(`${nodePath}/`)))?.[1];
    if (reason !== undefined && !honoured.includes(nodePath)) lab.refuse(path, `a mount at ${nodePath} would have no effect (${reason})`);
    // Relabeling lets a confined container read the files, and Lenj's nodes are not confined.
    consume(true, mount, "hostPath", "containerPath", "readOnly", "selinuxRelabel");
    consume(["", "None"].includes(textOf(mount["propagation"])), mount, "propagation");
    if (name !== undefined) lab.mounts.push({ hostPath, nodePath, readOnly, node: name });
  }
}
