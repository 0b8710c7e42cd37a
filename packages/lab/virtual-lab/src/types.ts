// A lab in virtual time. The same seed, with the same calls after the same steps, gives the same trace in every JavaScript engine.
import type { Clock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { RawTransport } from "@lenj/client/raw/transport";
import type { EtcdClient } from "@lenj/etcd-client";
import type { LabClient } from "@lenj/lab";
import type { VirtualNode } from "@lenj/virtual-pods/virtual-node";
import type { VirtualPods } from "@lenj/virtual-pods/virtual-pods";
import type { MemberObserver } from "@lenj/virtual-world/store";
import type { LabCheckpoint } from "./checkpoint/checkpoint.js";

/** An administrator's connections. */
export interface LabAccess {
  readonly client: ApiClient;
  readonly transport: RawTransport;
  readonly lab: LabClient;
}

export interface VirtualLabOptions {
  /** An integer from 0 to 4294967295. */
  readonly seed: number;
  /** From 1 to 250. Default: 3. */
  readonly nodes?: number | undefined;
  /** From 1 to 5. Default: 1. */
  readonly apiServers?: number | undefined;
  /** How long pods tolerate a node that is not ready. Default: 300. */
  readonly evictionAfterSeconds?: number | undefined;
  /** The source of more images, by name. */
  readonly images?: Readonly<Record<string, string>> | undefined;
  /** Called before any JavaScript of the user's is compiled. It throws to refuse the script. */
  readonly beforeCompile?: ((source: string) => void) | undefined;
  /** Continues a lab that had the same options, in the same build of Lenj. */
  readonly checkpoint?: LabCheckpoint | undefined;
  /** For tests: checks Raft's invariants. Its memory grows with the log. */
  readonly raftChecker?: MemberObserver;
}

export interface UserAccess extends LabAccess {
  /** A new client of the store. Default: all members, "https://10.200.0.11:2379" and so on. The caller closes it. */
  etcd(endpoints?: readonly string[]): EtcdClient;
  /** A snapshot in etcd's format. Default: from the first member that responds. */
  saveBackup(endpoint?: string): Promise<Uint8Array>;
  /** Clears all faults, replaces the store, and restarts every process and container. Resolves when the API responds. */
  restoreBackup(file: Uint8Array): Promise<void>;
}

export interface VirtualLab {
  /** Its timers are events of the simulation. An observer may read the time, but must not set timers. */
  readonly clock: Clock;
  /** The number of events that have run. */
  readonly steps: number;
  /** The number of writes to objects since this lab started, apart from Leases and Nodes, which have heartbeats. */
  readonly changeCount: number;
  /** Its calls are part of the simulation: they need virtual time, suffer faults and change the trace. */
  readonly user: UserAccess;
  /** Read-only. Its calls complete while time stands still, and never change the trace. */
  readonly observer: LabAccess;
  /** Runs events up to a time of `clock.monotonicMs`, or until `isDone`, which is checked between events. */
  runUntil(timeMs: number, isDone?: () => boolean): Promise<void>;
  /** Moves the clock forward without running an event, but not past the next one. */
  skipTo(timeMs: number): void;
  /** Runs events until the work settles. Rejects if it has not after `timeoutMs` of virtual time (default: 10 minutes). */
  finish<T>(work: Promise<T>, timeoutMs?: number): Promise<T>;
  /** The event that ran last, such as "store-1 → store-2 AppendEntries". */
  readonly lastEvent: string;
  /** The recent log lines of a process, such as "store-1" or "node-1/kubelet". Throws LabError if there is no such process. */
  logs(process: string): readonly string[];
  /** Like the calls of `user`, using a node or defining an image is part of the simulation. */
  readonly nodes: ReadonlyMap<string, VirtualNode>;
  readonly images: VirtualPods["images"];
  /** The listener runs inside the simulation, whenever a kubelet reports that it cannot pull an image. */
  onPullFailure(listener: (image: string) => void): void;
  /** Sends an HTTP request into the cluster, from the node with the fewest faults. */
  readonly fetch: VirtualNode["fetch"];
  /** Call it between runs. It does not change the trace. Undefined if the lab could not be restored to its present state. */
  checkpoint(): LabCheckpoint | undefined;
  traceHash(): string;
  close(): Promise<void>;
}
