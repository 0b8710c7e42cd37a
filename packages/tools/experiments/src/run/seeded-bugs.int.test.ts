// The real write load and the real judge against a real api-server, behind a proxy that seeds one bug at a time.
import { setTimeout as sleep } from "node:timers/promises";
import { TestServer } from "@lenj/apiserver/testing";
import { SeededRandom, SystemClock } from "@lenj/base";
import { type ApiClient, ApiError, resources, type WatchEvent } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { judge, type Verdict } from "../judge/judge.js";
import { Writers } from "./write-load.js";

type Counter = corev1.ConfigMap;
type Event = WatchEvent<Counter>;

/** Each member replaces one call. `pass` makes the real one. */
interface Proxy {
  readonly get?: (pass: () => Promise<Counter>) => Promise<Counter>;
  readonly list?: <List extends { items: Counter[] }>(pass: () => Promise<List>) => Promise<List>;
  readonly update?: (pass: (counter: Counter) => Promise<Counter>, counter: Counter) => Promise<Counter>;
  /** What to deliver in place of the event with this number, counted from 1 across reconnections. */
  readonly event?: (event: Event, number: number) => Event[];
}

const failure = (code: number, reason: string) => ({ kind: "Status", status: "Failure", code, reason, message: reason });
const gone: Event = { type: "ERROR", object: failure(410, "Expired") };
const timeout = (): ApiError => new ApiError(failure(504, "Timeout"));
const nameOf = (counter: Counter): string => counter.metadata?.name ?? "";

