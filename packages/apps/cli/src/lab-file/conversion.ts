// Builds Lenj's options from another tool's configuration. Pure.
//
// V1. A converter deletes from the document what it honours, and what is harmless. Whatever remains is refused, so nothing is ignored.
import { attempt, coded, isRecord } from "@lenj/base";
import { type NodeMount, parseSubnets } from "@lenj/lab";
import { isPathFlag } from "./components.js";
import { type Mapping, meaningOf, textOf } from "./yaml-values.js";

export interface ConversionHost {
  /** The version of a cluster whose file names no image. */
  readonly defaultVersion: string;
  honoursFlag(component: string, flag: string, value: string): boolean;
}

/** A path, and where it is mounted. */
export type Bind = readonly [source: string, target: string];

/** The source of a path that is in one of the mounts. */
export function sourceOf(path: string, binds: readonly Bind[]): string | undefined {
  const trimmed = binds.map(([source, target]): Bind => [source, target.replace(/\/+$/, "")]);
  const [found] = trimmed.filter(([, target]) => `${path}/`.startsWith(`${target}/`)).sort((a, b) => b[1].length - a[1].length);
  return found && `${found[0]}${path.slice(found[1].length)}`;
}

/** V1: deletes the keys if they were converted. */
export function consume(isConverted: boolean, from: Mapping, ...keys: string[]): void {
  if (isConverted) for (const key of keys) delete from[key];
}

/** A pattern for each text PATH=VALUE, in which a dot stands for itself. A path has no list indexes. */
export const settingsPattern = (...patterns: string[]): RegExp =>
  new RegExp(`^(${patterns.join("|").replace(/\.(?![*+])/g, "\\.")})$`, "s");

/** V1: deletes the values that match a {@link settingsPattern}. */
export function consumeMatching(from: unknown, pattern: RegExp, path = ""): void {
  if (typeof from !== "object" || from === null) return;
  for (const [key, value] of Object.entries(from)) {
    const own = Array.isArray(from) ? path : path === "" ? key : `${path}.${key}`;
    if (typeof value === "object") consumeMatching(value, pattern, own);
    else consume(pattern.test(`${own}=${meaningOf(value) ?? ""}`), from as Mapping, key);
  }
}

/** The paths of all values that are left in a document. Values may be secret, so only the names of flags are added. */
function remainingPaths(value: unknown, path = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => remainingPaths(item, `${path}[${index}]`));
  if (!isRecord(value)) return value === null || value === undefined ? [] : [path];
  const flag = /Args\[\d+\]$/.test(path) ? textOf(value["name"] ?? value["arg"]).replace(/(?<!-arg)=.*/s, "") : "";
  if (flag !== "") return [`${path} (${flag})`];
  return Object.entries(value).flatMap(([key, item]) => remainingPaths(item, path === "" ? key : `${path}.${key}`));
}

export const describeRefused = (refused: readonly string[], alternative: string): string =>
  coded(
    "cluster-setting-unsupported",
    `Lenj does not support these settings:\n  ${refused.join("\n  ")}\nChange or remove them, or ${alternative}.`,
  );

export const describeLowPort = (port: number): string =>
  `without root, port ${port} needs \`sudo sysctl -w net.ipv4.ip_unprivileged_port_start=${port}\``;

/** They would cut a component off from the rest of the lab. */
const wiringFlags = /^(bind-address|advertise-address|secure-port|listen-.*|etcd-servers|data-dir|node-ip)$/;

/** A lab has one option for each, which all of its components follow. */
const subnetFlags = new Map<string, SubnetOption>([
  ["cluster-cidr", "pod-subnet"],
  ["service-cluster-ip-range", "service-subnet"],
]);
type SubnetOption = "pod-subnet" | "service-subnet";

/** Flags for diagnostics and the rate of events, and values that a lab has anyway. */
const harmlessFlags = settingsPattern(
  "(profiling|contention-profiling|logging-format|vmodule|event-(qps|burst))=.*",
  "(enable-hostpath-provisioner|enable-aggregator-routing)=true",
  "bind-address=(0.0.0.0|127.0.0.1)",
  "pod-manifest-path=/etc/kubernetes/manifests/?",
  "(root-ca|client-ca|cluster-signing-cert)-file=/etc/kubernetes/pki/ca.crt",
  "cluster-signing-key-file=/etc/kubernetes/pki/ca.key",
  "service-account-key-file=/etc/kubernetes/pki/sa.pub",
  "service-account-(signing|private)-key-file=/etc/kubernetes/pki/sa.key",
);

