// Watches from before the cache's history: the gap comes from the store, and the rest from the cache.
import { isStatusError, newExpired } from "@lenj/apimachinery";
import { SeededRandom } from "@lenj/base";
import { encodeUTF8 } from "@lenj/base/bytes";
import { eventually } from "@lenj/base/testing";
import { emptyListOptions, type ListOptions } from "../core/list-options.js";
import { StorageError } from "../core/storage.js";
import { MemoryStorage } from "../testing/memory-storage.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { watchObjects } from "./watch.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A store that knows what its watchers must see. */
class Store extends MemoryStorage {
  readonly #changes: { name: string; revision: number; before: string | undefined; after: string | undefined }[] = [];
  replays = 0;
  beforeReplayed: () => Promise<void> | void = () => {};

  /** Sets the label `app`, or deletes the object. */
  async set(name: string, app: string | undefined, bytes = 0): Promise<void> {
    const key = `/registry/configmaps/default/${name}`;
    const last = this.#changes.findLast((change) => change.name === name);
    if (app === undefined && last?.after === undefined) return;
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "default", labels: { app } } };
    const value = encodeUTF8(JSON.stringify({ ...object, data: { padding: "x".repeat(bytes) } }));
    const expected = last?.after === undefined ? 0 : last.revision;
    this.#changes.push({ name, revision: this.revision + 1, before: last?.after, after: app });
    await (app === undefined ? this.delete(key, expected) : this.replace(key, value, expected));
  }

  expected(from: number, isSelected = (_name: string, _app: string): boolean => true): string[] {
    return this.#changes.flatMap(({ name, revision, before, after }) => {
      const [wasIn, isIn] = [before, after].map((app) => app !== undefined && isSelected(name, app));
      if (revision <= from || (!wasIn && !isIn)) return [];
      return isIn ? `${wasIn ? "MODIFIED" : "ADDED"} ${name}=${after}@${revision}` : `DELETED ${name}=${before}@${revision}`;
    });
  }

  override async *watch(prefix: string, after: number, signal: AbortSignal, { isReplay = false } = {}): ReturnType<MemoryStorage["watch"]> {
    if (isReplay) this.replays += 1;
    for await (const message of super.watch(prefix, after, signal)) {
      if (isReplay) await this.beforeReplayed();
      yield message;
    }
  }
}

/** What a watch has delivered so far, including how it ended. */
function follow(server: TestAssembly, from: number, options: Partial<ListOptions> = {}): string[] {
  const seen: string[] = [];
  const call = server.call("configmaps");
  const intercepted = { info: {} as never, user: call.user, signal: call.signal, beforeResponse: [] };
  const all = { ...emptyListOptions, watch: true, resourceVersion: String(from), ...options };
  (async () => {
    for await (const item of watchObjects(server.handlerContext, { ...call, intercepted }, all)) {
      const { name, labels, resourceVersion } = item.type === "BOOKMARK" ? {} : (item.state.object.metadata ?? {});
      seen.push(item.type === "BOOKMARK" ? `BOOKMARK ${item.revision}` : `${item.type} ${name}=${labels?.["app"]}@${resourceVersion}`);
    }
  })().then(
    () => seen.push("end"),
    (error: unknown) => seen.push(isStatusError(error, "Expired") ? "410" : String(error)),
  );
  return seen;
}

async function expectSeen(seen: string[], expected: string[]): Promise<void> {
  await eventually("the events", () => seen.length >= expected.length || seen.includes("410") || seen.includes("end"));
  expect(seen).toEqual(expected);
}

/** a is written at the revisions 2, 3 and 4, before the server starts. */
async function restarted(): Promise<TestAssembly & { store: Store }> {
  const store = new Store();
  for (const app of ["web", "db", "web"]) await store.set("a", app);
  return { ...(await startTestAssembly({ storage: store })), store };
}

const selections: readonly [Partial<ListOptions>, (name: string, app: string) => boolean][] = [
  [{}, () => true],
  [{ labelSelector: "app=web" }, (_, app) => app === "web"],
  [{ fieldSelector: "metadata.name=o1" }, (name) => name === "o1"],
  [{ labelSelector: "app!=web", fieldSelector: "metadata.name!=o2" }, (name, app) => app !== "web" && name !== "o2"],
];

