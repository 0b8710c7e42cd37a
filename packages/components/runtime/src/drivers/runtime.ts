// The runtime as one object: wires records, launcher, cgroups, images, sandboxes and containers; starts from what is on disk.
import { createHash } from "node:crypto";
import { EventEmitter } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Clock, Logger } from "@lenj/base";
import { writeDurably } from "@lenj/base/durable";
import { NamespaceMode } from "@lenj/proto/cri";
import { parseAddressRange } from "../core/address-pool.js";
import { RuntimeError } from "../core/errors.js";
import { parseIPv6Range } from "../core/ipv6-range.js";
import { assembleExec, assembleForward } from "../core/launch/exec-program.js";
import { planExecProcess } from "../core/process-plan.js";
import { findByIDPrefix, type SandboxRecord } from "../core/records.js";
import { Containers } from "./containers/containers.js";
import { MountPointLayers } from "./containers/mount-point-layers.js";
import type { ContainerEvent, Environment } from "./environment.js";
import { execGateOf } from "./faults.js";
import { Cgroups } from "./host/cgroups.js";
import { observeNodePrivileges } from "./host/node-facts.js";
import { ImageStore } from "./images/image-store.js";
import { ExitWatch } from "./launcher/exit-watch.js";
import { type ForegroundProgram, Launcher } from "./launcher/launcher.js";
import { MemoryLimits } from "./memory/memory-limits.js";
import { CNINetwork } from "./sandboxes/cni-network.js";
import { NetworkConfigurations, type NetworkSources } from "./sandboxes/network-configurations.js";
import { Sandboxes } from "./sandboxes/sandboxes.js";
import { userNamespaceOf } from "./sandboxes/user-namespaces.js";
import {
  addressReservations,
  containerRecords,
  exitsDirectory,
  type Layout,
  launcherDirectory,
  mountPointLayers,
  podCIDRFile,
  sandboxRecords,
  shimName,
} from "./state/layout.js";
import { containerCodec, RecordStore, sandboxCodec } from "./state/record-store.js";