/** Each method that returns a boolean says whether Lenj honours the setting. */
export class Conversion {
  readonly #publish: string[] = [];
  readonly #components: Record<string, { args: Record<string, string[]> }> = {};
  readonly #refused: string[] = [];
  /** The keys of a lab's file. */
  readonly options: Mapping = { publish: this.#publish, components: this.#components };
  readonly mounts: NodeMount[] = [];

  constructor(readonly host: ConversionHost) {}

  /** V1: for a setting that needs more than its path to be understood. The caller deletes it. */
  refuse(path: string, reason: string): void {
    this.#refused.push(`${path}: ${reason}`);
  }

  /** V1: call last. */
  refusedIn(document: Mapping): string[] {
    return [...remainingPaths(document), ...this.#refused];
  }

  set(option: string, value: unknown): boolean {
    this.options[option] ??= value;
    return this.options[option] === value;
  }

  /** An empty text is the default. A file that names two different ranges is not honoured. */
  setSubnet(option: SubnetOption, text: string): boolean {
    const ranges = attempt(() => parseSubnets(text));
    return text === "" || (ranges !== undefined && this.set(option, ranges));
  }

  setControlPlane(count: number, path: string): void {
    this.set("apiservers", count);
    this.set("store-replicas", count);
    if (![1, 3, 5].includes(count)) this.refuse(path, `the control plane must have 1, 3 or 5 nodes, but has ${count}`);
  }

  /** For an ordinary lab. `portMin` is the lowest port on which the user may listen. */
  addPort(path: string, hostPort: number, nodePort: number, portMin: number): void {
    const range = this.#components["apiserver"]?.args["service-node-port-range"]?.at(-1) ?? "";
    const [, first = 30_000, last = 32_767] = /^(\d+)-(\d+)$/.exec(range)?.map(Number) ?? [];
    if (!(hostPort > 0)) this.refuse(path, "a lab needs a fixed host port");
    else if (hostPort < portMin) this.refuse(path, describeLowPort(hostPort));
    else if (nodePort === 80 || nodePort === 443) {
      if (!this.set(nodePort === 80 ? "ingress-port" : "ingress-tls-port", hostPort))
        this.refuse(path, `only one host port can lead to port ${nodePort}`);
    } else if (!(nodePort >= first && nodePort <= last)) this.refuse(path, "a lab publishes only the ports 80 and 443, and NodePorts");
    else if (!this.#publish.includes(`${hostPort}:${nodePort}`)) this.#publish.push(`${hostPort}:${nodePort}`);
  }

  /** The mounts of an ordinary lab. One that each of its nodes has also goes to nodes that are added later. */
  sharedMounts(): NodeMount[] {
    const groups = new Map<string, NodeMount[]>();
    for (const mount of this.mounts) {
      const key = JSON.stringify([mount.hostPath, mount.nodePath, mount.readOnly]);
      groups.set(key, [...(groups.get(key) ?? []), mount]);
    }
    return [...groups.values()].flatMap((group) =>
      new Set(group.map(({ node }) => node)).size === this.options["nodes"] ? group.slice(0, 1).map(({ node: _, ...rest }) => rest) : group,
    );
  }

  /** Whether a component's flag names this path of the host, or one below it. */
  hasFlagFor(path: string): boolean {
    const values = Object.values(this.#components).flatMap(({ args }) => Object.values(args).flat());
    return values.some((value) => sourceOf(value, [["", path]]) !== undefined);
  }

  removeFlag(component: string, flag: string): void {
    delete this.#components[component]?.args[flag];
  }

  /** `onHost` finds a path of the other tool's container on the host. Any other path means nothing here. */
  addFlag(component: string, flag: string, value: string, onHost: (path: string) => string | undefined = () => undefined): boolean {
    const subnet = subnetFlags.get(flag);
    if (subnet !== undefined) return this.setSubnet(subnet, value);
    const isOwnKey = flag.startsWith("service-account-") && onHost(value) !== undefined;
    if (!isOwnKey && harmlessFlags.test(`${flag}=${value}`)) return true;
    if (component === "kubelet" && /^kube-api-(qps|burst)$/.test(flag)) return true;
    if (wiringFlags.test(flag) || !this.host.honoursFlag(component, flag, value)) return false;
    // An audit log that the host would not see goes to the API server's own log.
    const used = isPathFlag(flag) && value !== "-" ? (onHost(value) ?? (flag === "audit-log-path" ? "-" : undefined)) : value;
    if (used !== undefined) this.addHostFlag(component, flag, used);
    return used !== undefined;
  }

  /** A path in `value` is the host's. */
  addHostFlag(component: string, flag: string, value: string): void {
    const args = this.#components[component]?.args;
    this.#components[component] = { args: { ...args, [flag]: [...(args?.[flag] ?? []).filter((other) => other !== value), value] } };
  }
}
