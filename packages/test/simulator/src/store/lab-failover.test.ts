import { resources } from "@lenj/client";
import { problemsOf } from "@lenj/lab";
import { advance, applyWeb, createConfigMap, eventsOf, leaderOf, podsOf, rolledOut, until } from "@lenj/virtual-lab/testing/lab-helpers";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";
import { StoreObserver } from "./checkers/store-observer.js";

jest.setTimeout(120_000);
const raftChecker = new StoreObserver();
let lab: VirtualLab;

const healthy = (): Promise<void> =>
  until(lab, "a healthy lab", async () => {
    const status = await lab.observer.lab.status();
    return problemsOf(status).length === 0 && status.processes.every(({ store }) => !store?.lag);
  });

beforeAll(async () => {
  lab = await startVirtualLab({ seed: 3, apiServers: 2, evictionAfterSeconds: 2, raftChecker });
  await lab.finish(applyWeb(lab, 1));
  await rolledOut(lab);
});
afterEach(async () => {
  await lab.finish(lab.user.lab.clear({}));
  await healthy();
  expect(raftChecker.violation).toBeUndefined();
  expect(raftChecker.invariants.committed).toBeGreaterThan(100);
});
afterAll(() => lab.close());

it("finishes a rollout while the store leader and an API server are down", async () => {
  const leader = await leaderOf(lab);
  await lab.finish(applyWeb(lab, 2));
  await advance(lab, 20);
  for (const target of [leader, "apiserver-1"]) await lab.user.lab.inject({ type: "kill", target, hold: true });
  await lab.runUntil(lab.clock.monotonicMs() + 5_000, () => lab.lastEvent.endsWith("RequestVote"));
  expect(lab.lastEvent).toMatch(/^store-\d → store-\d RequestVote$/);
  await rolledOut(lab);
  await advance(lab, 500);
  expect((await podsOf(lab)).map(({ spec }) => spec?.containers[0]?.image)).toEqual(Array(3).fill("lenj.local/web:2"));
  expect(await eventsOf(lab)).toContainEqual(expect.stringContaining(`${await leaderOf(lab)} is the store leader in term`));
});

it.each(["partition", "pause"] as const)("accepts a write after a %s of the store leader", async (type) => {
  const { elections } = raftChecker.invariants;
  await lab.user.lab.inject({ type, target: await leaderOf(lab) });
  await lab.finish(createConfigMap(lab, type));
  expect(raftChecker.invariants.elections).toBeGreaterThan(elections);
});

it("refuses writes without a quorum, keeps pods running and observable, and recovers", async () => {
  for (const target of ["store-1", "store-2"]) await lab.user.lab.inject({ type: "kill", target, hold: true });
  await until(lab, "the API to stop responding", async () => !(await lab.observer.lab.status()).apiAnswers);
  await expect(lab.finish(createConfigMap(lab, "refused"))).rejects.toMatchObject({ code: 504 });
  const [pod] = await podsOf(lab);
  expect(await lab.finish(lab.fetch(`http://${pod?.status?.podIP}:8080/`))).toMatchObject({ status: 200 });
  const stores = (await lab.observer.lab.status()).processes.filter(({ kind }) => kind === "store");
  expect(stores).toMatchObject([{ role: "unknown" }, { role: "unknown" }, { store: { hasLeader: false } }]);
  await lab.user.lab.start("store-1");
  await lab.finish(applyWeb(lab, 1));
  await rolledOut(lab);
});

it("moves the pods of a lost node", async () => {
  const target = (await podsOf(lab))[0]?.spec?.nodeName ?? "";
  await lab.user.lab.inject({ type: "power-off", target });
  await until(lab, "the eviction", async () => (await podsOf(lab)).every(({ spec }) => spec?.nodeName !== target));
  await rolledOut(lab);
  expect(await eventsOf(lab)).toEqual(
    expect.arrayContaining([`${target} is not Ready any more`, expect.stringContaining("is being evicted")]),
  );
});

it("sends a snapshot to a member that missed more than the log holds", async () => {
  await lab.user.lab.inject({ type: "kill", target: "store-3", hold: true });
  await lab.finish(createConfigMap(lab, "before"));
  const etcd = lab.user.etcd();
  for (let round = 0; round < 4; round++) {
    await lab.finish(Promise.all(Array.from({ length: 300 }, () => etcd.put({ key: Buffer.from("filler") }))));
    await advance(lab, 500);
  }
  await etcd.close();
  await lab.user.lab.start("store-3");
  await healthy();
  expect(lab.logs("store-3").join()).toContain("Received snapshot");
  expect((await lab.observer.client.list(resources.pods)).items).toEqual((await lab.finish(lab.user.client.list(resources.pods))).items);
});
