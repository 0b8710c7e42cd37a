import { TestCluster } from "../testing/test-cluster.js";

const [a, b, c] = [1n, 2n, 3n];
const roles = (world: TestCluster): string[] => [a, b, c].map((id) => world.member(id).node.status().role);
const tickAll = (world: TestCluster, ...ids: bigint[]): void => {
  for (const id of ids) world.tick(id, 1);
  world.settle();
};

function started(): TestCluster {
  const world = new TestCluster({ voters: [a, b, c] });
  for (const id of [a, b, c]) world.member(id).act((node) => node.reportQuorum());
  return world;
}

it("elects two ticks after a quorum is connected, not after an election timeout", () => {
  const world = started();
  tickAll(world, a, b, c);
  expect(roles(world)).toEqual(["follower", "follower", "follower"]);
  tickAll(world, a, b, c);
  expect(roles(world)).toEqual(["leader", "follower", "follower"]);
});

it("lets the next one try where the first does not", () => {
  const world = started();
  for (let n = 0; n < 4; n += 1) tickAll(world, b, c);
  expect(roles(world)).toEqual(["follower", "leader", "follower"]);
});

it("leaves a leader alone that is heard in time", () => {
  const world = new TestCluster({ voters: [a, b, c] });
  world.member(c).act((node) => node.campaign());
  world.settle();
  world.member(a).act((node) => node.reportQuorum());
  for (let n = 0; n < 8; n += 1) tickAll(world, a, b, c);
  expect(roles(world)).toEqual(["follower", "follower", "leader"]);
  expect(world.member(a).node.status().term).toBe(1);
});
