import { TestCluster } from "../testing/test-cluster.js";
import type { Message, RaftConfig } from "../types.js";

const [a, b, c] = [1n, 2n, 3n];

function elected(config: Partial<RaftConfig> = {}): TestCluster {
  const cluster = new TestCluster({ voters: [a, b, c], config: { electionTicks: 5, idleHeartbeatTicks: 2, ...config } });
  cluster.timeOut(a);
  for (const id of [b, c]) cluster.tick(id, config.readOnly === "leaseBased" ? 5 : 0);
  cluster.drop(({ from }) => from !== a);
  cluster.settle();
  return cluster;
}

/** One character for each of the leader's ticks: "H" if it sends heartbeats. */
function heartbeats(cluster: TestCluster, ticks: number, isDelivered?: (message: Message) => boolean): string {
  return Array.from({ length: ticks }, () => {
    cluster.tick(a);
    const isSent = cluster.inTransit.some(({ type }) => type === "heartbeat");
    cluster.settle(isDelivered);
    cluster.drop(() => true);
    return isSent ? "H" : ".";
  }).join("");
}

const propose = (cluster: TestCluster): void => void cluster.member(a).act((node) => node.propose(Uint8Array.of(1)));

it("keeps its quorum with fewer heartbeats while idle", () => {
  expect(heartbeats(elected(), 20)).toBe(".H".repeat(10));
});

it("sends none while appends are acknowledged", () => {
  const cluster = elected();
  for (let round = 0; round < 20; round += 1) {
    propose(cluster);
    cluster.settle();
    expect(heartbeats(cluster, 1)).toBe(".");
  }
  expect(cluster.leaders()).toEqual([a]);
});

it("sends every heartbeat while a follower is silent", () => {
  expect(heartbeats(elected(), 6, ({ to }) => to !== c)).toBe(".HHHHH");
});

it("repeats a lost append at the next tick", () => {
  const cluster = elected();
  propose(cluster);
  cluster.drop(() => true);
  expect(heartbeats(cluster, 1)).toBe("H");
  expect(cluster.member(c).node.status().commit).toBe(2);
});

it("repeats the lost heartbeat of a read at the next tick", () => {
  const cluster = elected();
  cluster.member(a).act((node) => node.readIndex(Uint8Array.of(1)));
  cluster.drop(() => true);
  expect(heartbeats(cluster, 2)).toBe("H.");
});

it("sends every heartbeat when reads rely on a lease", () => {
  expect(heartbeats(elected({ readOnly: "leaseBased" }), 4)).toBe("HHHH");
});

it("refuses an interval that one lost heartbeat would turn into an election", () => {
  expect(() => elected({ idleHeartbeatTicks: 3 })).toThrow("less than half");
});
