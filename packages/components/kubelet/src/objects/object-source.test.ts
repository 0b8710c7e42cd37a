import { formatTime } from "@lenj/apimachinery";
import { ManualClock } from "@lenj/base";
import { type ApiClient, resources, unavailableError } from "@lenj/client";
import { ObjectSource } from "./object-source.js";

const first = { data: { a: "1" } };

/** A source that has served one ConfigMap, a minute ago. From then on, the API server responds with `later`. */
async function served(later: () => Promise<unknown>) {
  const clock = new ManualClock();
  let get = () => Promise.resolve<unknown>(first);
  const source = new ObjectSource({ get: () => get() } as unknown as ApiClient, clock);
  const podOfNow = () => ({ metadata: { creationTimestamp: formatTime(clock.wallMs()) } });
  const read = (pod: object) => source.getAll(resources.configMaps, "default", ["a"], undefined, pod).then((found) => found.get("a"));
  const old = podOfNow();
  await read(old);
  get = later;
  clock.after(60_000, () => {});
  clock.takeNext(Infinity)?.();
  return { clock, read, old, fresh: podOfNow() };
}

it("serves a pod its last version while the API server hangs, so that its containers can be restarted", async () => {
  const { clock, read, old } = await served(() => new Promise(() => {}));
  const reading = read(old);
  clock.takeNext(Infinity)?.();
  expect(await reading).toBe(first);
});

it("does not give a new pod a version from before its creation", async () => {
  const { read, old, fresh } = await served(() => Promise.reject(unavailableError("refused")));
  expect(await read(old)).toBe(first);
  await expect(read(fresh)).rejects.toThrow("refused");
});

it("prefers the current version", async () => {
  const { read, old } = await served(() => Promise.resolve({ data: { a: "2" } }));
  expect(await read(old)).toEqual({ data: { a: "2" } });
});

it("gives a new pod a change that came just after another pod's read", async () => {
  let version = 0;
  const { read } = await served(() => Promise.resolve({ data: { a: `${++version}` } }));
  const versionFor = async (uid: string) => ((await read({ metadata: { uid } })) as typeof first).data.a;
  expect(await Promise.all([versionFor("a"), versionFor("b")])).toEqual(["1", "1"]);
  expect([await versionFor("a"), await versionFor("c")]).toEqual(["1", "2"]);
});
