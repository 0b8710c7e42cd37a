// What the CLI, the dashboard and experiments can do with a lab. proto/lenj/lab/v1 declares the same API for other languages.
//
// `connectLab` (drivers/connect.ts) returns a client of a running lab. `LabService` implements the interface directly on a backend.
// Methods reject with LabError when the lab refuses, and with LabDownError when it does not respond.

import type { JournalPage } from "@lenj/base/journal";
import type { Fault, FaultType, PodSelection } from "@lenj/faults";
import type { HostFlow } from "../backends/namespaces/network/host-flows.js";
import type { ActiveFault, BackendName, LabStatus } from "./control.js";

/** A line of `lenj events`, without its time. `${subject} ${text}` is a sentence. */
export interface Change {
  /** A process, a host, an object such as "deployment/web", or "lab". */
  readonly subject: string;
  readonly text: string;
}

/** What an event means. A process has stopped if that was requested, and has exited otherwise. */
export type EventCode =
  | `lab-${"starting" | "ready" | "stopping" | "scaled"}`
  | `process-${"started" | "stopped" | "exited"}`
  | `fault-${"injected" | "cleared" | "interrupted"}`
  | "repaired"
  | `node-${"ready" | "not-ready" | "added" | "draining" | "removed"}`
  | `store-${"leader-elected" | "leader-lost" | "restored"}`
  | "lease-acquired"
  | `api-${"up" | "slow" | "down"}`
  | `object-${"changed" | "owned" | "finalized" | "cleaned-up"}`
  | "service-published"
  | "warning";

export interface LabEvent extends Change {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  /** Programs read this, because `text` may be reworded. Absent in events that an earlier release recorded. */
  readonly code?: EventCode;
  /** With "object-changed": the object's namespace. */
  readonly namespace?: string;
  /** With "object-cleaned-up": the object's UID. */
  readonly uid?: string;
}

/** An event that is yet to be recorded. */
export type NewEvent = Omit<LabEvent, "timeMs"> & { readonly code: EventCode };

export interface EventOptions {
  /** Start with the retained events from this time on; 0 gives all of them. Default: no past events. */
  readonly sinceMs?: number;
  /** Continue with new events until `signal` aborts. Default: false. */
  readonly follow?: boolean;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
}

export interface InjectOptions {
  /** The lab clears the fault after this time, even if the client has died. A killed process stays down for this time. */
  readonly durationMs?: number;
  /** Only check that the lab would accept the fault. */
  readonly dryRun?: boolean;
}

export interface Injected extends Change {
  /** Absent for a fault that ends by itself (see `isLasting`), and for a dry run. For a set of nodes, several with commas. */
  readonly id?: string;
  /** Of a kill of a pod: how long after the request its signal was sent, which waits for the API server and the runtime. */
  readonly waitedMs?: number;
  /** Of a kill with `damage`: what it did to which file, in words. */
  readonly damage?: string;
}

/** Selects the faults that match every property that is given, so `{}` selects all. An unknown ID is an error, and so is a set of IDs that are all unknown. */
export interface FaultSelector {
  readonly ids?: readonly string[];
  readonly types?: readonly FaultType[];
  readonly target?: string;
}

export interface FaultQuery {
  /** Also list the faults that have ended. The lab retains 1,000. */
  readonly includeEnded?: boolean;
  /** Only these. Default: all. */
  readonly ids?: readonly string[];
}

export interface ObjectReference {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** A JSON merge patch. With it, the object is patched instead of deleted. */
  readonly undoPatch?: string;
}

export interface SessionOptions {
  /** Pods of this namespace that start during the session get volumes that lose unsynced writes in a power-off. "" means all namespaces. */
  readonly volatileNamespace?: string | undefined;
}

