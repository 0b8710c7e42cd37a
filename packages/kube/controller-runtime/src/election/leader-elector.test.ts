import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import type { coordinationv1 } from "@lenj/proto/k8s";
import { LeaderElector } from "./leader-elector.js";

const key = { namespace: "kube-system", name: "kube-controller-manager" };

function candidate(client: FakeApiClient, clock: ManualClock, identity: string, logger = silentLogger): LeaderElector {
  const config = { ...key, identity, leaseDurationMs: 15_000, renewDeadlineMs: 10_000, retryPeriodMs: 2_000 };
  return new LeaderElector({ config, client, clock, random: new SeededRandom(7), logger });
}

async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 500) {
    clock.advance(500);
    await settle(4);
  }
}

async function setUp() {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const first = candidate(client, clock, "first");
  const second = candidate(client, clock, "second");
  await first.acquire(new AbortController().signal);
  let isSecondLeading = false;
  const stop = new AbortController();
  const waiting = second.acquire(stop.signal).then(
    () => (isSecondLeading = true),
    () => false,
  );
  const lease = (): coordinationv1.Lease | undefined => client.objects<coordinationv1.Lease>(resources.leases)[0];
  return { clock, client, first, second, waiting, stop, lease, isSecondLeading: () => isSecondLeading };
}

describe("LeaderElector", () => {
  it("warns of a failure that lasts, at most once in each renew deadline", async () => {
    const clock = new ManualClock();
    const client = new FakeApiClient({ clock });
    client.onCall = () => {
      throw new Error("failed calling webhook");
    };
    const [warn, stop] = [jest.fn(), new AbortController()];
    const waiting = candidate(client, clock, "first", Object.create(silentLogger, { warn: { value: warn } })).acquire(stop.signal);
    await pass(clock, 9_000);
    expect(warn).not.toHaveBeenCalled();
    await pass(clock, 21_000);
    expect(warn.mock.calls.map(([, { error }]) => error)).toEqual(["failed calling webhook", "failed calling webhook"]);
    stop.abort();
    await expect(waiting).rejects.toThrow();
  });

  it("LE1 keeps others out while the leader renews", async () => {
    const { clock, first, stop, waiting, isSecondLeading, lease } = await setUp();
    const release = new AbortController();
    const holding = first.hold(release.signal);
    await pass(clock, 60_000);
    expect(isSecondLeading()).toBe(false);
    expect(lease()?.spec).toMatchObject({
      holderIdentity: "first",
      leaseDurationSeconds: 15,
      leaseTransitions: 0,
      acquireTime: "2026-01-01T00:00:00.000000Z",
    });
    release.abort();
    stop.abort();
    await Promise.all([holding, waiting]);
  });

  it("renews with one call, and reads the lease again when somebody else wrote to it", async () => {
    const { clock, client, first, stop, lease } = await setUp();
    stop.abort();
    const verbs: string[] = [];
    client.onCall = ({ verb }) => void verbs.push(verb);
    const release = new AbortController();
    const holding = first.hold(release.signal);
    await pass(clock, 4_500);
    expect(verbs).toEqual(["update", "update"]);
    client.onCall = undefined;
    await client.patch(resources.leases, key, { type: "merge", body: { metadata: { labels: { seen: "yes" } } } });
    client.onCall = ({ verb }) => void verbs.push(verb);
    await pass(clock, 2_000);
    expect(verbs.slice(2)).toEqual(["update", "get", "update"]);
    expect(lease()?.metadata?.labels).toEqual({ seen: "yes" });
    release.abort();
    await holding;
  });

  it("LE1 lets another take over a lease that was not renewed for its duration", async () => {
    const { clock, isSecondLeading, lease } = await setUp();
    await pass(clock, 14_000);
    expect(isSecondLeading()).toBe(false);
    await pass(clock, 8_000);
    expect(isSecondLeading()).toBe(true);
    expect(lease()?.spec).toMatchObject({ holderIdentity: "second", leaseTransitions: 1 });
  });

  it("LE2 goes on after a time without an answer, however long, when nobody else has led", async () => {
    const { clock, client, first, stop, lease } = await setUp();
    stop.abort();
    client.onCall = () => {
      throw new Error("no route");
    };
    const release = new AbortController();
    const holding = first.hold(release.signal);
    await pass(clock, 60_000);
    client.onCall = undefined;
    await pass(clock, 3_000);
    expect(lease()?.spec).toMatchObject({ holderIdentity: "first", leaseTransitions: 0, renewTime: "2026-01-01T00:01:02.000000Z" });
    release.abort();
    await holding;
  });

  it.each([
    ["goes on leading", false],
    ["stops when another one has led meanwhile", true],
  ])("LE2 after a sleep of the whole machine it %s", async (_, isLedMeanwhile) => {
    const { clock, client, first, stop, waiting, isSecondLeading, lease } = await setUp();
    let isLost = false;
    const release = new AbortController();
    const holding = first.hold(release.signal).then(() => (isLost = !release.signal.aborted));
    await pass(clock, 3_000);
    if (!isLedMeanwhile) stop.abort();
    else
      await client.patch(resources.leases, key, { type: "merge", body: { spec: { holderIdentity: "third", leaseDurationSeconds: 60 } } });
    clock.advance(60_000);
    await settle(4);
    await pass(clock, 12_000);
    expect([isLost, lease()?.spec?.holderIdentity]).toEqual([isLedMeanwhile, isLedMeanwhile ? "third" : "first"]);
    expect(isSecondLeading()).toBe(false);
    release.abort();
    stop.abort();
    await Promise.all([holding, waiting]);
  });

  it("leads within a second of an api-server that starts, and does not press one that stays away", async () => {
    const clock = new ManualClock();
    let calls = 0;
    const client = new FakeApiClient({
      clock,
      onCall: () => {
        calls += 1;
        if (clock.monotonicMs() < 1_000) throw new Error("connection refused");
      },
    });
    let isLeading = false;
    void candidate(client, clock, "first")
      .acquire(new AbortController().signal)
      .then(() => (isLeading = true));
    await pass(clock, 2_000);
    expect(isLeading).toBe(true);
    expect(calls).toBeLessThan(8);
    client.onCall = () => {
      calls += 1;
      throw new Error("connection refused");
    };
    void candidate(client, clock, "second").acquire(new AbortController().signal);
    await pass(clock, 10_000);
    calls = 0;
    await pass(clock, 60_000);
    expect(calls).toBeLessThanOrEqual(30);
  });

  it("LE4 releases the lease when it stops in order", async () => {
    const { clock, first, isSecondLeading, lease } = await setUp();
    const release = new AbortController();
    const holding = first.hold(release.signal);
    await pass(clock, 4_000);
    release.abort();
    await holding;
    expect(lease()?.spec).toMatchObject({ holderIdentity: "", leaseDurationSeconds: 1 });
    await pass(clock, 5_000);
    expect(isSecondLeading()).toBe(true);
  });
});
