// Builds Lenj's options from another tool's configuration. Pure.
//
// V1. A converter deletes from the document what it has converted. Whatever remains is reported, so nothing is ignored silently.
import { isRecord } from "@lenj/base";
import { isPathFlag } from "./components.js";
import type { Mapping } from "./yaml-values.js";

export interface ConversionHost {
  /** Whether the user can listen on ports below 1024. */
  readonly isRoot: boolean;
  hasFlag(component: string, flag: string): boolean;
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

/** The paths of all values that are left in a document. */
export function remainingPaths(value: unknown, path = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => remainingPaths(item, `${path}[${index}]`));
  if (!isRecord(value)) return value === null || value === undefined ? [] : [path];
  return Object.entries(value).flatMap(([key, item]) => remainingPaths(item, path === "" ? key : `${path}.${key}`));
}

/** They would cut a component off from the rest of the lab. */
const wiringFlags =
  /^(bind-address|advertise-address|secure-port|listen-.*|etcd-servers|data-dir|service-cluster-ip-range|cluster-cidr|node-ip)$/;

/** Each method returns whether Lenj has an equivalent. */
export class Conversion {
  readonly #publish: string[] = [];
  readonly #mounts: string[] = [];
  readonly #components: Record<string, { args: Record<string, string[]> }> = {};
  /** The keys of a lab's file. */
  readonly options: Mapping = { publish: this.#publish, mount: this.#mounts, components: this.#components };
  /** V1: what is ignored of a value that is otherwise converted. */
  readonly partlyIgnored: string[] = [];

  constructor(private readonly host: ConversionHost) {}

  set(option: string, value: unknown): boolean {
    this.options[option] ??= value;
    return this.options[option] === value;
  }

  setControlPlane(count: number): void {
    this.set("apiservers", Math.max(count, 1));
    const members = count >= 5 ? 5 : count >= 3 ? 3 : 1;
    this.set("store-replicas", members);
    if (count > members) this.partlyIgnored.push(`${count - members} of ${count} store members (a lab has 1, 3 or 5)`);
  }

  addPort(hostPort: number, nodePort: number): boolean {
    if (!(hostPort >= (this.host.isRoot ? 1 : 1024))) return false;
    if (nodePort === 80 || nodePort === 443) return this.set(nodePort === 80 ? "ingress-port" : "ingress-tls-port", hostPort);
    const range = this.#components["apiserver"]?.args["service-node-port-range"]?.at(-1) ?? "";
    const [, first = 30_000, last = 32_767] = /^(\d+)-(\d+)$/.exec(range)?.map(Number) ?? [];
    if (!(nodePort >= first && nodePort <= last)) return false;
    if (!this.#publish.includes(`${hostPort}:${nodePort}`)) this.#publish.push(`${hostPort}:${nodePort}`);
    return true;
  }

  /** All nodes of a lab have the same mounts. */
  addMount([source, target]: Bind, isReadOnly: boolean): boolean {
    if (!/^[./][^:]*$/.test(source) || !/^\/[^:]+$/.test(target)) return false;
    const mount = `${source}:${target}${isReadOnly ? ":ro" : ""}`;
    const trim = (text: string): string => text.replace(/(?<=[^:])\/+(?=:|$)/g, "");
    const earlier = this.#mounts.find((other) => trim(other).split(":")[1] === trim(target));
    if (earlier === undefined) this.#mounts.push(mount);
    else if (trim(earlier).replace(/:ro$/, "") === trim(`${source}:${target}`) && earlier.endsWith(":ro") !== isReadOnly) {
      this.#mounts[this.#mounts.indexOf(earlier)] = `${source}:${target}:ro`;
      this.partlyIgnored.push(`write access to ${target} (it is read-only on one node, and all nodes have the same mounts)`);
      return true;
    }
    return trim(earlier ?? mount) === trim(mount);
  }

  removeFlag(component: string, flag: string): void {
    delete this.#components[component]?.args[flag];
  }

  /** `onHost` finds a path of the other tool's container on the host. Any other path means nothing here. */
  addFlag(component: string, flag: string, value: string, onHost: (path: string) => string | undefined = () => undefined): boolean {
    if (wiringFlags.test(flag) || !this.host.hasFlag(component, flag)) return false;
    const converted = isPathFlag(flag) && value !== "-" ? onHost(value) : value;
    // The audit events then go to the API server's own log.
    const used = converted ?? (flag === "audit-log-path" ? "-" : undefined);
    if (used === undefined) return false;
    const args = this.#components[component]?.args;
    this.#components[component] = { args: { ...args, [flag]: [...(args?.[flag] ?? []).filter((other) => other !== used), used] } };
    return converted !== undefined;
  }
}
