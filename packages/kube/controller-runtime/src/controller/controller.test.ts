import { type LogFields, type Logger, SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { apiErrorFromBody, type Informer, InformerFactory, intercept, isWrite, type KubeObject, resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import { noQueueMetrics } from "../queue/queue-metrics.js";
import { defineController } from "./controller.js";
import { type ControllerDefinition, itself, watch } from "./definition.js";
import type { Plan } from "./plan.js";
import { isSameStatus } from "./same-status.js";
import { WriteHorizon } from "./write-horizon.js";

const key = { namespace: "shop", name: "web" };
const service = (extra: object = {}): KubeObject => ({ metadata: { ...key, ...extra } });

/** A controller of Services with the given plan; the clock stands still but for `pass`. */
async function start(
  plan: (object: KubeObject) => Plan,
  more: (configMaps: Informer<KubeObject>) => Partial<ControllerDefinition<{ object: KubeObject }>> = () => ({}),
) {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const informers = new InformerFactory({ client, clock, random: new SeededRandom(1), freeze: true });
  const events: string[] = [];
  const lines: (LogFields | undefined)[] = [];
  const logger: Logger = { ...silentLogger, child: () => logger, info: (_message, fields) => void lines.push(fields) };
  const services = informers.informer(resources.services);
  const configMaps = informers.informer(resources.configMaps);
  const loop = defineController(
    {
      // As with upstream's roles, only the informers may read.
      client: intercept(client, {
        unary: (request) => (isWrite(request) ? request.send(client) : Promise.reject(apiErrorFromBody(403, ""))),
      }),
      clock,
      logger,
      recorder: () => ({ event: (about, type, reason, message) => events.push(`${type} ${reason} ${about.kind} ${message}`) }),
      queueMetrics: () => noQueueMetrics,
    },
    {
      name: "test",
      component: "test-controller",
      resource: resources.services,
      apiVersion: "v1",
      kind: "Service",
      watches: [
        watch(services, itself),
        watch(configMaps, () => ["shop/web"], { predicate: (before, after) => before !== undefined && after === undefined }),
      ],
      observe: (name) => {
        const object = services.lister.getByKey(name);
        return object === undefined ? undefined : { object };
      },
      plan: ({ object }) => plan(object),
      ...more(configMaps),
    },
  );
  informers.start();
  loop.start();
  await settle(20);
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await settle(20);
  };
  const close = async (): Promise<void> => {
    await loop.close();
    await informers.close();
    await client.close();
  };
  return { client, configMaps, events, lines, pass, close };
}

const configMap = (name: string): KubeObject => ({ metadata: { namespace: "shop", name } });
const create = (name: string, because = "the test wants it") =>
  ({
    verb: "create",
    resource: resources.configMaps,
    object: configMap(name),
    because,
    report: { done: { reason: "Made", text: "Made: " }, failed: { reason: "NotMade", text: "Not made: " } },
  }) as const;

describe("defineController()", () => {
  const isB = (_: unknown, after: KubeObject | undefined): boolean => after?.metadata?.name === "b";
  const toWeb = (): string[] => ["shop/web"];
  it("calls onReconciled for the events that pass a watch's predicate", async () => {
    const reports: boolean[] = [];
    const run = await start(
      () => ({}),
      (configMaps) => ({
        watches: [watch(configMaps, toWeb, { predicate: isB })],
        observe: () => ({ object: service() }),
        onReconciled: (_: unknown, { isSuccess }: { isSuccess: boolean }) => reports.push(isSuccess),
      }),
    );
    await run.client.create(resources.configMaps, configMap("a"));
    await run.pass(0);
    expect(reports).toEqual([]);
    await run.client.create(resources.configMaps, configMap("b"));
    await run.pass(0);
    expect(reports).toEqual([true]);
    await run.close();
  });

  it("C4 logs a reconcile that decided something once, and none that changed nothing", async () => {
    const conditions = [{ type: "Stocked", status: "True", reason: "Made" }];
    const run = await start((object) => ({
      actions: "status" in object ? [] : [create("a"), create("b")],
      status: () => ({ conditions }),
    }));
    await run.client.create(resources.services, service());
    await run.pass(0);
    await run.client.patch(resources.services, key, { type: "merge", body: { metadata: { labels: { a: "b" } } } });
    await run.pass(1_000);
    expect(run.lines).toEqual([
      { kind: "Service", object: "shop/web", outcome: "create configmaps: the test wants it; Stocked is True (Made)" },
    ]);
    await run.close();
  });

  it("does what was planned in order, tells, and then writes the status", async () => {
    const run = await start(() => ({
      actions: [create("a"), { verb: "delete", resource: resources.configMaps, object: configMap("gone"), because: "it is in the way" }],
      status: (failure) => ({ loadBalancer: {}, conditions: failure === undefined ? [{ type: "Done" }] : [] }),
      events: [{ type: "Normal", reason: "Began", message: "now" }],
    }));
    await run.client.create(resources.services, service());
    await run.pass(0);
    expect(run.events.slice(0, 2)).toEqual(["Normal Began Service now", "Normal Made Service Made: a"]);
    const writes = run.client.calls.filter(({ verb }) => ["create", "delete", "update"].includes(verb));
    expect(writes.slice(1, 4).map(({ verb, subresource }) => subresource ?? verb)).toEqual(["create", "delete", "status"]);
    await run.close();
  });

  it("ends the plan at the first refusal, puts it into the status and tries again later", async () => {
    let isRefusing = true;
    const run = await start(() => ({
      actions: run.configMaps.lister.list().length === 0 ? [create("a"), create("b"), create("c")] : [],
      status: (failure) => ({ problem: failure?.error.message ?? "" }),
    }));
    run.client.onCall = ({ verb, resource, name }) => {
      if (isRefusing && verb === "create" && resource === "configmaps") throw new Error(`no quota for ${name}`);
    };
    await run.client.create(resources.services, service());
    await run.pass(0);
    const tried = () =>
      run.client.calls.filter(({ verb, resource }) => verb === "create" && resource === "configmaps").map(({ name }) => name);
    expect(new Set(tried())).toEqual(new Set(["a"]));
    expect(run.client.objects(resources.services)[0]).toMatchObject({ status: { problem: "no quota for a" } });
    isRefusing = false;
    await run.pass(1_000);
    expect(run.client.objects(resources.configMaps)).toHaveLength(3);
    expect(run.client.objects(resources.services)[0]).toMatchObject({ status: { problem: "" } });
    await run.close();
  });

  it("reconciles again when the predicate accepts a change, and with backoff while there is a problem", async () => {
    let plans = 0;
    let problem: string | undefined;
    const run = await start(() => {
      plans += 1;
      return problem === undefined ? {} : { problem };
    });
    await run.client.create(resources.services, service());
    await run.pass(0);
    await run.client.create(resources.configMaps, configMap("a"));
    await run.pass(60_000);
    expect(plans).toBe(1);
    problem = "nothing is left";
    await run.client.delete(resources.configMaps, { namespace: "shop", name: "a" });
    for (let round = 0; round < 3; round += 1) await run.pass(1_000);
    expect(plans).toBeGreaterThan(3);
    await run.close();
  });

  it("writes annotations with the status, and not after a failure", async () => {
    const annotations = { revision: "2" };
    const run = await start(() => ({
      actions: run.configMaps.lister.list().length === 0 ? [create("a")] : [],
      status: () => ({}),
      annotations,
    }));
    run.client.onCall = ({ verb, resource }) => {
      if (verb === "create" && resource === "configmaps") throw new Error("no quota");
    };
    await run.client.create(resources.services, service());
    await run.pass(0);
    expect(run.client.objects(resources.services)[0]?.metadata?.annotations).toBeUndefined();
    run.client.onCall = undefined;
    await run.pass(1_000);
    expect(run.client.objects(resources.services)[0]?.metadata).toMatchObject({ annotations });
    await run.close();
  });

  it("takes an action without a reason for a bug", async () => {
    const run = await start(() => ({ actions: [create("a", "")] }));
    await run.client.create(resources.services, service());
    await run.pass(0);
    expect(run.client.objects(resources.configMaps)).toEqual([]);
    await run.close();
  });

  it("W3 makes nothing twice where the answer was lost and the cache is late", async () => {
    let cached = (): number => 1;
    const run = await start(() => ({ actions: cached() === 0 ? [create(`attempt-${run.client.calls.length}`)] : [] }));
    cached = () => run.configMaps.lister.list().length;
    run.client.onCall = ({ verb, resource }) =>
      verb === "watch" && resource === "configmaps" ? { delayMs: 5_000 } : { isAnswerLost: verb === "create" && resource === "configmaps" };
    run.client.breakWatches();
    await run.client.create(resources.services, service());
    for (let passedMs = 0; passedMs < 10_000; passedMs += 100) await run.pass(100);
    expect(run.client.objects(resources.configMaps)).toHaveLength(1);
    await run.close();
  });

  it.each([
    [403, 10_000],
    [500, 600_000],
  ])("W4 continues after a failed write although every list fails with %d", async (code, withinMs) => {
    const run = await start(() => ({ actions: run.configMaps.lister.list().length === 0 ? [create("a")] : [] }));
    let creates = 0;
    run.client.onCall = ({ verb, resource }) => {
      if (verb === "list") throw apiErrorFromBody(code, "");
      if (verb === "create" && resource === "configmaps" && (creates += 1) === 1) throw apiErrorFromBody(503, "");
    };
    await run.client.create(resources.services, service());
    for (let step = 0; step < 100; step += 1) await run.pass(withinMs / 100);
    expect(run.client.objects(resources.configMaps)).toHaveLength(1);
    await run.close();
  });

  it("W3 changes nothing on what it saw before a change whose answer was lost", async () => {
    const run = await start(() => {
      const [known] = run.configMaps.lister.list();
      if (known === undefined || "data" in known) return {};
      const object = { ...known, data: { done: "yes" } };
      return { actions: [{ verb: "update", resource: resources.configMaps, object, because: "the test wants it" }] };
    });
    await run.client.create(resources.configMaps, configMap("a"));
    await run.pass(0);
    run.client.onCall = ({ verb, resource }) =>
      verb === "watch" && resource === "configmaps" ? { delayMs: 5_000 } : { isAnswerLost: verb === "update" && resource === "configmaps" };
    run.client.breakWatches();
    await run.client.create(resources.services, service());
    for (let passedMs = 0; passedMs < 10_000; passedMs += 100) await run.pass(100);
    const changes = run.client.calls.filter(({ verb, resource }) => verb === "update" && resource === "configmaps");
    expect(changes).toHaveLength(1);
    await run.close();
  });
});

describe("WriteHorizon", () => {
  function cacheAt(state: { revision: number; object?: KubeObject }): Informer<KubeObject> {
    const lister = { getByKey: () => state.object };
    return {
      resource: resources.pods,
      lister,
      get revision() {
        return state.revision;
      },
    } as unknown as Informer<KubeObject>;
  }

  it("waits until the cache has reached the last write and lost what was deleted", () => {
    const clock = new ManualClock();
    const pod: KubeObject = { metadata: { name: "a", uid: "1", resourceVersion: "7" } };
    const state: { revision: number; object?: KubeObject } = { revision: 5, object: pod };
    const horizon = new WriteHorizon([cacheAt(state)], clock);
    horizon.onWritten("web", resources.pods, pod);
    horizon.onDeleted("web", resources.pods, pod);
    horizon.onWritten("other", resources.secrets, { metadata: { resourceVersion: "99" } });
    expect([horizon.isReached("web"), horizon.isReached("other")]).toEqual([false, true]);
    state.revision = 8;
    expect(horizon.isReached("web")).toBe(false);
    state.object = { metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } };
    expect(horizon.isReached("web")).toBe(true);
  });

  it("believes a cache that stays behind for five minutes", () => {
    const clock = new ManualClock();
    const horizon = new WriteHorizon([cacheAt({ revision: 1 })], clock);
    horizon.onWritten("web", resources.pods, { metadata: { resourceVersion: "7" } });
    clock.advance(299_999);
    expect(horizon.isReached("web")).toBe(false);
    clock.advance(1);
    expect(horizon.isReached("web")).toBe(true);
  });
});

