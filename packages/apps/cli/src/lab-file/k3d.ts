// Converts a k3d configuration (k3d.io/v1alpha3 to v1alpha5). Pure.
import { nodesMax, ordinals } from "@lenj/lab";
import { type Bind, type Conversion, consume, sourceOf } from "./conversion.js";
import { type MountOptions, parseMountOptions } from "./mount-options.js";
import { type Mapping, mappingOf, mappingsOf, numberOf, textOf } from "./yaml-values.js";

/** Servers run pods too, so they are the lab's first nodes. */
interface Node {
  readonly name: string;
  readonly role: "server" | "agent";
  readonly index: number;
}

export function convertK3d(cluster: Mapping, lab: Conversion): void {
  const [servers, agents] = [countOf(cluster, "servers", 1), countOf(cluster, "agents", 0)];
  const nodes = ordinals(servers + agents).map(
    (n): Node => ({ name: `node-${n}`, role: n > servers ? "agent" : "server", index: n - 1 - (n > servers ? servers : 0) }),
  );
  consume(lab.set("nodes", nodes.length), cluster, "servers", "agents");
  lab.setControlPlane(servers);
  const listeners = { port: mappingOf(cluster["kubeAPI"]), "registry-port": mappingOf(mappingOf(cluster["registries"])["create"]) };
  for (const [option, listener] of Object.entries(listeners)) {
    consume(numberOf(listener["hostPort"]) > 0 && lab.set(option, numberOf(listener["hostPort"])), listener, "hostPort");
    for (const key of ["host", "hostIP"]) consume(listener[key] === "127.0.0.1", listener, key);
  }
  for (const [index, entry] of mappingsOf(cluster["ports"]).entries()) {
    const [, anyAddress, hostPort, nodePort] = /^(?:127\.0\.0\.1:|(0\.0\.0\.0:))?(\d+):(\d+)(?:\/tcp)?$/.exec(textOf(entry["port"])) ?? [];
    consume(lab.addPort(Number(hostPort), Number(nodePort)), entry, "port", "nodeFilters");
    if (anyAddress !== undefined && !("port" in entry))
      lab.partlyIgnored.push(`ports[${index}].port: address 0.0.0.0 (a lab listens on 127.0.0.1)`);
  }
  const mounts = mappingsOf(cluster["volumes"]).map((entry, index): Bind => {
    const [source = "", target = source, ...rest] = textOf(entry["volume"]).split(":");
    const path = `volumes[${index}].volume`;
    const { isReadOnly, unsupported } = optionsOf(rest.join(":"), path);
    // Only k3s gives these directories a meaning.
    const isMounted = !target.includes("/rancher/") && selectedBy(entry, nodes).length > 0 && lab.addMount([source, target], isReadOnly);
    consume(isMounted, entry, "volume", "nodeFilters");
    if (isMounted) lab.partlyIgnored.push(...unsupported.map((option) => `${path}: ${option}`));
    return [source, target];
  });
  convertK3sOptions(mappingOf(mappingOf(cluster["options"])["k3s"]), nodes, (component, flag, value) =>
    lab.addFlag(component, flag, value, (path) => sourceOf(path, mounts)),
  );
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
