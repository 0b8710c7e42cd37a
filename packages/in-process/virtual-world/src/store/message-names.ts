import type { Message } from "@lenj/raft";

/** As in the Raft paper, where it has the message. */
export const messageNames: Readonly<Record<Message["type"], string>> = {
  prop: "Propose",
  app: "AppendEntries",
  appResp: "response to AppendEntries",
  vote: "RequestVote",
  voteResp: "response to RequestVote",
  preVote: "PreVote",
  preVoteResp: "response to PreVote",
  snap: "InstallSnapshot",
  heartbeat: "Heartbeat",
  heartbeatResp: "response to Heartbeat",
  readIndex: "ReadIndex",
  readIndexResp: "response to ReadIndex",
  timeoutNow: "TimeoutNow",
  transferLeader: "TransferLeader",
};