describe("the judge", () => {
  let server: TestServer;
  let runs = 0;

  beforeAll(async () => {
    server = await TestServer.start();
  }, 60_000);
  afterAll(() => server.close());

  /** Runs the load until the watch has had `eventsMin` events, or until three times as many updates were sent. */
  async function run(proxy: Proxy, eventsMin = 60): Promise<Verdict> {
    const { get = (pass) => pass(), list = (pass) => pass(), update = (pass, counter) => pass(counter), event = (one) => [one] } = proxy;
    let [events, updates] = [0, 0];
    const client = {
      create: server.create.bind(server),
      get: (...args: Parameters<ApiClient["get"]>) => get(() => server.get<Counter>(...args)),
      list: (...args: Parameters<ApiClient["list"]>) => list(() => server.list<Counter>(...args)),
      update: (_: unknown, counter: Counter) => {
        updates++;
        return update((sent) => server.update(resources.configMaps, sent), counter);
      },
      watch: async function* (...args: Parameters<ApiClient["watch"]>) {
        for await (const one of server.watch<Counter>(...args)) yield* event(one, ++events);
      },
    } as unknown as ApiClient;
    const startMs = performance.now();
    const nowMs = (): number => performance.now() - startMs;
    const writers = new Writers({
      load: { clients: 3, perSecond: 300, timeoutMs: 60_000 },
      client,
      clock: new SystemClock(),
      namespace: `run-${++runs}`,
      nowMs,
    });
    await writers.prepare();
    writers.start();
    while (events < eventsMin && updates < 6 * eventsMin) await sleep(10);
    const history = await writers.finish(true);
    const lab = { faultsInjected: 0, workloadsChecked: 0, workloadsSkipped: [], problems: [], timeline: [] };
    return judge({ ...lab, seed: 1, startedAt: "", requests: [], history, endedMs: 0, healedMs: 0 }, { healedWithinMs: 1 });
  }

  async function expectFailure(proxy: Proxy, pattern: RegExp): Promise<string[]> {
    const { result, violations } = await run(proxy);
    const texts = violations.map(({ text }) => text).filter((text) => !text.startsWith("and "));
    expect(result).toBe("FAILED");
    expect(texts.filter((text) => !pattern.test(text))).toEqual([]);
    return texts;
  }

  /** Returns each counter as it was one write earlier. */
  function oneWriteOld(): { readonly update: NonNullable<Proxy["update"]>; readonly older: (counter: Counter) => Counter } {
    const previous = new Map<string, Counter>();
    return {
      update: async (pass, counter) => {
        const written = await pass(counter);
        previous.set(nameOf(counter), { ...counter, data: { value: String(Number(counter.data?.["value"]) - 1) } });
        return written;
      },
      older: (counter) => previous.get(nameOf(counter)) ?? counter,
    };
  }

  it("passes a correct api-server", async () => {
    const verdict = await run({});
    expect(verdict).toMatchObject({ result: "PASSED", violations: [], inconclusive: [] });
    expect(verdict.writes?.watchEvents).toBe(verdict.writes?.acknowledged);
    expect(verdict.writes?.reads).toBeGreaterThan(60);
  }, 60_000);

  it("passes a correct api-server whose requests time out, arrive late and lose their watch", async () => {
    const random = new SeededRandom(1);
    const late: Promise<unknown>[] = [];
    const unreliable = async <T>(pass: () => Promise<T>): Promise<T> => {
      const choice = random.below(12);
      if (choice === 0) late.push(sleep(random.below(100)).then(pass).catch(timeout));
      if (choice === 1) await pass().catch(timeout);
      if (choice <= 2) throw timeout();
      await sleep(random.below(5));
      return await sleep(random.below(5), await pass());
    };
    let isPrepared = false;
    const verdict = await run(
      {
        get: unreliable,
        list: (pass) => (isPrepared ? unreliable(pass) : pass().finally(() => (isPrepared = true))),
        update: (pass, counter) => unreliable(() => pass(counter)),
        event: (event, number) =>
          number % 40 === 0 ? [gone] : number % 17 === 0 ? [{ type: "ERROR", object: failure(500, "") }] : [event],
      },
      200,
    );
    await Promise.all(late);
    expect(verdict).toMatchObject({ result: "PASSED", violations: [] });
    expect(verdict.writes?.unknown).toBeGreaterThan(10);
  }, 120_000);

  it("fails when every 15th write is acknowledged and not stored, and calls it lost", async () => {
    let [writes, dropped] = [0, 0];
    const update: Proxy["update"] = async (pass, counter) => {
      if (nameOf(counter) === "shared" || ++writes % 15 !== 0) return await pass(counter);
      dropped++;
      return counter;
    };
    expect(await expectFailure({ update }, /^writer-\d: the acknowledged write of \d+ was lost/)).toHaveLength(dropped);
  }, 60_000);

  it("fails when a watch drops events", async () => {
    const event: Proxy["event"] = (one, number) => (number === 10 || number === 20 ? [] : [one]);
    expect(await expectFailure({ event }, /a watch missed the change/)).toHaveLength(2);
  }, 60_000);

  it("fails when a watch swaps events", async () => {
    const held: Event[] = [];
    const event: Proxy["event"] = (one, number) => (number === 10 && held.push(one) ? [] : [one, ...held.splice(0)]);
    expect(await expectFailure({ event }, /a watch delivered resourceVersion \d+ after \d+/)).toHaveLength(1);
  }, 60_000);

  it.each([
    ["before", 5],
    ["after", 25],
  ])(
    "fails when a watch drops five events %s it ends once with 410",
    async (_, first) => {
      const event: Proxy["event"] = (one, number) => (number === 20 ? [gone] : number >= first && number < first + 5 ? [] : [one]);
      expect(await expectFailure({ event }, /a watch missed the change/)).toHaveLength(5);
    },
    60_000,
  );

  it("fails when every GET is one write old", async () => {
    const { update, older } = oneWriteOld();
    await expectFailure({ update, get: (pass) => pass().then(older) }, /a stale read returned/);
  }, 60_000);

  it("fails when every LIST is one write old", async () => {
    const { update, older } = oneWriteOld();
    const list: Proxy["list"] = (pass) => pass().then((found) => ({ ...found, items: found.items.map(older) }));
    await expectFailure({ update, list }, /a stale read returned|was lost: the object holds/);
  }, 60_000);

  it("fails when resourceVersion is not checked", async () => {
    const update: Proxy["update"] = (pass, { metadata: { resourceVersion: _, ...metadata } = {}, ...rest }) => pass({ ...rest, metadata });
    const texts = await expectFailure({ update }, /^shared: /);
    expect(texts).toContainEqual(expect.stringContaining("succeeded with the same resourceVersion precondition"));
  }, 60_000);

  it("fails when an update that lost against an identical one is acknowledged as its own", async () => {
    const update: Proxy["update"] = (pass, counter) =>
      pass(counter).catch(async (error: unknown) => {
        const stored = await server.get<Counter>(resources.configMaps, { namespace: `run-${runs}`, name: nameOf(counter) });
        return stored.data?.["value"] === counter.data?.["value"] ? stored : Promise.reject(error);
      });
    await expectFailure({ update }, /^shared: more than one update from \d+ to \d+ succeeded/);
  }, 60_000);

  it("is inconclusive when no write gets through", async () => {
    expect(await run({ update: () => Promise.reject(timeout()) }, 5)).toMatchObject({ result: "INCONCLUSIVE", passed: false });
  }, 60_000);
});
