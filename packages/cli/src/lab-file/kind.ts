// Converts a kind configuration (kind.x-k8s.io/v1alpha4), including its kubeadm patches. Pure.
import { parseYAML } from "@lenj/apimachinery/yaml";
import { actingFields } from "@lenj/kubelet/config-fields";
import { type Bind, type Conversion, consume, sourceOf } from "./conversion.js";
import { isMapping, isScalar, type Mapping, mappingOf, mappingsOf, textOf } from "./yaml-values.js";

/** The part of the cluster that a patch applies to. */
interface PatchScope {
  /** The kubelets that each kind of kubeadm configuration concerns. */
  readonly kubelets: Readonly<Record<string, readonly string[]>>;
  readonly mounts: readonly Bind[];
}

export function convertKind(cluster: Mapping, lab: Conversion): void {
  const nodes = mappingsOf(cluster["nodes"]);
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
    return { mounts, kubelets: { InitConfiguration: first, JoinConfiguration: joining, KubeletConfiguration: ["kubelet"] } };
  };
  convertPatches(cluster, scopeOf(real), lab);
  for (const node of nodes) {
    convertPatches(node, scopeOf([node]), lab);
    convertNode(node, real.includes(node) ? `node-${real.indexOf(node) + 1}/kubelet` : undefined, lab);
  }
}

const bindOf = (mount: Mapping, targetKey: string): Bind => [
  textOf(mount["hostPath"]).replace(/^(?=[^./])/, "./"),
  textOf(mount[targetKey]),
];

function convertNetworking(networking: Mapping, lab: Conversion): void {
  const { apiServerPort, ipFamily } = networking;
  consume(Number(apiServerPort) > 0 && lab.set("port", apiServerPort), networking, "apiServerPort");
  consume(ipFamily === "dual" && lab.set("ip-families", "ipv4,ipv6"), networking, "ipFamily");
  const sameAsLenj = {
    ipFamily: "ipv4",
    apiServerAddress: "127.0.0.1",
    podSubnet: "10.244.0.0/16",
    serviceSubnet: "10.96.0.0/16",
    kubeProxyMode: "nftables",
    disableDefaultCNI: false,
  };
  for (const [key, value] of Object.entries(sameAsLenj)) consume(networking[key] === value, networking, key);
}

function convertNode(node: Mapping, kubelet: string | undefined, lab: Conversion): void {
  consume(node["role"] === "worker" || node["role"] === "control-plane", node, "role");
  const labels = mappingOf(node["labels"]);
  for (const [key, value] of Object.entries(labels))
    consume(kubelet !== undefined && lab.addFlag(kubelet, "node-labels", `${key}=${textOf(value)}`), labels, key);
  for (const mount of mappingsOf(node["extraMounts"]))
    consume(lab.addMount(bindOf(mount, "containerPath"), mount["readOnly"] === true), mount, "hostPath", "containerPath", "readOnly");
  for (const port of mappingsOf(node["extraPortMappings"])) {
    const isTCP = /^(tcp)?$/i.test(textOf(port["protocol"]));
    consume(isTCP && lab.addPort(Number(port["hostPort"]), Number(port["containerPort"])), port, "hostPort", "containerPort", "protocol");
    consume(port["listenAddress"] === "127.0.0.1", port, "listenAddress");
  }
}

function convertPatches(owner: Mapping, { kubelets, mounts }: PatchScope, lab: Conversion): void {
  const texts = owner["kubeadmConfigPatches"];
  if (!Array.isArray(texts)) return;
  owner["kubeadmConfigPatches"] = texts.map(parsePatch);
  for (const patch of mappingsOf(owner["kubeadmConfigPatches"])) {
    const kind = textOf(patch["kind"]);
    consume(true, patch, "kind", "apiVersion", "metadata");
    if (kind === "KubeletConfiguration") convertKubeletFields(patch, lab);
    const targets = Object.hasOwn(kubelets, kind) ? (kubelets[kind] ?? []) : [];
    convertArgs(
      mappingOf(patch["nodeRegistration"])["kubeletExtraArgs"],
      (flag, value) => targets.length > 0 && targets.every((name) => lab.addFlag(name, flag, value, (path) => sourceOf(path, mounts))),
    );
    const { apiServer, scheduler, controllerManager, etcd } = patch;
    const sections = { apiserver: apiServer, scheduler, "controller-manager": controllerManager, store: mappingOf(etcd)["local"] };
    for (const [component, section] of Object.entries(sections)) {
      const { extraArgs, extraVolumes } = mappingOf(section);
      const volumes = mappingsOf(extraVolumes).map((volume) => bindOf(volume, "mountPath"));
      convertArgs(extraArgs, (flag, value) =>
        lab.addFlag(component, flag, value, (path) => sourceOf(sourceOf(path, volumes) ?? path, mounts)),
      );
      consume(true, mappingOf(section), "extraVolumes");
    }
  }
}

function parsePatch(text: unknown, index: number): unknown {
  try {
    return typeof text === "string" ? parseYAML(text).value : text;
  } catch (error) {
    throw new Error(`kubeadmConfigPatches[${index}]: ${(error as Error).message}`, { cause: error });
  }
}

/** kubeadm v1beta3 has a mapping, and v1beta4 a list of names and values. */
function convertArgs(args: unknown, add: (flag: string, value: string) => boolean): void {
  for (const [flag, value] of Object.entries(mappingOf(args))) consume(add(flag, textOf(value)), mappingOf(args), flag);
  for (const arg of mappingsOf(args)) consume(add(textOf(arg["name"]), textOf(arg["value"])), arg, "name", "value");
}

/** The kubelet's flag for a top-level field of KubeletConfiguration. */
export const kubeletFlagOf = (field: string): string | undefined =>
  Object.hasOwn(actingFields, field) ? actingFields[field]?.option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) : undefined;

function convertKubeletFields(patch: Mapping, lab: Conversion): void {
  for (const [field, value] of Object.entries(patch)) {
    const flag = kubeletFlagOf(field);
    const sign = actingFields[field]?.type === "thresholds" ? "<" : "=";
    const items: unknown[] = isMapping(value) ? Object.entries(value).map(([key, one]) => `${key}${sign}${textOf(one)}`) : [value].flat();
    consume(flag !== undefined && items.every(isScalar) && lab.addFlag("kubelet", flag, items.join()), patch, field);
  }
}
