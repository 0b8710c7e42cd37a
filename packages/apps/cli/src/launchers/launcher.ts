// How `lenj up` and `lenj down` start and stop the labs of one backend, and the steps that launchers share.

import type { AddressInfo } from "node:net";
import { SystemClock } from "@lenj/base";
import { type LabConfig, mappingListener, ordinals, publishedListener } from "@lenj/lab";
import { listenLocally, type NamedListener, openMapping } from "@lenj/lab/backends";
import {
  createStateDirectory,
  ensureCredentials,
  type Lab,
  labIdentity,
  labPaths,
  prepareToStart,
  rememberLab,
  writeLab,
} from "@lenj/lab/drivers";
import { refreshKubeconfig } from "../actions/kubeconfig.js";
import type { FollowOptions, Progress } from "../drivers/follow-start.js";
import { PortInUseError } from "../start-errors.js";
import type { PlannedConfig, UpFlags } from "../up-options.js";

export interface Launcher {
  /** Throws Error with what the host lacks, and the command that adds it, if this backend cannot run here. */
  checkHost(say: Progress): Promise<void>;
  isUp(lab: Lab): Promise<boolean>;
  /** Starts a lab that is new, stopped or crashed. Throws Error, before writing anything, for an option that the backend does not support. */
  start(request: StartRequest): Promise<Lab>;
  /** Writes what the lab needs but its processes can start without. An interrupted start may have left that undone. */
  complete?(lab: Lab, say: Progress): Promise<void>;
  /** Resolves when the lab is ready. */
  waitUntilReady(lab: Lab, say: Progress, options: FollowOptions): Promise<void>;
  /** Removes everything that runs, also after a crash. With `purge`, also deletes the lab's data outside its state directory. */
  stop(lab: Lab, purge: boolean): Promise<void>;
}

export interface StartRequest {
  readonly state: string;
  /** What the user asked for in this command. */
  readonly flags: UpFlags;
  /** The flags, merged with the previous start's configuration and the defaults. */
  readonly config: PlannedConfig;
  readonly existing: Lab | undefined;
  readonly say: Progress;
}

/** Writes lab.json, then the credentials. If either fails for a new lab, its files are removed. */
export async function saveLab(request: StartRequest, ports: LabConfig["ports"]): Promise<Lab> {
  const { state, config, existing, say } = request;
  let lab: Lab = { config: { id: labIdentity(state), ...config, ports }, paths: labPaths(state) };
  const undo = existing === undefined ? createStateDirectory(lab.paths.state) : undefined;
  try {
    writeLab(lab);
    lab = prepareToStart(lab);
    for (const repaired of await ensureCredentials(lab.config, lab.paths, new SystemClock().wallMs())) say(repaired);
  } catch (error) {
    undo?.();
    throw error;
  }
  rememberLab(lab.config.id, lab.paths.state);
  refreshKubeconfig(lab);
  say(existing === undefined ? "created the cluster CA and certificates" : "found the state of an earlier start");
  return lab;
}

/** Binds the lab's ports on 127.0.0.1 while `use` runs: the chosen ones, else those of the previous start, else free ones. */
export async function withListeners<T>(
  { config, flags, existing, say }: StartRequest,
  use: (ports: LabConfig["ports"], listeners: readonly NamedListener[]) => Promise<T>,
): Promise<T> {
  const last = existing?.config.ports;
  const listeners: NamedListener[] = [];
  const named = [
    ["apiserver", flags.port, last?.apiserver, "--port"],
    ["registry", flags.registryPort, last?.registry, "--registry-port"],
    ["ingress-http", flags.ingressPort, last?.ingress?.[0], "--ingress-port"],
    ["ingress-https", flags.ingressTlsPort, last?.ingress?.[1], "--ingress-tls-port"],
  ] as const;
  const requested = named.flatMap(([name, given, before, flag]) => {
    const port = given ?? (last?.chosen?.includes(flag) ? before : undefined);
    return port === undefined ? [] : [{ name, port, flag }];
  });
  const flagsChosen = requested.flatMap(({ port, flag }) => (port === 0 ? [] : flag));
  const chosen = flagsChosen.length > 0 && { chosen: flagsChosen };
  const open = async (name: string, preferred: number, flag?: string): Promise<number> => {
    const opened = flag === undefined ? listeners.find((listener) => listener.name === name) : undefined;
    if (opened !== undefined) return (opened.server.address() as AddressInfo).port;
    const server = await listenLocally(preferred).catch((error: Error) => {
      if (flag === undefined) return listenLocally(0);
      throw new PortInUseError(flag, error);
    });
    listeners.push({ name, server });
    const { port } = server.address() as AddressInfo;
    const moved = named.find(([one, , before]) => one === name && flag === undefined && before !== undefined && before !== port);
    if (moved !== undefined) say(`port ${preferred} is in use, so the lab's ${moved[3]} is now ${port}`);
    return port;
  };
  try {
    // First, so that no default takes a port that the user asked for.
    for (const { port } of config.published ?? []) await open(publishedListener(port), port, "--publish");
    for (const [position, mapping] of (config.kind?.portMappings ?? []).entries()) {
      const server = await openMapping(mapping);
      listeners.push({ name: mappingListener(position), server });
      if (mapping.hostPort === 0)
        say(`port ${mapping.nodePort} of a node is mapped to the host's port ${(server.address() as AddressInfo).port}`);
    }
    for (const { name, port, flag } of requested) await open(name, port, flag);
    const apiserver = await open("apiserver", last?.apiserver ?? 6443);
    const grpc = await open("grpc", last?.grpc ?? 0);
    const labApi = await open("lab-api", last?.labApi ?? 0);
    const stores: number[] = [];
    for (const n of ordinals(config.storeReplicas)) stores.push(await open(`store-${n}`, last?.stores[n - 1] ?? 0));
    if (config.backend === "process") return await use({ apiserver, grpc, labApi, stores, ...chosen }, listeners);
    const registry = await open("registry", last?.registry ?? 9500);
    const [http = 9080, https = 9443] = last?.ingress ?? [];
    const ingress = [await open("ingress-http", http), await open("ingress-https", https)] as const;
    return await use({ apiserver, grpc, labApi, stores, ingress, registry, ...chosen }, listeners);
  } finally {
    for (const { server } of listeners) server.close();
  }
}
