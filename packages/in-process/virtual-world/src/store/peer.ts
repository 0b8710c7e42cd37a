import type { FetchStateRequest, SnapshotChunk, SnapshotReply } from "@lenj/proto/raft";
import type { MemberID } from "@lenj/raft";
import type { HashReport, Replica } from "@lenj/store/testing";

/** A store member as the simulated links see it. */
export interface Peer {
  readonly id: MemberID;
  readonly url: string;
  readonly isUp: boolean;
  readonly replica: Replica | undefined;
  /** Open streams. They break when the process ends. */
  readonly connections: Set<{ breakOff(): void }>;
  start(): void;
  crash(): void;
  whenRunning(action: () => void): void;
  runner(): (action: () => void) => void;
  renewLease(id: bigint): Promise<number | undefined>;
  leaseTimes(id: bigint): Promise<{ readonly remainingSeconds: number; readonly grantedSeconds: number } | undefined>;
  promote(id: bigint): Promise<void>;
  currentHash(revision: number): Promise<HashReport>;
  quarantine(majority: HashReport): Promise<boolean>;
  sendState(request: FetchStateRequest, write: (chunk: SnapshotChunk) => Promise<void>, onOver: (isComplete: boolean) => void): boolean;
  receiveState(chunks: AsyncIterable<SnapshotChunk>, reply: (reply: SnapshotReply) => void): Promise<void>;
}
