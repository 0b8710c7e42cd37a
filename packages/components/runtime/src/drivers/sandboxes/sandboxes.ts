// Pod sandboxes: namespaces, address and pause process of every pod.
//
// Owns:  sandbox records, addresses, network pins, pause processes and their shims.
// Not:   containers in them (containers.ts).
// S1. The record is on disk, as not ready, before anything else of a sandbox exists, and says ready only when all of it does.
// S2. stop() gives back everything but the record and may find any part of it gone already.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync } from "node:fs";
import { hostname as nodeHostname } from "node:os";
import { type IPRange, invariant, KeyedLock } from "@lenj/base";
import { removeFile, removeTree } from "@lenj/component-base";
import { type LinuxContainerResources, NamespaceMode, type PodSandboxConfig } from "@lenj/proto/cri";
import { CLONE_NEWIPC, CLONE_NEWNET, CLONE_NEWUTS } from "@lenj/syscalls";
import { AddressPool, type AddressRange } from "../../core/address-pool.js";
import { builtInResultOf, podMTUBytes } from "../../core/cni/built-in-network.js";
import type { Attachment } from "../../core/cni/network-list.js";
import { RuntimeError } from "../../core/errors.js";
import { addressAt } from "../../core/ipv6-range.js";
import { assembleSandbox, assembleTeardown, type PodNetwork, type Teardown } from "../../core/launch/sandbox-program.js";
import { limitOf } from "../../core/memory-limits.js";
import {
  addressesOfSandbox,
  type CNIRecord,
  cgroupParentOf,
  hasOwnAddresses,
  type SandboxRecord,
  sandboxName,
} from "../../core/records.js";
import { planSysctls } from "../../core/sysctls.js";
import { type Environment, nowNanoseconds } from "../environment.js";
import type { WatchedShim } from "../launcher/exit-watch.js";
import type { StartedShim } from "../launcher/launcher.js";
import { findShimmed, signalShimmed } from "../launcher/shim-processes.js";
import { settlesWithin } from "../settles-within.js";
import { exitDraft, networkPin, networkPinsDirectory, pidFile, runDirectory, sharedMemory, shimName, usersPin } from "../state/layout.js";
import { HostPortRules, routeLoopback } from "./host-port-rules.js";
import { writeSandboxFiles } from "./sandbox-files.js";
import { checkUserNamespace, holdNamespaces, userNamespaceOf } from "./user-namespaces.js";

const sharedMemoryBytes = 64 * 1024 * 1024;
/** Host ends of pods' links get interface indexes from here on: the last part is the pod's address. */
const linkIndexBase = 0x100000;
/** As sandboxes of upstream's kubelet: the pause process goes last. */
const pauseOomScore = -998;
/** A shim that takes longer to tear down is stuck, or stopped. */
const shimTeardownMsMax = 5_000;

export class Sandboxes {
  readonly records = new Map<string, SandboxRecord>();
  readonly #names = new Map<string, string>();
  /** Of which nothing but the record is left. Kubelets stop a sandbox several times. */
  readonly #released = new Set<string>();
  /** Shims that this process started, and that tear their sandbox down by themselves. */
  readonly #tidyShims = new Map<string, StartedShim>();
  readonly #lock = new KeyedLock();
  readonly #hostPorts: HostPortRules;
  #addresses: AddressPool | undefined;
  #ipv6: IPRange | undefined;

  constructor(
    private readonly environment: Environment,
    private readonly onPauseExit: (sandboxID: string) => void,
  ) {
    // Without the built-in network, only a plugin maps host ports, as with containerd.
    this.#hostPorts = new HostPortRules(environment.networks.hasBuiltIn ? this.records : new Map(), environment.logger);
    mkdirSync(networkPinsDirectory(environment.layout), { recursive: true });
  }

  /** Sets the ranges that pods of this node get addresses from. Sandboxes that are there keep theirs. */
  setAddressRange(range: AddressRange, ipv6?: IPRange): void {
    this.#ipv6 = ipv6;
    const pool = new AddressPool(range);
    for (const record of this.records.values()) if (record.ip !== "") pool.adopt(record.id, record.ip);
    this.#addresses = pool;
  }