it.each([1, 2, 3, 4, 5, 6])("delivers every change once and in order, while writes go on and the cache forgets (seed %i)", async (seed) => {
  const random = new SeededRandom(seed);
  const store = new Store();
  const write = async (): Promise<void> => {
    // The large ones divide the history into several spans.
    await store.set(`o${random.below(5)}`, ["web", "db", undefined][random.below(3)], random.below(25) === 0 ? 700_000 : 0);
    if (random.below(4) === 0) await store.create(`/registry/elsewhere/${store.revision}`, new Uint8Array());
  };
  for (let count = 0; count < 200; count += 1) await write();
  await using server = await startTestAssembly({ storage: store });
  store.beforeReplayed = () => (random.below(10) === 0 ? turn() : undefined);
  const watches: { seen: string[]; expected: () => string[] }[] = [];
  for (let step = 0; step < 300; step += 1) {
    await write();
    if (random.below(3) === 0) await turn();
    if (step === 250) server.clock.advance(160_000);
    if (random.below(8) > 0) continue;
    const from = 1 + random.below(store.revision);
    const [options, isSelected] = selections[random.below(selections.length)] as (typeof selections)[number];
    watches.push({ seen: follow(server, from, options), expected: () => store.expected(from, isSelected) });
  }
  for (const { seen, expected } of watches) await expectSeen(seen, expected());
  expect(store.replays).toBeGreaterThan(1);
});

it("reads nothing at a start, once for watches that return together, and again after it has let go", async () => {
  await using server = await restarted();
  follow(server, 4);
  await turn();
  expect(server.store.replays).toBe(0);
  const watches = Array.from({ length: 100 }, (_, at) => [follow(server, 1 + (at % 3)), server.store.expected(1 + (at % 3))] as const);
  for (const [seen, expected] of watches) await expectSeen(seen, expected);
  expect(server.store.replays).toBe(1);
  server.clock.advance(30_000);
  await expectSeen(follow(server, 3), ["MODIFIED a=web@4"]);
  expect(server.store.replays).toBe(2);
});

it("responds with 410 from before a compaction, and resumes from it", async () => {
  await using server = await restarted();
  server.store.compact(3);
  await expectSeen(follow(server, 2), ["410"]);
  await expectSeen(follow(server, 3), ["MODIFIED a=web@4"]);
});

it("responds with 410 if a past state cannot be decoded", async () => {
  const store = new Store();
  await store.create("/registry/configmaps/default/a", encodeUTF8("k8s:enc:aescbc:v1:retired:"));
  await store.delete("/registry/configmaps/default/a", 2);
  await using server = await startTestAssembly({ storage: store });
  await expectSeen(follow(server, 1), ["410"]);
});

it("waits for a store that is unavailable", async () => {
  await using server = await restarted();
  server.store.beforeReplayed = () =>
    server.store.replays === 1 ? Promise.reject(new StorageError("UNAVAILABLE", "no leader")) : undefined;
  const seen = follow(server, 3);
  await turn();
  server.clock.advance(1_000);
  await expectSeen(seen, ["MODIFIED a=web@4"]);
});

describe("while the history is being read", () => {
  async function stalled(options: Partial<ListOptions>): Promise<TestAssembly & { seen: string[]; release: () => void }> {
    const server = await restarted();
    let release!: () => void;
    const released = new Promise<void>((resolve) => (release = resolve));
    server.store.beforeReplayed = () => released;
    const seen = follow(server, 3, { allowWatchBookmarks: true, ...options });
    await server.store.set("b", "web");
    await turn();
    return { ...server, seen, release };
  }

  it("newer events and bookmarks wait", async () => {
    await using server = await stalled({});
    server.clock.advance(70_000);
    server.release();
    await expectSeen(server.seen, ["MODIFIED a=web@4", "ADDED b=web@5", "BOOKMARK 5"]);
  });

  it("a timeout ends the watch without an event or a bookmark that would skip the gap", async () => {
    await using server = await stalled({ timeoutSeconds: 10 });
    server.clock.advance(10_000);
    await expectSeen(server.seen, ["end"]);
  });

  it("an API fault expires the watch", async () => {
    await using server = await stalled({});
    server.handlerContext.interceptors.add({ onWatch: (watch) => watch.end(newExpired("injected")) });
    await expectSeen(server.seen, ["410"]);
  });
});