describe("isSameStatus()", () => {
  it("takes what is absent for zero, and minds no order of keys", () => {
    expect(isSameStatus({ a: 1, b: { c: 0 }, d: [] }, { a: 1 })).toBe(true);
    expect(isSameStatus(undefined, { replicas: 0 })).toBe(true);
    expect(isSameStatus({ replicas: 0 }, { replicas: 0, readyReplicas: 0 })).toBe(true);
    expect(isSameStatus(undefined, { replicas: 1 })).toBe(false);
    expect(isSameStatus({ a: 1, b: 2 }, { b: 2, a: 1 })).toBe(true);
    expect(isSameStatus({ conditions: [{ type: "A" }] }, { conditions: [{ type: "B" }] })).toBe(false);
  });
});

it("W5 a key waits until its cache shows that the last finalizer is gone, although the response has the old version", () => {
  const metadata = { ...key, uid: "1", resourceVersion: "7", deletionTimestamp: "2026-01-01T00:00:00Z" };
  let cached: KubeObject | undefined = { metadata: { ...metadata, finalizers: ["example.com/hold"] } };
  const cache = { resource: resources.pods, revision: 7, lister: { getByKey: () => cached } } as unknown as Informer<KubeObject>;
  const horizon = new WriteHorizon([cache], new ManualClock());
  horizon.onWritten("job", resources.pods, { metadata });
  expect(horizon.isReached("job")).toBe(false);
  cached = undefined;
  expect(horizon.isReached("job")).toBe(true);
});
