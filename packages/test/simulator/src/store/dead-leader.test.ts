import { EventLoop } from "@lenj/virtual-world";
import { noHooks, reportPeerDown } from "@lenj/virtual-world/store";
import { Coverage } from "./checkers/coverage.js";
import { StoreObserver } from "./checkers/store-observer.js";
import { StoreCluster } from "./store-cluster.js";
import { deriveStoreOptions } from "./store-options.js";
import { callUnary, type Result } from "./workload/connection.js";
import { putOf } from "./workload/requests.js";

const calm = { lossPerMille: 0, stragglerPerMille: 0, clockSkew: 0, delayMs: [0, 1], fsyncMs: [1, 5], corruptCheckMs: 0 } as const;

it("writes that followers send to a leader which has just died take effect at the next one, within a second", async () => {
  const loop = new EventLoop(7);
  const options = { ...deriveStoreOptions(7), ...calm, members: 3, noticesDeaths: true };
  const cluster = new StoreCluster(loop, options, new StoreObserver(), noHooks, new Coverage());
  cluster.start();
  let leader = cluster.leader();
  while (leader === undefined) {
    await loop.runSettledUntil(loop.nowMs + 500, () => false);
    leader = cluster.leader();
  }
  reportPeerDown(cluster.network, leader.id, cluster.members, true);
  leader.crash();
  const answers: { readonly result: Result; readonly tookMs: number }[] = [];
  const writes = 200;
  for (let number = 0; number < writes; number += 1) {
    loop.after(number, () => {
      const calledMs = loop.nowMs;
      const follower = loop.pick(cluster.running());
      callUnary(follower, "/etcdserverpb.KV/Put", putOf(`k${number}`, "v").value, (result) =>
        answers.push({ result, tookMs: loop.nowMs - calledMs }),
      );
    });
  }
  await loop.runSettledUntil(loop.nowMs + 15_000, () => answers.length === writes);
  expect(answers.filter(({ result }) => "error" in result)).toEqual([]);
  expect(Math.max(...answers.map(({ tookMs }) => tookMs))).toBeLessThan(1_000);
  expect(cluster.leader()?.replica?.state.space.currentRevision).toBe(1 + writes);
});
