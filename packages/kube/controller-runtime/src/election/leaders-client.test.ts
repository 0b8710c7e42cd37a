import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type KubeObject, resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import { LeadersClient } from "./leaders-client.js";
import { runAsLeader } from "./run-as-leader.js";

const object = (name: string): KubeObject => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "default", name } });
const config = {
  namespace: "kube-system",
  name: "work",
  identity: "a",
  leaseDurationMs: 15_000,
  renewDeadlineMs: 10_000,
  retryPeriodMs: 2_000,
};

describe("LeadersClient", () => {
  it("LC1 writes while the lead is renewed, and no more once another may lead", async () => {
    const clock = new ManualClock();
    const client = new FakeApiClient({ clock });
    const leader = new LeadersClient(client, clock);
    await expect(leader.create(resources.configMaps, object("early"))).rejects.toThrow("another process may now be the leader");
    const stop = new AbortController();
    const election = { config, client, clock, random: new SeededRandom(1), logger: silentLogger, onRenewed: leader.leadUntil };
    const running = runAsLeader(election, () => {}, stop.signal);
    await settle(4);
    for (let passed = 0; passed < 30; passed += 1) {
      clock.advance(1_000);
      await settle(4);
    }
    const account = leader.alongside(client);
    await leader.create(resources.configMaps, object("leading"));
    await account.create(resources.configMaps, object("of-an-account"));
    // Nothing of the process runs for a while: the first thing that it does then is too late.
    clock.advance(12_000);
    await expect(leader.create(resources.configMaps, object("late"))).rejects.toThrow("another process may now be the leader");
    await expect(account.create(resources.configMaps, object("late-too"))).rejects.toThrow("another process may now be the leader");
    expect(client.objects(resources.configMaps).map(({ metadata }) => metadata?.name)).toEqual(["leading", "of-an-account"]);
    stop.abort();
    await running;
  });
});