  /** Stops the sandboxes whose address is outside the range, which no other node routes. The kubelet creates them again. */
  async stopOutsideRange(): Promise<void> {
    const pool = this.#addresses && new AddressPool(this.#addresses.range);
    const outside = [...this.records.values()].filter((record) => hasOwnAddresses(record) && pool?.adopt(record.id, record.ip) === false);
    await Promise.all(outside.map(({ id }) => this.stop(id)));
  }

  /** Finds what an earlier run left. Pause processes that are alive are taken over. */
  recover(): void {
    const { sandboxRecords, logger } = this.environment;
    for (const record of sandboxRecords.load((id) => logger.warn("Removed sandbox without record", { sandbox: id }))) {
      this.#names.set(sandboxName(record.config), record.id);
      const alive = findShimmed(pidFile(this.environment.layout, record.id));
      if (record.state.name === "ready" && alive !== undefined) {
        this.records.set(record.id, { ...record, state: { name: "ready", ...alive } });
        this.#watch(record.id, alive);
        if (record.cni !== undefined) void this.#check(record.id, record.cni);
      } else {
        this.#save({ ...record, state: { name: "notReady" } });
      }
    }
    // Also after a power failure, when the kernel has forgotten them, or for pods that ended meanwhile.
    if (this.records.size > 0) void this.#hostPorts.trySync();
  }

  /** Throws RuntimeError NOT_FOUND, in containerd's words. */
  get(id: string): SandboxRecord {
    const record = this.records.get(id);
    if (record === undefined) throw new RuntimeError("NOT_FOUND", `an error occurred when try to find sandbox: not found`);
    return record;
  }

