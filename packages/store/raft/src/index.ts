export { decodeConfChange, encodeConfChange } from "./confchange/codec.js";
export { bootstrapLog } from "./core/bootstrap.js";
export { RaftNode } from "./core/raft-node.js";
export { isRaftError } from "./errors.js";
export { MemoryLog, type MemoryLogState } from "./log/memory-log.js";
export type {
  ConfChange,
  ConfChangeSingle,
  ConfChangeType,
  ConfState,
  ElectionEvent,
  Entry,
  EntryType,
  HardState,
  MemberID,
  Message,
  RaftStorage,
  ReadState,
  Ready,
  SnapMessage,
  Snapshot,
  SnapshotMetadata,
  Term,
} from "./types.js";
export { noMember } from "./types.js";
