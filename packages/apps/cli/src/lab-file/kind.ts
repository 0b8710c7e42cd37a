// Converts a kind configuration (kind.x-k8s.io/v1alpha4), including its kubeadm patches. Pure.

import { parseUserFile } from "@lenj/apimachinery/yaml";
import { isRecord } from "@lenj/base";
import { actingFields } from "@lenj/kubelet/config-fields";
import { type Bind, type Conversion, consume, sourceOf } from "./conversion.js";
import { isScalar, type Mapping, mappingOf, mappingsOf, meaningOf, numberOf, textOf } from "./yaml-values.js";

/** The part of the cluster that a patch applies to. */
interface PatchScope {
  /** The kubelets that each kind of kubeadm configuration concerns. */
  readonly kubelets: Readonly<Record<string, readonly string[]>>;
  readonly mounts: readonly Bind[];
  /** Only the first control plane node's ClusterConfiguration and KubeletConfiguration have an effect, and they apply to all nodes. */
  readonly isClusterWide: boolean;
}

export function convertKind(cluster: Mapping, lab: Conversion): void {
  const nodes = mappingsOf(cluster["nodes"]);
  for (const [index, node] of nodes.entries()) checkNode(node, `nodes[${index}]`);
  const workers = nodes.filter(({ role }) => role === "worker");
  // A control plane node runs the user's pods only in a cluster without workers.
  const real = workers.length > 0 ? workers : nodes.length > 0 ? nodes : [{}];
  lab.set("nodes", real.length);
  lab.setControlPlane(nodes.length - workers.length);
  convertNetworking(mappingOf(cluster["networking"]), lab);

  const mounts = nodes.flatMap(({ extraMounts }) => mappingsOf(extraMounts).map((mount) => bindOf(mount, "containerPath")));
  const scopeOf = (some: readonly Mapping[]): PatchScope => {
    const names = real.flatMap((node, index) => (some.includes(node) ? [`node-${index + 1}/kubelet`] : []));
    const first = workers.length > 0 ? [] : names.filter((name) => name === "node-1/kubelet");
    const joining = names.filter((name) => !first.some((one) => one === name));
    const isClusterWide = some === real || some[0] === nodes.find((node) => !workers.includes(node));
    return { mounts, isClusterWide, kubelets: { InitConfiguration: first, JoinConfiguration: joining } };
  };
  convertPatches(cluster, scopeOf(real), lab);
  for (const node of nodes) {
    convertPatches(node, scopeOf([node]), lab);
    convertNode(node, real.includes(node) ? `node-${real.indexOf(node) + 1}/kubelet` : undefined, lab);
  }
}

/** kind refuses these too. Ignoring them would change the cluster's size, or make a mount writable. */
function checkNode({ role, extraMounts }: Mapping, path: string): void {
  if (!["", "control-plane", "worker"].includes(String(role ?? ""))) throw new Error(`${path}.role must be control-plane or worker`);
  for (const [index, mount] of mappingsOf(extraMounts).entries()) {
    const misspelled = Object.keys(mount).find((key) => key !== "readOnly" && /^read[-_]?only$/i.test(key));
    if (misspelled !== undefined) throw new Error(`${path}.extraMounts[${index}].${misspelled} must be spelled readOnly`);
    if (typeof (meaningOf(mount["readOnly"]) ?? false) !== "boolean")
      throw new Error(`${path}.extraMounts[${index}].readOnly must be true or false`);
  }
}

const bindOf = (mount: Mapping, targetKey: string): Bind => [
  textOf(mount["hostPath"]).replace(/^(?=[^./])/, "./"),
  textOf(mount[targetKey]),
];

function convertNetworking(networking: Mapping, lab: Conversion): void {
  // 0 and -1 ask for any free port.
  const port = numberOf(networking["apiServerPort"]);
  consume(port === 0 || port === -1 || (port > 0 && lab.set("port", port)), networking, "apiServerPort");
  consume(networking["ipFamily"] === "dual" && lab.set("ip-families", "ipv4,ipv6"), networking, "ipFamily");
  const sameAsLenj = {
    ipFamily: "ipv4",
    apiServerAddress: "127.0.0.1",
    podSubnet: "10.244.0.0/16",
    serviceSubnet: "10.96.0.0/16",
    kubeProxyMode: "nftables",
    disableDefaultCNI: false,
  };
  for (const [key, value] of Object.entries(sameAsLenj)) consume((meaningOf(networking[key]) ?? value) === value, networking, key);
}

