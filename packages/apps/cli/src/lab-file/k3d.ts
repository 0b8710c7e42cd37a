// Converts a k3d configuration (k3d.io/v1alpha3 to v1alpha5). Pure.
import { nodesMax, ordinals } from "@lenj/lab";
import { type Bind, type Conversion, consume, consumeMatching, settingsPattern, sourceOf } from "./conversion.js";
import { type MountOptions, parseMountOptions } from "./mount-options.js";
import { describeImage, releaseOfImage } from "./node-images.js";
import { type Mapping, mappingOf, mappingsOf, numberOf, textOf } from "./yaml-values.js";

/** Servers run pods too, so they are the lab's first nodes. */
interface Node {
  readonly name: string;
  readonly role: "server" | "agent";
  readonly index: number;
}

/** What concerns only k3d's own run or the names of its containers, and values that a lab has anyway. */
const harmless = settingsPattern(
  "((metadata.)?name|token|options.(k3d.(wait|timeout|disableRollback|disableImageVolume)|kubeconfig.\\w+))=.*",
  "options.k3d.disableLoadbalancer=false",
  "options.runtime.hostPidMode=false",
  "(kubeAPI|registries.create).host(IP)?=(127.0.0.1|localhost)",
  "(kubeAPI|registries.create).hostPort=random",
);

/** `portMin` is the lowest port on which the user may listen. */
export function convertK3d(cluster: Mapping, lab: Conversion, portMin: number): void {
  const [servers, agents] = [countOf(cluster, "servers", 1), countOf(cluster, "agents", 0)];
  const nodes = ordinals(servers + agents).map(
    (n): Node => ({ name: `node-${n}`, role: n > servers ? "agent" : "server", index: n - 1 - (n > servers ? servers : 0) }),
  );
  const image = textOf(cluster["image"]);
  const version = releaseOfImage(image);
  if (version !== undefined) lab.set("kubernetes-version", version);
  else if (image !== "") lab.refuse("image", describeImage(image));
  consume(lab.set("nodes", nodes.length), cluster, "servers", "agents", "image");
  lab.setControlPlane(servers, "servers");
  const listeners = { port: mappingOf(cluster["kubeAPI"]), "registry-port": mappingOf(mappingOf(cluster["registries"])["create"]) };
  for (const [option, listener] of Object.entries(listeners))
    consume(numberOf(listener["hostPort"]) > 0 && lab.set(option, numberOf(listener["hostPort"])), listener, "hostPort");
  const mounts = mappingsOf(cluster["volumes"]).map((entry, index) => convertVolume(entry, `volumes[${index}].volume`, nodes, lab));
  convertK3sOptions(mappingOf(mappingOf(cluster["options"])["k3s"]), nodes, (component, flag, value) =>
    lab.addFlag(component, flag, value, (path) => sourceOf(path, mounts)),
  );
  for (const [index, entry] of mappingsOf(cluster["ports"]).entries()) {
    const [, hostPort, nodePort] = /^(?:127\.0\.0\.1:)?(\d+):(\d+)(?:\/tcp)?$/.exec(textOf(entry["port"])) ?? [];
    if (hostPort === undefined) lab.refuse(`ports[${index}].port`, "a lab publishes single TCP ports, on 127.0.0.1");
    else lab.addPort(`ports[${index}].port`, Number(hostPort), Number(nodePort), portMin);
    consume(true, entry, "port", "nodeFilters");
  }
  consumeMatching(cluster, harmless);
}

function convertVolume(entry: Mapping, path: string, nodes: readonly Node[], lab: Conversion): Bind {
  const [hostPath = "", nodePath = hostPath, ...rest] = textOf(entry["volume"]).split(":");
  const { isReadOnly, unsupported } = optionsOf(rest.join(":"), path);
  const selected = selectedBy(entry, nodes);
  if (!/^[./]/.test(hostPath) || !nodePath.startsWith("/"))
    lab.refuse(path, "it must have a path of the host and an absolute path of the node");
  else if (/\/rancher(\/|$)/.test(nodePath)) lab.refuse(path, `only k3s reads ${nodePath}`);
  else if (selected.length === 0) lab.refuse(path, "its nodeFilters select no server or agent");
  for (const option of unsupported) lab.refuse(path, option);
  lab.mounts.push(...selected.map(({ name }) => ({ hostPath, nodePath, readOnly: isReadOnly, node: name })));
  consume(true, entry, "volume", "nodeFilters");
  return [hostPath, nodePath];
}

function optionsOf(text: string, path: string): MountOptions {
  try {
    return parseMountOptions(text);
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`, { cause: error });
  }
}

function selectedBy({ nodeFilters }: Mapping, nodes: readonly Node[]): Node[] {
  const filters = [nodeFilters ?? []].flat().map(textOf);
  return nodes.filter((node) => filters.length === 0 || filters.some((filter) => matches(filter, node)));
}

function countOf(cluster: Mapping, key: string, byDefault: number): number {
  const text = String(cluster[key] ?? byDefault);
  if (!/^\d+$/.test(text) || Number(text) > nodesMax) throw new Error(`${key} must be a whole number of at most ${nodesMax}`);
  return Number(text);
}

function convertK3sOptions(k3s: Mapping, nodes: readonly Node[], add: (component: string, flag: string, value: string) => boolean): void {
  const addOnNodes = (entry: Mapping, component: string, flag: string, value: string): boolean => {
    const selected = selectedBy(entry, nodes);
    return selected.length > 0 && selected.every(({ name }) => add(`${name}/${component}`, flag, value));
  };
  for (const entry of mappingsOf(k3s["nodeLabels"]))
    consume(addOnNodes(entry, "kubelet", "node-labels", textOf(entry["label"])), entry, "label", "nodeFilters");
  for (const entry of mappingsOf(k3s["extraArgs"])) {
    const arg = textOf(entry["arg"])
      .replace(/^--node-label=/, "--kubelet-arg=node-labels=")
      .replace(/^--node-taint=/, "--kubelet-arg=register-with-taints=");
    const [, name, flag = "", value = "true"] =
      /^--(?:kube-)?(apiserver|scheduler|controller-manager|etcd|kubelet|proxy)-arg=(?:--)?([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (name === undefined) continue;
    const isOnNodes = name === "kubelet" || name === "proxy";
    consume(
      isOnNodes ? addOnNodes(entry, name, flag, value) : add(name.replace("etcd", "store"), flag, value),
      entry,
      "arg",
      "nodeFilters",
    );
  }
}

/** "all", "agent:*", "server:0", "agent:0,2" or "agents:1-3". */
function matches(filter: string, { role, index }: Node): boolean {
  const [group = "", subset = "*"] = filter.split(":");
  const includes = (part: string): boolean => {
    const [first, last = first] = part.split("-");
    return part === "*" || (index >= Number(first) && (last === "" || index <= Number(last)));
  };
  return group === "all" || (group.replace(/s$/, "") === role && subset.split(",").filter(Boolean).some(includes));
}
