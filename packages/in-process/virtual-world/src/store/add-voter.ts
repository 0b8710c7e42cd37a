import { ConfChangeContext, type MemberRecord } from "@lenj/proto/raft";
import type { ConfChange } from "@lenj/raft";

/** The log of a new cluster begins with one of these for each member. */
export const addVoter = (member: MemberRecord): ConfChange => ({
  transition: "auto",
  changes: [{ type: "addVoter", memberID: member.id }],
  context: ConfChangeContext.encode({ requestId: 0n, member, promote: false, learnersMax: 0 }).finish(),
});
