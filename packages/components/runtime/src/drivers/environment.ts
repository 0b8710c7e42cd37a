// What the parts of the runtime share: ports and settings, made once by runtime.ts.
import type { Clock, Logger } from "@lenj/base";
import type { NodePrivileges } from "../core/process-plan.js";
import type { ContainerRecord, SandboxRecord } from "../core/records.js";
import type { MountPointLayers } from "./containers/mount-point-layers.js";
import type { Cgroups } from "./host/cgroups.js";
import type { ImageStore } from "./images/image-store.js";
import type { ExitWatch } from "./launcher/exit-watch.js";
import type { Launcher } from "./launcher/launcher.js";
import type { MemoryLimits } from "./memory/memory-limits.js";
import type { CNINetwork } from "./sandboxes/cni-network.js";
import type { NetworkConfigurations } from "./sandboxes/network-configurations.js";
import type { Layout } from "./state/layout.js";
import type { RecordStore } from "./state/record-store.js";

export type ContainerEventKind = "created" | "started" | "stopped" | "deleted";

export interface ContainerEvent {
  readonly kind: ContainerEventKind;
  /** Of a container, or of a sandbox, which the CRI counts as one here. */
  readonly id: string;
  readonly sandboxID: string;
  readonly at: bigint;
}

export interface Environment {
  readonly layout: Layout;
  readonly privileges: NodePrivileges;
  readonly launcher: Launcher;
  readonly cgroups: Cgroups;
  /** Undefined: cgroups enforce them. */
  readonly memoryLimits: MemoryLimits | undefined;
  readonly exits: ExitWatch;
  readonly images: ImageStore;
  readonly mountPoints: MountPointLayers;
  readonly sandboxRecords: RecordStore<SandboxRecord>;
  readonly containerRecords: RecordStore<ContainerRecord>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cni: CNINetwork;
  readonly networks: NetworkConfigurations;
  /** Directory of localhost seccomp profiles. */
  readonly seccompDirectory: string;
  readonly onEvent: (event: ContainerEvent) => void;
}

/** Wall-clock time as the CRI counts it. */
export function nowNanoseconds(environment: Pick<Environment, "clock">): bigint {
  return BigInt(Math.round(environment.clock.wallMs() * 1000)) * 1000n;
}
