// Converts a kind configuration (kind.x-k8s.io/v1alpha4) to the options of an ordinary lab. Pure.

import { type Conversion, consume } from "./conversion.js";
import { bindOf, convertPatches, type PatchScope } from "./kubeadm-patches.js";
import { isScalar, type Mapping, mappingOf, mappingsOf, meaningOf, numberOf, textOf } from "./yaml-values.js";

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
export function checkNode({ role, extraMounts }: Mapping, path: string): void {
  if (!["", "control-plane", "worker"].includes(String(role ?? ""))) throw new Error(`${path}.role must be control-plane or worker`);
  for (const [index, mount] of mappingsOf(extraMounts).entries()) {
    const misspelled = Object.keys(mount).find((key) => key !== "readOnly" && /^read[-_]?only$/i.test(key));
    if (misspelled !== undefined) throw new Error(`${path}.extraMounts[${index}].${misspelled} must be spelled readOnly`);
    if (typeof (meaningOf(mount["readOnly"]) ?? false) !== "boolean")
      throw new Error(`${path}.extraMounts[${index}].readOnly must be true or false`);
  }
}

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
