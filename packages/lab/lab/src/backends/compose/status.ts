// The containers of a Compose lab (deploy/docker-compose.yml), and the lab's status derived from them. Pure.
import type { Fault } from "@lenj/faults";
import type { LabStatus, NodeStatus, ProcessStatus } from "../../api/control.js";
import type { Component } from "../../status/component-flags.js";
import type { StoreStatus } from "../../status/store-status.js";
import type { LabConfig } from "../../topology/config.js";
import { withSkew } from "../faults/nodes-and-components/skewed-clock.js";
import type { ProcessPhase } from "../namespaces/process-state.js";

/** Whether the user runs `docker compose` for this lab, and not `lenj up`. */
export const isStartedByCompose = ({ id }: LabConfig): boolean => id === "deploy";
export const projectOf = ({ id, project }: LabConfig): string => project ?? `lenj-${id}`;

/** The components in a node's container. */
export const nodeParts: readonly string[] = ["kubelet", "runtime", "proxy"];

/** Holds one more flag for a component, which deploy/run.sh reads. */
export const flagFileOf = (kind: string): string => `/etc/lenj-flag-${kind}`;

/** Inside the gateway container. Published Services get consecutive ports. */
export const gatewayPorts = { http: 20080, https: 20443, tunnel: 20000, firstPublished: 21000 } as const;

/** What is read of `docker inspect`. */
export interface Container {
  readonly Id: string;
  readonly RestartCount: number;
  readonly State: {
    readonly Status: string;
    readonly Pid: number;
    readonly ExitCode: number;
    readonly StartedAt?: string;
    readonly Health?: { readonly Log?: readonly { readonly End: string }[] | null };
  };
  readonly Config: {
    readonly Image: string;
    readonly Hostname: string;
    /** In nanoseconds. */
    readonly Healthcheck?: { readonly Interval?: number };
    readonly Cmd?: readonly string[] | null;
    readonly Labels: Readonly<Record<string, string>>;
  };
  readonly Mounts: readonly { readonly Name?: string; readonly Source?: string; readonly Destination: string }[];
  readonly NetworkSettings: {
    readonly Networks: Readonly<
      Record<string, { readonly IPAddress?: string; readonly IPAMConfig?: { readonly IPv4Address?: string } | null }>
    >;
    readonly Ports?: Readonly<Record<string, readonly { readonly HostPort: string }[] | null>> | null;
  };
}

/** Differs for each start of a container, whoever caused it. Undefined while it is down. */
export function runOf(container: Container | undefined): string | undefined {
  return container && ["running", "paused"].includes(container.State.Status) ? `${container.Id} ${container.State.StartedAt}` : undefined;
}

/** Known also while the container is down, unless Docker chooses it at each start. */
export const lastingAddressOf = (container: Container): string | undefined =>
  addressOf(container) || Object.values(container.NetworkSettings.Networks)[0]?.IPAMConfig?.IPv4Address || undefined;

export type Cut = LabStatus["cuts"][number];

export interface Seen {
  readonly containers: readonly Container[];
  /** Of replicas that answer. */
  readonly stores: ReadonlyMap<string, StoreStatus>;
  /** Undefined: the api-server does not answer. */
  readonly readyNodes: ReadonlySet<string> | undefined;
  readonly cuts: readonly Cut[];
  readonly links: LabStatus["links"];
}

/** They are no hosts of the lab: two exit when their work is done, and one is on the host's network, which no fault may change. */
const outsiders = new Set(["credentials", "addons", "host-registry"]);

export const serviceOf = ({ Config }: Container): string => Config.Labels["com.docker.compose.service"] ?? "";
export const addressOf = ({ NetworkSettings }: Container): string =>
  Object.values(NetworkSettings.Networks).find(({ IPAddress }) => IPAddress)?.IPAddress ?? "";
/** Where the host reaches a port of the container. */
export const hostPortOf = ({ NetworkSettings }: Container, port: number): string | undefined =>
  NetworkSettings.Ports?.[`${port}/tcp`]?.[0]?.HostPort;
export const isNode = (container: Container): boolean => /^node(-\d+)?$/.test(serviceOf(container));
/** As in a lab of namespaces; a registry has no host of that name there. */
export const nameOf = (container: Container): string => (serviceOf(container) === "registry" ? "registry" : container.Config.Hostname);

export const lasting = (containers: readonly Container[]): Container[] =>
  containers.filter((container) => !outsiders.has(serviceOf(container))).sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));

export function statusOfContainers(id: string, { containers, stores, readyNodes, cuts, links }: Seen): LabStatus {
  const all = lasting(containers);
  const lead = Math.max(0, ...[...stores.values()].map(({ commit }) => commit));
  const processes = all
    // A node whose container keeps exiting is shown as a process too, with the reason.
    .filter((container) => !isNode(container) || container.State.Status === "restarting")
    .map((container): ProcessStatus => {
      const { State, RestartCount } = container;
      const name = nameOf(container);
      const store = stores.get(name);
      const state = phaseOf(State.Status);
      return {
        name,
        kind: name.replace(/-\d+$/, ""),
        state,
        pid: State.Pid === 0 ? null : State.Pid,
        restarts: RestartCount,
        ...(state === "backoff" && { quickExits: RestartCount }),
        ...(store !== undefined && { role: store.role, store: { ...store, lag: Math.max(0, lead - store.applied) } }),
        ...(state !== "running" && state !== "paused" && { lastExit: `exit code ${State.ExitCode}` }),
      };
    });
  const nodes = all.filter(isNode).map((container): NodeStatus => {
    const name = nameOf(container);
    const power = ["running", "paused", "restarting"].includes(container.State.Status) ? "on" : "off";
    return { name, power, ready: readyNodes?.has(name) === true, address: addressOf(container) };
  });
  return { id, phase: "ready", processes, nodes, apiAnswers: readyNodes !== undefined, cuts, links };
}

/** A node's kubelet and proxy run in its container. */
export function componentsOfContainers(containers: readonly Container[], faults: readonly Fault[]): Component[] {
  return lasting(containers).flatMap((container) => {
    const { State, Config } = container;
    const host = nameOf(container);
    const component = (name: string, kind: string, args: readonly string[]): Component => {
      const [skewMs] = faults.flatMap((fault) => (fault.type === "clock-skew" && fault.target === name ? fault.skewMs : []));
      const startedAtMs = State.Status === "running" ? Date.parse(State.StartedAt ?? "") : undefined;
      return { name, kind, args: withSkew(args, skewMs), address: addressOf(container), startedAtMs };
    };
    if (!isNode(container)) return [component(host, host.replace(/-\d+$/, ""), Config.Cmd ?? [])];
    return ["running", "paused"].includes(State.Status) ? ["kubelet", "proxy"].map((kind) => component(`${host}/${kind}`, kind, [])) : [];
  });
}

function phaseOf(status: string): ProcessPhase {
  if (status === "running" || status === "paused") return status;
  return status === "restarting" ? "backoff" : "held";
}
