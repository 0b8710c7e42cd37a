// How a simulated member is watched and wrapped from outside. The store itself has no switch for either.
import type { Logger } from "@lenj/base";
import type { MemberID, Message, RaftNode, RaftStorage, Ready } from "@lenj/raft";
import type { Command } from "@lenj/store/core";
import type { DataFolder, LevelBackend, PartialStates, PeerAddress, QuarantineMark, Replica, ReplicaConfig } from "@lenj/store/testing";
import type { Peer } from "./peer.js";
import type { Network } from "./raft-network.js";
import type { SimulatedDisk } from "./simulated-disk.js";

/** What a checked member shows of itself. */
export interface ObservedMember {
  readonly id: MemberID;
  readonly isUp: boolean;
  readonly node: Pick<RaftNode, "status"> | undefined;
  /** Its log, as far as it is durable. */
  readonly memory: Pick<RaftStorage, "firstIndex" | "lastIndex" | "term"> | undefined;
  readonly applied: number;
  /** Canonical text of the state at `applied`; undefined when it cannot be told now. */
  describeState(): string | undefined;
}

/** It must not throw into the store. */
export interface MemberObserver {
  onRestart(member: ObservedMember): void;
  onReady(member: ObservedMember, ready: Ready): void;
  onMessageSent(member: ObservedMember, message: Message): void;
  whileProposing<T>(member: ObservedMember, command: Command, propose: () => T): T;
  onProposed(data: Uint8Array): void;
  /** The member failed for no reason that its disk or the cluster gave it. */
  onUnexpectedFailure(member: ObservedMember, reason: string): void;
}

/** Each wraps something that a member is given. */
export interface MemberHooks {
  /** What the receiver of snapshots takes for the applied index. */
  appliedIndex(index: number): number;
  folder(folder: DataFolder, disk: SimulatedDisk): DataFolder;
  /** The snapshots that the member is receiving. */
  partials(partials: PartialStates, disk: SimulatedDisk): PartialStates;
  /** The marker that its state is damaged. */
  mark(mark: QuarantineMark): QuarantineMark;
  /** Called with a replica before it starts. */
  onOpened(replica: Replica, backend: LevelBackend): void;
}

export const noHooks: MemberHooks = {
  appliedIndex: (index) => index,
  folder: (folder) => folder,
  partials: (partials) => partials,
  mark: (mark) => mark,
  onOpened: () => {},
};

export interface MemberOptions {
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  readonly leaseCheckpointEverySeconds: number;
  /** Between comparisons of the members' data; 0: never. */
  readonly corruptCheckMs: number;
  readonly batchIntervalMs?: number;
}

export interface MemberServices {
  readonly network: Network;
  readonly options: MemberOptions;
  /** In place of the default settings. */
  readonly replica?: Partial<ReplicaConfig>;
  readonly observer: MemberObserver | undefined;
  /** Takes over from the member when its process has failed. */
  readonly onFailed?: (error: unknown) => void;
  readonly hooks: MemberHooks;
  readonly logger: Logger;
  readonly peerAt: (url: string) => Peer | undefined;
  readonly peer: (id: bigint) => Peer | undefined;
  /** The members that an operator would name to one that joins. */
  readonly known: () => readonly PeerAddress[];
}
