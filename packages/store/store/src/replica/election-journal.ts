// The journal of a member's roles and votes.
import type { Clock } from "@lenj/base";
import { Journal } from "@lenj/base/journal";
import { type ElectionEvent, noMember } from "@lenj/raft";
import type { Membership } from "../core/membership.js";

/** Members appear by name, or by hexadecimal ID if they have none. An unknown leader is "". */
export type RecordedElectionEvent = ElectionEvent<string>;

const eventsMax = 1_024;

export class ElectionJournal extends Journal<ElectionEvent, RecordedElectionEvent> {
  constructor(clock: Clock, members: Membership["list"]) {
    const nameOf = (id: bigint): string => (id === noMember ? "" : members().find((member) => member.id === id)?.name || id.toString(16));
    super(clock, eventsMax, (event) => {
      if (event.type === "role") return { ...event, leader: nameOf(event.leader) };
      return event.type === "vote" ? { ...event, candidate: nameOf(event.candidate) } : { ...event, voter: nameOf(event.voter) };
    });
  }
}
