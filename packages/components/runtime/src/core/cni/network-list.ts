// CNI network configuration lists: parsing, and the input for each plugin. Pure.
// Source: containernetworking/cni SPEC.md (1.1.0) and libcni.
import type { PodSandboxConfig } from "@lenj/proto/cri";

export interface NetworkPlugin {
  readonly type: string;
  readonly capabilities?: Readonly<Record<string, boolean>>;
  readonly [setting: string]: unknown;
}

export interface NetworkList {
  readonly cniVersion: string;
  readonly name: string;
  readonly disableCheck?: boolean;
  readonly plugins: readonly NetworkPlugin[];
}

/** Reads a list (.conflist) or a single network (.conf, .json). Throws Error that says what is wrong with it. */
export function parseNetworkList(text: string): NetworkList {
  const value = JSON.parse(text) as Partial<NetworkList> & Partial<NetworkPlugin>;
  if (typeof value !== "object" || value === null || typeof value.name !== "string" || value.name === "") throw new Error("it has no name");
  const { cniVersion = "0.2.0", name, disableCheck, plugins = [value as NetworkPlugin] } = value;
  if (!Array.isArray(plugins) || plugins.length === 0) throw new Error("it has no plugins");
  const wrong = plugins.findIndex((plugin: Partial<NetworkPlugin> | null) => !/^[\w.-]+$/.test(plugin?.type ?? ""));
  if (wrong !== -1) throw new Error(`plugins[${wrong}] has no type, which names the plugin's binary`);
  return { cniVersion, name, ...(disableCheck === true ? { disableCheck } : {}), plugins };
}

/** What the runtime knows and plugins may ask for by their capabilities. */
export interface PodSettings {
  readonly config: PodSandboxConfig;
  /** Ranges of the node's pods, one a family. */
  readonly ranges: readonly string[];
}

const protocols = ["tcp", "udp", "sctp"];

function capabilityValues({ config, ranges }: PodSettings): Readonly<Record<string, unknown>> {
  const { portMappings, dnsConfig } = config;
  const ports = portMappings
    .filter(({ hostPort }) => hostPort > 0)
    .map(({ hostPort, containerPort, protocol, hostIp }) => ({ hostPort, containerPort, protocol: protocols[protocol], hostIP: hostIp }));
  return {
    ...(ports.length === 0 ? {} : { portMappings: ports }),
    ...(ranges.length === 0 ? {} : { ipRanges: ranges.map((subnet) => [{ subnet }]) }),
    ...(dnsConfig === undefined ? {} : { dns: dnsConfig }),
  };
}

/** Whether host ports are this network's matter. */
export function mapsPorts({ plugins }: NetworkList): boolean {
  return plugins.some(({ capabilities }) => capabilities?.["portMappings"] === true);
}

/** A plugin's standard input. */
export function pluginInput(list: NetworkList, plugin: NetworkPlugin, settings: PodSettings, prevResult: unknown): string {
  const values = Object.entries(capabilityValues(settings)).filter(([name]) => plugin.capabilities?.[name] === true);
  return JSON.stringify({
    ...plugin,
    cniVersion: list.cniVersion,
    name: list.name,
    ...(values.length === 0 ? {} : { runtimeConfig: Object.fromEntries(values) }),
    ...(prevResult === undefined ? {} : { prevResult }),
  });
}

export type Command = "ADD" | "DEL" | "CHECK";

export interface Attachment {
  readonly sandboxID: string;
  /** Path of the pod's network namespace; empty: it is gone. */
  readonly namespace: string;
  readonly config: PodSandboxConfig;
}

/** Variables by which a plugin is called. */
export function pluginEnvironment(
  command: Command,
  { sandboxID, namespace, config }: Attachment,
  path: readonly string[],
): Record<string, string> {
  const { name = "", namespace: podNamespace = "", uid = "" } = config.metadata ?? {};
  const args = { K8S_POD_NAMESPACE: podNamespace, K8S_POD_NAME: name, K8S_POD_INFRA_CONTAINER_ID: sandboxID, K8S_POD_UID: uid };
  return {
    CNI_COMMAND: command,
    CNI_CONTAINERID: sandboxID,
    CNI_NETNS: namespace,
    CNI_IFNAME: "eth0",
    CNI_ARGS: ["IgnoreUnknown=1", ...Object.entries(args).map((pair) => pair.join("="))].join(";"),
    CNI_PATH: path.join(":"),
  };
}

/** Addresses of a result, without their prefix, IPv4 first. */
export function addressesOf(result: unknown): string[] {
  const { ips = [], ip4, ip6 } = (result ?? {}) as { ips?: { address?: string }[]; ip4?: { ip?: string }; ip6?: { ip?: string } };
  const found = [...ips.map(({ address }) => address), ip4?.ip, ip6?.ip].flatMap((text) =>
    text === undefined ? [] : [text.split("/")[0] ?? ""],
  );
  return found.sort((left, right) => Number(left.includes(":")) - Number(right.includes(":")));
}

/** What a plugin that failed says of it, in libcni's words. */
export function describeFailure(type: string, command: Command, output: string): string {
  const head = `plugin type=${JSON.stringify(type)} failed (${command.toLowerCase()})`;
  try {
    const { msg, details } = JSON.parse(output) as { msg?: string; details?: string };
    if (msg !== undefined) return `${head}: ${[msg, details].filter((part) => part !== undefined && part !== "").join("; ")}`;
  } catch {
    // It died without a word in the agreed form.
  }
  return `${head}: netplugin failed: ${JSON.stringify(output.slice(0, 1_000))}`;
}

/** CNI 0.4.0 added CHECK, and passes the result of ADD to DEL. */
export function isSince(list: Pick<NetworkList, "cniVersion">, version: string): boolean {
  const [own = [], other = []] = [list.cniVersion, version].map((text) => text.split(".").map(Number));
  const place = other.findIndex((part, position) => part !== own[position]);
  return place === -1 || (own[place] ?? 0) > (other[place] ?? 0);
}
