import type { ConfChange, ConfChangeSingle, Ready } from "@lenj/raft";
import { CommonFaults } from "../kernel/consensus/common-faults.js";
import { FaultSchedule } from "../kernel/fault-schedule.js";
import type { Cluster } from "./cluster.js";
import type { Member } from "./member.js";
import type { FaultKind } from "./raft-options.js";
import { ShortTerms } from "./short-terms.js";

const noContext = new Uint8Array(0);

/** Breaks things at random, one after the other, and repairs them all in the end. */
export class Nemesis extends FaultSchedule<FaultKind> {
  readonly #common: CommonFaults<Member>;
  readonly #shortTerms: ShortTerms;

  constructor(readonly cluster: Cluster) {
    super(cluster.loop, cluster.options);
    this.#common = new CommonFaults(cluster, this, [200, 6_000]);
    this.#shortTerms = new ShortTerms(cluster);
  }

  /** Ends all faults, and everybody runs. */
  override stop(): void {
    super.stop();
    this.#shortTerms.stop();
    this.#common.stop();
    for (const member of this.cluster.members) if (!member.isUp) member.start();
  }

  /** For faults that are timed by what members do. */
  onReady(member: Member, ready: Ready): void {
    this.#shortTerms.onReady(member, ready);
  }

  protected override inject(kind: FaultKind): void {
    const { loop, members } = this.cluster;
    const victim = loop.pick(members);
    switch (kind) {
      case "transfer":
        loop.pick(members).act((node) => node.transferLeadership(victim.id));
        break;
      case "membership":
        this.#changeMembership();
        break;
      case "short-terms":
        this.#shortTerms.allowFor(loop.between(4_000, 16_000));
        break;
      default:
        this.#common.inject(kind, victim, members);
    }
  }

  #changeMembership(): void {
    const { loop, members } = this.cluster;
    const membership = this.cluster.membership();
    if (membership === undefined) return;
    const isLeaving = membership.votersOutgoing.length > 0 && !membership.autoLeave;
    const count = isLeaving ? 0 : loop.between(1, 3);
    const changes = Array.from({ length: count }, (): ConfChangeSingle => {
      const target = loop.pick(members).id;
      return { type: loop.pick(["addVoter", "addVoter", "addLearner", "remove"] as const), memberID: target };
    });
    // A change that leaves nobody to vote is an error of the operator, not a fault.
    const next = new Set(membership.voters);
    for (const { type, memberID } of changes) {
      if (type === "addVoter") next.add(memberID);
      else next.delete(memberID);
    }
    if (next.size === 0) return;
    const transition = isLeaving || count === 1 ? "auto" : loop.pick(["auto", "jointImplicit", "jointExplicit"] as const);
    const change: ConfChange = { transition, changes, context: noContext };
    (this.cluster.leader() ?? loop.pick(members)).act((node) => node.proposeConfChange(change));
  }
}