function convertNode(node: Mapping, kubelet: string | undefined, lab: Conversion): void {
  consume(true, node, "role");
  const labels = mappingOf(node["labels"]);
  for (const key of Object.keys(labels)) {
    labels[key] ??= "";
    consume(kubelet !== undefined && isScalar(labels[key]) && lab.addFlag(kubelet, "node-labels", `${key}=${labels[key]}`), labels, key);
  }
  for (const mount of mappingsOf(node["extraMounts"])) {
    const isMounted = lab.addMount(bindOf(mount, "containerPath"), meaningOf(mount["readOnly"]) === true);
    consume(isMounted, mount, "hostPath", "containerPath", "readOnly");
    consume(meaningOf(mount["selinuxRelabel"]) === false, mount, "selinuxRelabel");
    consume(["", "None"].includes(textOf(mount["propagation"])), mount, "propagation");
  }
  for (const port of mappingsOf(node["extraPortMappings"])) {
    const isTCP = /^(tcp)?$/i.test(textOf(port["protocol"]));
    consume(
      isTCP && lab.addPort(numberOf(port["hostPort"]), numberOf(port["containerPort"])),
      port,
      "hostPort",
      "containerPort",
      "protocol",
    );
    consume(port["listenAddress"] === "127.0.0.1", port, "listenAddress");
  }
}

function convertPatches(owner: Mapping, { kubelets, mounts, isClusterWide }: PatchScope, lab: Conversion): void {
  const texts = owner["kubeadmConfigPatches"];
  if (!Array.isArray(texts)) return;
  const patches = texts.map(parsePatch);
  owner["kubeadmConfigPatches"] = patches;
  for (const patch of mappingsOf(patches.flat())) {
    const kind = textOf(patch["kind"]);
    consume(true, patch, "kind", "apiVersion", "metadata");
    if (kind === "KubeletConfiguration" && isClusterWide) convertKubeletFields(patch, lab);
    const targets = Object.hasOwn(kubelets, kind) ? (kubelets[kind] ?? []) : [];
    convertArgs(mappingOf(patch["nodeRegistration"])["kubeletExtraArgs"], targets, (path) => sourceOf(path, mounts), lab);
    if (kind !== "ClusterConfiguration" || !isClusterWide) continue;
    const { apiServer, scheduler, controllerManager, etcd } = patch;
    const sections = { apiserver: apiServer, scheduler, "controller-manager": controllerManager, store: mappingOf(etcd)["local"] };
    for (const [component, section] of Object.entries(sections)) {
      const { extraArgs, extraVolumes } = mappingOf(section);
      const volumes = mappingsOf(extraVolumes).map((volume) => bindOf(volume, "mountPath"));
      convertArgs(extraArgs, [component], (path) => sourceOf(sourceOf(path, volumes) ?? path, mounts), lab);
      consume(true, mappingOf(section), "extraVolumes");
    }
  }
}

/** One text may hold several patches. */
function parsePatch(text: unknown, index: number): unknown {
  try {
    if (typeof text !== "string") return text;
    const values = parseUserFile(text, { asTyped: true }).map(({ value }) => value);
    return values.length === 1 ? values[0] : values;
  } catch (error) {
    throw new Error(`kubeadmConfigPatches[${index}]: ${(error as Error).message}`, { cause: error });
  }
}

/** kubeadm v1beta3 has a mapping, and v1beta4 a list of names and values. */
function convertArgs(args: unknown, components: readonly string[], onHost: (path: string) => string | undefined, lab: Conversion): void {
  const add = (flag: string, value: string): boolean =>
    components.length > 0 && components.every((component) => lab.addFlag(component, flag, value, onHost));
  for (const [flag, value] of Object.entries(mappingOf(args))) {
    // As in any merge patch, a value replaces that of an earlier patch, and null removes it.
    for (const component of components) lab.removeFlag(component, flag);
    consume(isScalar(value) && add(flag, value), mappingOf(args), flag);
  }
  for (const arg of mappingsOf(args)) consume(add(textOf(arg["name"]), textOf(arg["value"])), arg, "name", "value");
}

/** The kubelet's flag for a top-level field of KubeletConfiguration. */
export const kubeletFlagOf = (field: string): string | undefined =>
  Object.hasOwn(actingFields, field) ? actingFields[field]?.option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) : undefined;

function convertKubeletFields(patch: Mapping, lab: Conversion): void {
  for (const [field, value] of Object.entries(patch)) {
    const flag = kubeletFlagOf(field);
    const sign = actingFields[field]?.type === "thresholds" ? "<" : "=";
    const items: unknown[] = isRecord(value) ? Object.entries(value).map(([key, one]) => `${key}${sign}${textOf(one)}`) : [value].flat();
    consume(flag !== undefined && items.every(isScalar) && lab.addFlag("kubelet", flag, items.join()), patch, field);
  }
}
