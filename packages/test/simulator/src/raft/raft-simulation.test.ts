import type { RaftBugs } from "./member.js";
import { deriveOptions } from "./raft-options.js";
import { runSimulation } from "./raft-simulation.js";

const firstViolation = (bugs: RaftBugs, seeds: number): string | undefined => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violation } = runSimulation(deriveOptions(seed), { bugs });
    if (violation !== undefined) return violation;
  }
  return undefined;
};

describe("runSimulation()", () => {
  it("keeps every guarantee and repeats itself, seeds 1 to 20", () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const first = runSimulation(deriveOptions(seed));
      expect({ seed, violation: first.violation }).toEqual({ seed, violation: undefined });
      expect(first.linearizability).toBe("linearizable");
      expect(runSimulation(deriveOptions(seed)).traceHash).toBe(first.traceHash);
    }
  });

  // Seeds that broke a guarantee once: unelectable cluster after a removal, snapshot older than one's admission, reads in a joint
  // configuration of one, the only electable member never getting to ask.
  it.each([26, 112, 137, 20034, 31050])("keeps every guarantee on seed %i", (seed) => {
    expect(runSimulation(deriveOptions(seed)).violation).toBeUndefined();
  });

  const seeded: readonly (readonly [string, RaftBugs, number])[] = [
    ["votes for any log", { rules: { mayVoteFor: () => true } }, 30],
    ["old terms committed by counting (figure 8)", { rules: { mayCommitByCounting: () => true } }, 50],
    ["reads before a commit in the term", { rules: { mayAnswerReads: () => true } }, 150],
    ["a vote forgotten over a restart", { forgetVote: true }, 50],
    ["stale reads", { staleReads: true }, 10],
    ["answers sent before they are durable", { answerBeforePersist: true }, 50],
    ["an entry applied twice", { replayOneTooMany: true }, 100],
  ];
  it.each(seeded)("finds a seeded bug: %s", (_name, bugs, seeds) => {
    expect(firstViolation(bugs, seeds)).toBeDefined();
  });
});
