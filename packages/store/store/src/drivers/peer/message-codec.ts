// The messages of the core in the form of the wire (lenj.raft.v1), and back. Their fields have the same names in both.

import { allocBytes, asBytes } from "@lenj/base/bytes";
import {
  EntryType,
  MessageType,
  type Entry as WireEntry,
  Message as WireMessage,
  type SnapshotMetadata as WireSnapshot,
} from "@lenj/proto/raft";
import type { Entry, Message, SnapshotMetadata } from "@lenj/raft";
import { StoreError } from "../../core/errors.js";

const noBytes = allocBytes(0);

const wireType: Readonly<Record<Message["type"], MessageType>> = {
  prop: MessageType.MESSAGE_TYPE_PROP,
  app: MessageType.MESSAGE_TYPE_APP,
  appResp: MessageType.MESSAGE_TYPE_APP_RESP,
  heartbeat: MessageType.MESSAGE_TYPE_HEARTBEAT,
  heartbeatResp: MessageType.MESSAGE_TYPE_HEARTBEAT_RESP,
  readIndex: MessageType.MESSAGE_TYPE_READ_INDEX,
  readIndexResp: MessageType.MESSAGE_TYPE_READ_INDEX_RESP,
  vote: MessageType.MESSAGE_TYPE_VOTE,
  preVote: MessageType.MESSAGE_TYPE_PRE_VOTE,
  voteResp: MessageType.MESSAGE_TYPE_VOTE_RESP,
  preVoteResp: MessageType.MESSAGE_TYPE_PRE_VOTE_RESP,
  snap: MessageType.MESSAGE_TYPE_SNAP,
  timeoutNow: MessageType.MESSAGE_TYPE_TIMEOUT_NOW,
  transferLeader: MessageType.MESSAGE_TYPE_TRANSFER_LEADER,
};

export function encodeMessage(message: Message): WireMessage {
  return WireMessage.fromPartial({
    ...message,
    type: wireType[message.type],
    entries: "entries" in message ? message.entries.map(encodeEntry) : [],
    context: "context" in message ? asBytes(message.context) : noBytes,
    snapshot: message.type === "snap" ? encodeSnapshotMetadata(message.snapshot.metadata) : undefined,
  });
}

/** Throws DATA_DAMAGED for a type this version does not know. */
export function decodeMessage(wire: WireMessage): Message {
  const { from, to, term, index, logTerm, transfer, reject, rejectHint, commit, commitTerm, round, context } = wire;
  switch (wire.type) {
    case MessageType.MESSAGE_TYPE_PROP:
      return { type: "prop", from, to, term, entries: wire.entries.map(decodeEntry) };
    case MessageType.MESSAGE_TYPE_APP:
      return { type: "app", from, to, term, index, logTerm, entries: wire.entries.map(decodeEntry), commit };
    case MessageType.MESSAGE_TYPE_APP_RESP:
      return { type: "appResp", from, to, term, index, reject, rejectHint, logTerm };
    case MessageType.MESSAGE_TYPE_HEARTBEAT:
      return { type: "heartbeat", from, to, term, commit, round };
    case MessageType.MESSAGE_TYPE_HEARTBEAT_RESP:
      return { type: "heartbeatResp", from, to, term, round };
    case MessageType.MESSAGE_TYPE_READ_INDEX:
      return { type: "readIndex", from, to, term, context };
    case MessageType.MESSAGE_TYPE_READ_INDEX_RESP:
      return { type: "readIndexResp", from, to, term, context, index };
    case MessageType.MESSAGE_TYPE_VOTE:
      return { type: "vote", from, to, term, index, logTerm, transfer, commit, commitTerm };
    case MessageType.MESSAGE_TYPE_PRE_VOTE:
      return { type: "preVote", from, to, term, index, logTerm, transfer, commit, commitTerm };
    case MessageType.MESSAGE_TYPE_VOTE_RESP:
      return { type: "voteResp", from, to, term, reject, commit, commitTerm };
    case MessageType.MESSAGE_TYPE_PRE_VOTE_RESP:
      return { type: "preVoteResp", from, to, term, reject, commit, commitTerm };
    case MessageType.MESSAGE_TYPE_SNAP:
      return { type: "snap", from, to, term, snapshot: { metadata: decodeSnapshotMetadata(wire.snapshot), data: noBytes } };
    case MessageType.MESSAGE_TYPE_TIMEOUT_NOW:
      return { type: "timeoutNow", from, to, term };
    case MessageType.MESSAGE_TYPE_TRANSFER_LEADER:
      return { type: "transferLeader", from, to, term, transferee: wire.transferee };
    default:
      throw new StoreError("DATA_DAMAGED", `Cannot decode peer message: unknown type ${wire.type}`);
  }
}

function encodeEntry({ type, term, index, data }: Entry): WireEntry {
  return { type: type === "normal" ? EntryType.ENTRY_TYPE_NORMAL : EntryType.ENTRY_TYPE_CONF_CHANGE_V2, term, index, data: asBytes(data) };
}

function decodeEntry({ type, term, index, data }: WireEntry): Entry {
  return { type: type === EntryType.ENTRY_TYPE_NORMAL ? "normal" : "confChange", term, index, data };
}

export function encodeSnapshotMetadata(metadata: SnapshotMetadata): WireSnapshot {
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = metadata.confState;
  return {
    confState: {
      voters: [...voters],
      learners: [...learners],
      votersOutgoing: [...votersOutgoing],
      learnersNext: [...learnersNext],
      autoLeave,
    },
    index: metadata.index,
    term: metadata.term,
  };
}

export function decodeSnapshotMetadata(wire: WireSnapshot | undefined): SnapshotMetadata {
  const confState = wire?.confState ?? { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  return { confState, index: wire?.index ?? 0, term: wire?.term ?? 0 };
}