export interface RuntimeOptions {
  readonly layout: Layout;
  /** Registry base URLs asked before any registry. */
  readonly mirrors: readonly string[];
  /** The mirrors pull on the node's behalf and receive its credentials. */
  readonly mirrorsForwardCredentials?: boolean;
  /** Tried after `mirrors`, for images of Docker Hub only. */
  readonly dockerHubMirrors?: readonly string[];
  /** If not empty, only these registries are contacted when the mirrors fail. */
  readonly directRegistries?: readonly string[];
  /** Registries that may use plain HTTP or an unverified certificate. */
  readonly insecureRegistries?: readonly string[];
  /** Directory of registries' CA certificates. */
  readonly registryCertificates: string;
  /** Undefined: images belong to this node alone. */
  readonly sharedImageRoot: string | undefined;
  readonly podCIDR: string;
  readonly seccompDirectory: string;
  readonly networks: NetworkSources;
  /** Directories of CNI plugins. */
  readonly cniPrograms: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Runtime {
  readonly images: ImageStore;
  readonly sandboxes: Sandboxes;
  readonly containers: Containers;
  readonly cgroups: Cgroups;
  readonly environment: Environment;
  readonly #events = new EventEmitter<{ event: [ContainerEvent] }>();

  /** Recovers what an earlier run left, synchronously. */
  constructor(options: RuntimeOptions) {
    const { layout, logger } = options;
    for (const directory of [layout.root, layout.state]) mkdirSync(directory, { recursive: true, mode: 0o711 });
    const privileges = observeNodePrivileges();
    const launcher = new Launcher(launcherDirectory(layout), privileges.architecture);
    this.cgroups = new Cgroups();
    if (this.cgroups.kind === "none") logger.warn("No cgroup can be written: containers run without CPU limits and statistics");
    else if (!this.cgroups.hasLimits) logger.warn("No controllers are delegated to this node's cgroup: containers run without CPU limits");
    this.#events.setMaxListeners(0);
    this.images = new ImageStore({
      indexDirectory: layout.root,
      storeDirectory: options.sharedImageRoot ?? join(layout.root, "images"),
      userName: createHash("sha256").update(layout.root).digest("hex").slice(0, 16),
      mirrors: options.mirrors,
      mirrorsForwardCredentials: options.mirrorsForwardCredentials,
      dockerHubMirrors: options.dockerHubMirrors,
      directRegistries: options.directRegistries,
      insecureRegistries: options.insecureRegistries,
      certificatesDirectory: options.registryCertificates,
      privileges,
      launcher,
      logger,
    });
    this.environment = {
      layout,
      privileges,
      launcher,
      cgroups: this.cgroups,
      memoryLimits: this.cgroups.limitsMemory ? undefined : new MemoryLimits(layout, logger, (id) => this.sandboxes.records.get(id)),
      exits: new ExitWatch(exitsDirectory(layout)),
      images: this.images,
      mountPoints: new MountPointLayers(mountPointLayers(layout)),
      sandboxRecords: new RecordStore(sandboxRecords(layout), "sandbox.json", sandboxCodec),
      containerRecords: new RecordStore(containerRecords(layout), "container.json", containerCodec),
      clock: options.clock,
      logger,
      cni: new CNINetwork(options.cniPrograms),
      networks: new NetworkConfigurations(options.networks, addressReservations(layout), logger),
      seccompDirectory: options.seccompDirectory,
      onEvent: (event) => this.#events.emit("event", event),
    };
    this.containers = new Containers(this.environment);
    this.images.isInUse = (id) => [...this.containers.records.values()].some((record) => record.imageID === id);
    this.sandboxes = new Sandboxes(this.environment, (id) => this.#onPauseExit(id));
    this.sandboxes.recover();
    this.containers.recover(this.sandboxes.records);
    this.images.collect();
    enableForwarding(logger);
    const podCIDR = existsSync(podCIDRFile(layout)) ? readFileSync(podCIDRFile(layout), "utf8") : options.podCIDR;
    if (podCIDR !== "") this.#usePodCIDR(podCIDR);
  }

  /**
   * "10.244.1.0/24", or an IPv4 and an IPv6 range with a comma between them. It outlives this process, as containerd's CNI
   * configuration does: a kubelet that restarts with the runtime would otherwise report the node's network as not ready.
   */
  setPodCIDR(text: string): void {
    this.#usePodCIDR(text);
    writeDurably(podCIDRFile(this.environment.layout), text);
  }

  #usePodCIDR(text: string): void {
    const ranges = text.split(",").map((part) => part.trim());
    const [range, ipv6] = [ranges.find((part) => !part.includes(":")), ranges.find((part) => part.includes(":"))];
    if (range === undefined) throw new RuntimeError("INVALID_ARGUMENT", `invalid pod CIDR "${text}": must have an IPv4 range`);
    this.sandboxes.setAddressRange(parseAddressRange(range), ipv6 === undefined ? undefined : parseIPv6Range(ipv6));
    this.environment.networks.setRanges(ranges);
    if (ipv6 !== undefined) enableForwarding(this.environment.logger, "ipv6/conf/all/forwarding");
  }

  /** Calls `listener` for every change from now on; the returned function ends that. */
  onEvent(listener: (event: ContainerEvent) => void): () => void {
    this.#events.on("event", listener);
    return () => this.#events.off("event", listener);
  }

  findSandbox(id: string): SandboxRecord | undefined {
    return findByIDPrefix(this.sandboxes.records, id);
  }

  getSandbox(id: string): SandboxRecord {
    const record = this.findSandbox(id);
    if (record === undefined) throw new RuntimeError("NOT_FOUND", `an error occurred when try to find sandbox "${id}": not found`);
    return record;
  }

  async stopSandbox(id: string): Promise<void> {
    const record = this.findSandbox(id);
    if (record === undefined) return;
    await Promise.all(this.containers.inSandbox(record.id).map((container) => this.containers.stop(container.id, 0)));
    await this.sandboxes.stop(record.id);
  }

  async removeSandbox(id: string): Promise<void> {
    const record = this.findSandbox(id);
    if (record === undefined) return;
    await this.stopSandbox(record.id);
    for (const container of this.containers.inSandbox(record.id)) await this.removeContainer(container.id);
    await this.sandboxes.remove(record.id);
  }

  async removeContainer(id: string): Promise<void> {
    await this.containers.remove(id);
    this.images.collect();
  }

  /** Starts a process in a running container; its streams are the caller's to end. */
  exec(id: string, options: { argv: readonly string[]; terminal: boolean; stdin: boolean }): ForegroundProgram {
    const { record, pid, process } = this.containers.execTarget(id, this.sandboxes.records);
    return this.environment.launcher.runForeground(
      assembleExec({
        architecture: this.environment.privileges.architecture,
        shimName,
        containerPID: pid,
        gate: [execGateOf(record.id)].find((path) => existsSync(path)),
        cgroupProcs: this.cgroups.procsFiles(record.cgroupPath),
        oomScoreAdj: Number(record.config.linux?.resources?.oomScoreAdj ?? 0n),
        terminal: options.terminal,
        stdin: options.stdin,
        process: planExecProcess(process, options.argv, options.terminal),
        users: userNamespaceOf(this.environment, record.sandboxID, this.sandboxes.get(record.sandboxID).config),
      }),
    );
  }

  /** Connects to a port on a pod's loopback; standard input and output are the connection. */
  forward(sandbox: SandboxRecord, port: number): ForegroundProgram {
    const usesNodeNetwork = sandbox.config.linux?.securityContext?.namespaceOptions?.network === NamespaceMode.NODE;
    const { privileges, launcher } = this.environment;
    const { state } = this.getSandbox(sandbox.id);
    if (state.name !== "ready") throw new RuntimeError("UNKNOWN", `sandbox container "${sandbox.id}" is not running`);
    return launcher.runForeground(
      assembleForward({
        architecture: privileges.architecture,
        shimName,
        networkNamespace: usesNodeNetwork ? undefined : `/proc/${state.pid}/ns/net`,
        port,
      }),
    );
  }

  /** Leaves sandboxes and containers running. */
  close(): void {
    this.environment.exits.close();
    this.environment.memoryLimits?.close();
    this.containers.close();
    this.environment.launcher.close();
  }

  #onPauseExit(sandboxID: string): void {
    for (const container of this.containers.inSandbox(sandboxID)) {
      this.containers
        .stop(container.id, 0)
        .catch((error: unknown) =>
          this.environment.logger.warn("Stopping a container of a dead sandbox failed", { container: container.id, error }),
        );
    }
  }
}

/** Pods reach each other through the node's routes. */
function enableForwarding(logger: Logger, setting = "ipv4/ip_forward"): void {
  try {
    writeFileSync(`/proc/sys/net/${setting}`, "1");
  } catch (error) {
    logger.warn("Cannot enable IP forwarding: pods reach only their node", { error });
  }
}