  async run(config: PodSandboxConfig, runtimeHandler: string): Promise<string> {
    validateConfig(config);
    checkUserNamespace(config, this.environment.privileges.shiftsOwners);
    const id = randomBytes(32).toString("hex");
    const { runAsUser, runAsGroup } = config.linux?.securityContext ?? {};
    if (runAsUser === undefined && runAsGroup !== undefined)
      throw new RuntimeError(
        "UNKNOWN",
        `failed to generate sandbox container spec options: failed to generate user string: user group "${runAsGroup.value}" is specified without user`,
      );
    const name = sandboxName(config);
    const holder = this.#names.get(name);
    if (holder !== undefined)
      throw new RuntimeError("UNKNOWN", `failed to reserve sandbox name "${name}": name "${name}" is reserved for "${holder}"`);
    this.#names.set(name, id);
    try {
      await this.#lock.run(id, () => this.#create(id, config, runtimeHandler));
    } catch (error) {
      await this.#release(id).catch((cause: unknown) =>
        this.environment.logger.warn("Failed to clean up after a failed sandbox", { sandbox: id, error: cause }),
      );
      this.#forget(id, name);
      throw error instanceof RuntimeError
        ? error
        : new RuntimeError("UNKNOWN", `failed to create sandbox: ${(error as Error).message}`, { cause: error });
    }
    const at = nowNanoseconds(this.environment);
    this.environment.onEvent({ kind: "created", id, sandboxID: id, at });
    this.environment.onEvent({ kind: "started", id, sandboxID: id, at });
    return id;
  }

  async #create(id: string, config: PodSandboxConfig, runtimeHandler: string): Promise<void> {
    const { layout, cgroups, sandboxRecords, networks } = this.environment;
    const usesNodeNetwork = config.linux?.securityContext?.namespaceOptions?.network === NamespaceMode.NODE;
    const plugins = usesNodeNetwork ? undefined : networks.current();
    const network = usesNodeNetwork ? undefined : plugins === undefined || plugins.isChained ? this.#attach(id) : "empty";
    const own = network === "empty" ? undefined : network;
    const cni = plugins && own ? { ...plugins, result: resultOf(own, networkPin(layout, id), plugins) } : plugins;
    const hostname = usesNodeNetwork ? nodeHostname() : config.hostname || id.slice(0, 12);
    const sharesProcesses = (config.linux?.securityContext?.namespaceOptions?.pid ?? NamespaceMode.POD) === NamespaceMode.POD;
    const record: SandboxRecord = {
      id,
      config,
      runtimeHandler,
      createdAt: nowNanoseconds(this.environment),
      ip: own === undefined ? "" : own.podIP.join("."),
      ...(own?.ipv6 === undefined ? {} : { ipv6: own.ipv6.podIP.text }),
      cni,
      cgroupPath: sharesProcesses ? `${cgroupParentOf(config)}/${id}` : "",
      state: { name: "notReady" },
    };
    this.#save(record);
    if (own !== undefined) networks.reserve(id, addressesOfSandbox(record));
    writeSandboxFiles(sandboxRecords.directoryOf(id), { hostname, dns: config.dnsConfig });
    mkdirSync(runDirectory(layout, id), { recursive: true, mode: 0o711 });
    if (sharesProcesses) {
      cgroups.create(record.cgroupPath);
      cgroups.applyLimits(record.cgroupPath, config.linux?.overhead);
    }
    const shim = await this.#start(record, hostname, network);
    if (cni === undefined) this.#tidyShims.set(id, shim);
    const connected = cni === undefined ? record : await this.#connect(record, cni);
    this.#save({ ...connected, state: { name: "ready", pid: shim.pid, shimPID: shim.shimPID } });
    this.#watch(id, shim);
    if (network !== undefined && hasHostPorts(config)) {
      if (own !== undefined) routeLoopback(own.hostName);
      await this.#hostPorts.sync();
    }
  }

  /** Has the plugins put the pod on their network. */
  async #connect(record: SandboxRecord, cni: CNIRecord): Promise<SandboxRecord> {
    const { id } = record;
    const { result, addresses } = await this.environment.cni.add(this.#attachment(record), cni).catch((cause: Error) => {
      throw new RuntimeError("UNKNOWN", `failed to setup network for sandbox ${JSON.stringify(id)}: ${cause.message}`, { cause });
    });
    const [ip = ""] = addresses;
    if (ip === "")
      throw new RuntimeError(
        "UNKNOWN",
        `failed to setup network for sandbox ${JSON.stringify(id)}: the CNI plugins returned no IP address`,
      );
    if (cni.isChained) return { ...record, cni: { ...cni, result } };
    this.#addresses?.adopt(id, ip);
    return { ...record, ip, ipv6: addresses.find((address) => address !== ip && address.includes(":")), cni: { ...cni, result } };
  }

  async #disconnect(record: SandboxRecord, cni: CNIRecord): Promise<void> {
    await this.environment.cni.remove(this.#attachment(record), cni).catch((cause: Error) => {
      throw new RuntimeError("UNKNOWN", `failed to destroy network for sandbox ${JSON.stringify(record.id)}: ${cause.message}`, { cause });
    });
    this.#save({ ...record, cni: undefined });
  }

  #attachment({ id, config }: SandboxRecord): Attachment {
    const pin = networkPin(this.environment.layout, id);
    // After a power failure it is gone, and what the plugins keep of it is not.
    return { sandboxID: id, config, namespace: existsSync(pin) ? pin : "" };
  }

  /** A pod whose network was damaged while no runtime ran becomes not ready, so that the kubelet recreates it. */
  async #check(id: string, cni: CNIRecord): Promise<void> {
    const { logger, cni: plugins } = this.environment;
    try {
      await plugins.check(this.#attachment(this.get(id)), cni);
    } catch (error) {
      logger.warn("CNI CHECK failed for a pod", { sandbox: id, error });
      const record = this.records.get(id);
      // A plugin that cannot be run has found nothing.
      if (record === undefined || !(error instanceof RuntimeError) || error.code === "NOT_FOUND") return;
      this.#save({ ...record, state: { name: "notReady" } });
      this.environment.onEvent({ kind: "stopped", id, sandboxID: id, at: nowNanoseconds(this.environment) });
    }
  }

  async #start(record: SandboxRecord, hostname: string, network: SandboxNetwork): Promise<StartedShim> {
    const { environment } = this;
    const users = userNamespaceOf(environment, record.id, record.config);
    if (users === undefined) return environment.launcher.startShim(assembleSandbox(this.#plan(record, hostname, network, undefined)));
    const holder = await holdNamespaces(environment, record.config, CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC);
    try {
      const plan = this.#plan(record, hostname, network, { holder: holder.pid, pin: users.pin });
      return await environment.launcher.startShim(assembleSandbox(plan));
    } finally {
      holder.end();
    }
  }

  #plan(
    record: SandboxRecord,
    hostname: string,
    network: SandboxNetwork,
    users: Parameters<typeof assembleSandbox>[0]["users"],
  ): Parameters<typeof assembleSandbox>[0] {
    const { layout, cgroups, privileges, exits } = this.environment;
    const { id, config } = record;
    const namespaces = config.linux?.securityContext?.namespaceOptions;
    const ownIPC = namespaces?.ipc !== NamespaceMode.NODE;
    if (ownIPC) mkdirSync(sharedMemory(layout, id), { recursive: true });
    return {
      architecture: privileges.architecture,
      shimName,
      pidFile: pidFile(layout, id),
      exitFile: exits.fileOf(id),
      exitDraft: exitDraft(layout, id),
      network,
      networkPin: record.cni && networkPin(layout, id),
      newUtsNamespace: network !== undefined,
      newIpcNamespace: ownIPC,
      newPidNamespace: namespaces?.pid !== NamespaceMode.NODE,
      users,
      hostname,
      sharedMemory: ownIPC ? { directory: sharedMemory(layout, id), sizeBytes: sharedMemoryBytes } : undefined,
      sysctls: planSysctls(config.linux?.sysctls ?? {}, network !== undefined),
      cgroupProcs: record.cgroupPath === "" ? [] : cgroups.procsFiles(record.cgroupPath),
      oomScoreAdj: pauseOomScore,
      // Plugins want to see the namespace when they take their links away.
      teardown: record.cni === undefined ? this.#teardownOf(id) : undefined,
    };
  }

  #teardownOf(id: string): Teardown {
    const { layout } = this.environment;
    return { links: [linkName(id)], mountPoints: [networkPin(layout, id), usersPin(layout, id), sharedMemory(layout, id)] };
  }

  #attach(id: string): PodNetwork {
    const pool = this.#addresses;
    invariant(pool !== undefined, () => "the built-in network is chosen only once it has a range");
    const { ip, offset } = pool.allocate(id);
    const ipv6 = this.#ipv6 && { podIP: addressAt(this.#ipv6, offset), gateway: addressAt(this.#ipv6, 1) };
    return { hostName: linkName(id), hostIndex: linkIndexBase + offset, podIP: ip, gateway: pool.gateway, ipv6, mtuBytes: podMTUBytes };
  }

  /** Ends the pause process and gives back network, mounts and cgroup. Idempotent. */
  async stop(id: string): Promise<void> {
    if (this.#released.has(id)) return;
    await this.#lock.run(id, () => this.#release(id));
    const record = this.records.get(id);
    if (record === undefined) return;
    const wasReady = record.state.name === "ready";
    this.#save({ ...record, ip: "", ipv6: undefined, state: { name: "notReady" } });
    if (hasHostPorts(record.config)) await this.#hostPorts.trySync();
    // Rules for host ports may have failed to go, and get another try.
    else this.#released.add(id);
    if (wasReady) this.environment.onEvent({ kind: "stopped", id, sandboxID: id, at: nowNanoseconds(this.environment) });
  }

  /** Only sampling needs them: the pod's cgroup belongs to the kubelet. */
  updateResources(record: SandboxRecord, resources: LinuxContainerResources): void {
    const { memoryLimits } = this.environment;
    const { linux } = record.config;
    if (memoryLimits === undefined || linux === undefined) return;
    if (limitOf(resources) < limitOf(linux.resources)) memoryLimits.checkFits(limitOf(resources), record.id);
    this.#save({ ...record, config: { ...record.config, linux: { ...linux, resources } } });
    void memoryLimits.refresh();
  }

  async remove(id: string): Promise<void> {
    const record = this.records.get(id);
    if (record === undefined) return;
    await this.stop(id);
    this.#forget(id, sandboxName(record.config));
    this.environment.onEvent({ kind: "deleted", id, sandboxID: id, at: nowNanoseconds(this.environment) });
  }

  async #release(id: string): Promise<void> {
    const { layout, cgroups, launcher, exits, privileges } = this.environment;
    exits.forget(id);
    const tidy = this.#tidyShims.get(id);
    this.#tidyShims.delete(id);
    const shimmed = tidy ?? findShimmed(pidFile(layout, id));
    if (shimmed !== undefined) signalShimmed(shimmed, 9);
    const record = this.records.get(id);
    if (record !== undefined) await cgroups.remove(record.cgroupPath);
    if (record?.cni !== undefined) await this.#disconnect(record, record.cni);
    const isTornDown = tidy !== undefined && (await settlesWithin(tidy.ended, shimTeardownMsMax)) && existsSync(exits.fileOf(id));
    if (!isTornDown) await launcher.runToEnd(assembleTeardown(privileges.architecture, this.#teardownOf(id)));
    for (const pin of [networkPin(layout, id), usersPin(layout, id)]) removeFile(pin);
    removeTree(runDirectory(layout, id));
    removeFile(exits.fileOf(id));
    if (record !== undefined && hasOwnAddresses(record)) this.environment.networks.release(addressesOfSandbox(record));
    this.#addresses?.release(id);
  }

  #watch(id: string, shim: WatchedShim): void {
    this.environment.exits.watch(id, {
      shim,
      onExit: () => {
        const record = this.records.get(id);
        if (record === undefined || record.state.name === "notReady") return;
        this.environment.logger.warn("Pause process exited", { sandbox: id });
        this.#save({ ...record, state: { name: "notReady" } });
        if (hasHostPorts(record.config)) void this.#hostPorts.trySync();
        this.environment.onEvent({ kind: "stopped", id, sandboxID: id, at: nowNanoseconds(this.environment) });
        this.onPauseExit(id);
      },
    });
  }

  #save(record: SandboxRecord): void {
    this.environment.sandboxRecords.write(record);
    this.records.set(record.id, record);
  }

  #forget(id: string, name: string): void {
    this.environment.sandboxRecords.remove(id);
    this.records.delete(id);
    this.#released.delete(id);
    if (this.#names.get(name) === id) this.#names.delete(name);
  }
}

type SandboxNetwork = Parameters<typeof assembleSandbox>[0]["network"];

const hasHostPorts = (config: PodSandboxConfig): boolean => config.portMappings.some((mapping) => mapping.hostPort > 0);

function resultOf({ hostName, podIP, gateway, ipv6 }: PodNetwork, namespace: string, { list }: CNIRecord): object {
  const second = ipv6 === undefined ? [] : [{ ip: ipv6.podIP.text, gateway: ipv6.gateway.text }];
  const addresses = [{ ip: podIP.join("."), gateway: gateway.join(".") }, ...second];
  return builtInResultOf(list.cniVersion, { hostName, namespace, addresses });
}

function linkName(id: string): string {
  return `veth${id.slice(0, 10)}`;
}

function validateConfig(config: PodSandboxConfig): void {
  if (config.metadata === undefined || config.metadata.name === "")
    throw new RuntimeError("INVALID_ARGUMENT", "sandbox config must include metadata");
  for (const name of Object.keys(config.linux?.sysctls ?? {})) {
    if (!/^[a-zA-Z0-9_./-]+$/.test(name) || name.includes(".."))
      throw new RuntimeError("INVALID_ARGUMENT", `invalid sysctl name "${name}"`);
  }
}
