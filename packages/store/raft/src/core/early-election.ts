// Followers that know better than to wait for the election timeout, which is for guessing that there is no leader: their leader's process is
// gone, or they have just started and would have heard of one.
//
// G1. Followers ask for votes one after the other, in the order of their ids, so that they do not split the vote; the first leaves the
//     others time to learn it too, for those who have not still keep their promise to the leader. Who cannot win is overtaken by the next.
// G2. One sign of life from a leader, and all is as before.
// Upstream has MsgForgetLeader, which leaves it to the embedder who campaigns and when, and lets the ticks of a start pass at once
// (etcdserver, adjustTicks).

import { voterIDs } from "../confchange/membership.js";
import { type MemberID, noMember } from "../types.js";
import type { RaftCore } from "./raft-core.js";

const ticksApart = 2;

export function onLeaderGone(core: RaftCore, id: MemberID): void {
  const { role, config } = core;
  if (role.name !== "follower" || role.leaderID !== id || id === noMember) return;
  if (!mayCampaignEarly(core)) return;
  config.logger.info("The leader's address refuses connections", { member: core.id.toString(), leader: id.toString() });
  role.leaderID = noMember;
  campaignInTurn(core, id);
}

export function onQuorumConnected(core: RaftCore): void {
  const { role } = core;
  if (role.name === "follower" && role.leaderID === noMember && mayCampaignEarly(core)) campaignInTurn(core, noMember);
}

/** With lease reads the promise to a leader is also that it may answer without asking, and what is known here may be wrong. */
const mayCampaignEarly = ({ config }: RaftCore): boolean => config.readOnly !== "leaseBased";

function campaignInTurn(core: RaftCore, gone: MemberID): void {
  const before = voterIDs(core.membership).filter((voter) => voter !== gone && voter < core.id).length;
  core.campaignAtTick = core.ticks + ticksApart * (1 + before);
}
