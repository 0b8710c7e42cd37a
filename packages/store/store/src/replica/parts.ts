// What a replica is configured with and assembled from.
import type { Clock, Logger, Random } from "@lenj/base";
import type { MemoryLog } from "@lenj/raft";
import type { StateMachine } from "../core/state-machine.js";
import type { Applied } from "./applier.js";
import type { DurableBackend, DurableLog, EntryArchive, NextTurn, PeerAddress, PeerTransport } from "./ports.js";
import type { RequestTimes } from "./request-times.js";

export interface ReplicaConfig {
  readonly memberID: bigint;
  readonly clusterID: bigint;
  readonly heartbeatMs: number;
  readonly electionTicks: number;
  /** See RaftConfig. */
  readonly idleHeartbeatTicks?: number;
  /** A write of the log that takes longer makes a leader hand over, and a member with peers refuse requests; an election timeout unless given. */
  readonly diskStallMs?: number;
  /** Applied entries between log truncations. */
  readonly snapshotCount: number;
  /** Entries kept behind a truncation for followers that lag a little. */
  readonly catchUpEntries: number;
  readonly maxRequestBytes: number;
  /** Deletions of so many keys are written down bit by bit; as many as make a pause that is worth avoiding unless given. */
  readonly deferredKeysMin?: number;
  /** Whom a member that joins can answer while its state does not name it yet. */
  readonly initialPeers?: readonly PeerAddress[];
}

export interface ReplicaParts {
  readonly clock: Clock;
  readonly nextTurn: NextTurn;
  readonly random: Random;
  readonly logger: Logger;
  readonly state: StateMachine;
  readonly backend: DurableBackend;
  readonly log: DurableLog;
  readonly memoryLog: MemoryLog;
  readonly transport: PeerTransport;
  /** Where applied entries are kept besides; none unless asked for. */
  readonly archive?: EntryArchive | undefined;
  /** Told where the time of requests goes; nobody unless asked for. */
  readonly times?: RequestTimes | undefined;
  /** Applied index and term of the loaded state. */
  readonly applied: Applied;
}
