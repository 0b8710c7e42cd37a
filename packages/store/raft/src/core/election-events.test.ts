import { TestCluster, type TestClusterOptions } from "../testing/test-cluster.js";
import type { ElectionEvent, MemberID } from "../types.js";

/** The decisions on vote requests, after the candidates time out together. */
function votesAfter(candidates: readonly MemberID[], options: Partial<TestClusterOptions>): ElectionEvent[] {
  const events: ElectionEvent[] = [];
  const cluster = new TestCluster({
    voters: [1n, 2n, 3n],
    ...options,
    config: { ...options.config, onElectionEvent: (event) => events.push(event) },
  });
  for (const id of candidates) cluster.timeOut(id);
  cluster.settle();
  return events.filter(({ type }) => type === "vote");
}

it("reports that each member has one vote in a term (§5.2)", () => {
  const rejected = { term: 1, isPreVote: false, outcome: "rejected", reason: "alreadyVoted" };
  expect(votesAfter([1n, 2n], { config: { preVote: false } })).toMatchObject([
    { ...rejected, candidate: 1n },
    { outcome: "granted", candidate: 1n },
    { ...rejected, candidate: 2n },
    { ...rejected, candidate: 2n },
  ]);
});

it("reports the rejection of a candidate whose log is behind (§5.4.1)", () => {
  const log = [{ index: 1, term: 1, type: "normal", data: new Uint8Array() } as const];
  const rejected = { term: 2, isPreVote: true, candidate: 1n, outcome: "rejected", reason: "logBehind" };
  expect(
    votesAfter([1n], {
      logs: new Map([
        [2n, log],
        [3n, log],
      ]),
      terms: new Map([[1n, 1]]),
    }),
  ).toMatchObject([rejected, rejected]);
});