/** The lab clears a session's faults when the session is closed or its client dies. */
export interface LabSession {
  readonly id: string;
  inject(fault: Fault, options?: InjectOptions): Promise<Injected>;
  /** The lab deletes or patches the API object when the session ends. */
  own(object: ObjectReference): Promise<void>;
  /** Keeps objects that another session owns until this one has ended too. Returns the UIDs of those that the lab is already deleting. */
  use(uids: readonly string[]): Promise<string[]>;
  /** Resolves when the lab has tried once to clear each fault; it keeps retrying those that failed. Idempotent. */
  close(): Promise<void>;
}

/** An HTTP CONNECT proxy that reaches the cluster's Services. `connectInside` (drivers/tunnels.ts) opens connections through it. */
export interface ServiceProxy {
  readonly server: {
    readonly socketPath?: string;
    readonly host?: string;
    readonly port?: number;
    readonly headers?: Readonly<Record<string, string>>;
  };
  readonly close: () => Promise<void>;
}

export interface Snapshot {
  readonly name: string;
  /** RFC 3339. */
  readonly savedAt: string;
}

/** What a lab may offer besides faults. */
export interface LabOperations {
  /** Resumes a paused process or node. */
  resume(target: string): Promise<Change>;
  /** Starts a process that is down. */
  start(target: string): Promise<Change>;
  /** Replaces a store member by a new one with an empty disk. */
  replace(target: string): Promise<Change>;
  powerOn(node: string): Promise<Change>;
  /** Reconnects two hosts, one host with all others, or all hosts. Unlike `clear`, it can end a part of a partition. */
  heal(host?: string, other?: string): Promise<Change>;
  /** Adds or drains nodes until the lab has this many. If `signal` aborts or the client disconnects during a drain, all nodes stay. */
  scale(nodes: number, options?: { readonly signal?: AbortSignal }): Promise<Change>;
  saveSnapshot(name: string): Promise<Snapshot>;
  listSnapshots(): Promise<Snapshot[]>;
  deleteSnapshot(name: string): Promise<void>;
  /** Traffic counters between hosts. */
  flows(): Promise<HostFlow[]>;
  /** The journal of an API server, store member or scheduler after a cursor; "" reads all of it. Rejects if the process is down. */
  readJournal(process: string, cursor: string): Promise<JournalPage>;
  /** The metrics of a control plane process, in Prometheus' text format. Rejects if the process is down. */
  readMetrics(process: string): Promise<string>;
  /** The targets of the running pods that match, sorted. Rejects with NOT_FOUND if there is none. */
  selectPods(selection: PodSelection): Promise<string[]>;
  openServiceProxy(): Promise<ServiceProxy>;
}

export interface Capabilities {
  readonly backend: BackendName;
  /** The supported faults, each with the targets that it accepts now. */
  readonly faults: Readonly<Partial<Record<FaultType, readonly string[]>>>;
  /** The faults that accept a pod, and those that accept a service account. */
  readonly podFaults?: readonly FaultType[];
  readonly serviceAccountFaults?: readonly FaultType[];
  /** The other operations reject with UNIMPLEMENTED. */
  readonly operations: readonly (keyof LabOperations)[];
}

export interface LabClient extends LabOperations {
  /** PIDs are those of the lab's PID namespace; `withHostPids` (drivers/connect.ts) translates them. */
  status(): Promise<LabStatus>;
  capabilities(): Promise<Capabilities>;
  events(options?: EventOptions): AsyncIterable<LabEvent>;
  /** Faults add up, and each ends by itself. Rejects with FAILED_PRECONDITION if the fault contradicts an active one. */
  inject(fault: Fault, options?: InjectOptions): Promise<Injected>;
  /** The faults that are in effect, oldest first, with their current hits. */
  faults(query?: FaultQuery): Promise<ActiveFault[]>;
  /** Returns one change for each selected fault. Rejects if one cannot be cleared yet; the lab then keeps retrying. */
  clear(selector: FaultSelector): Promise<Change[]>;
  openSession(options?: SessionOptions): Promise<LabSession>;
  /** Releases the client's connection or timers. It does not stop the lab. */
  close(): void;
}
