import { type KubeObject, resources, type TypedApiClient, type WatchOptions } from "@lenj/client";
import type { Fault } from "@lenj/faults";
import type { Cluster } from "../cluster.js";
import { startCluster } from "../start-cluster.js";

const target = "serviceaccount/default";
const namespace = "default";
const selection = { namespace, labelSelector: "test" };
const { configMaps } = resources;
let cluster: Cluster;
let account: TypedApiClient;

beforeEach(async () => {
  cluster = await startCluster({ nodes: 1, authorization: "AlwaysAllow" });
  await cluster.until("the service account", () => cluster.client.get(resources.serviceAccounts, { namespace, name: "default" }));
  account = cluster.clientAs(target);
});
afterEach(() => cluster.close());

const create = (name: string, client = cluster.client): Promise<KubeObject> =>
  client.create(configMaps, { metadata: { namespace, name, labels: { test: "" } } });
const names = async (client: TypedApiClient): Promise<unknown[]> =>
  (await client.list(configMaps, selection)).items.map(({ metadata }) => metadata?.name);

/** Returns a function that lets a second pass and returns the new events. */
function watch(options: WatchOptions = {}): () => Promise<string[]> {
  const seen: string[] = [];
  const read = async (): Promise<void> => {
    for await (const event of account.watch(configMaps, { ...selection, ...options }))
      seen.push(event.type === "ERROR" ? `ERROR ${event.object.code}` : `${event.type} ${event.object.metadata?.name ?? ""}`.trim());
  };
  read().then(
    () => seen.push("end"),
    () => seen.push("broken"),
  );
  return () => cluster.advance("900ms").then(() => seen.splice(0));
}

it.each<[Fault, number]>([
  [{ type: "throttle", target }, 429],
  [{ type: "api-error", target }, 500],
  ...(["403", "409", "503", "504"] as const).map((code): [Fault, number] => [{ type: "api-error", target, code }, Number(code)]),
])("%j rejects only that account's requests, without effect, until it ends", async (fault, code) => {
  await cluster.inject(fault, { for: "5s" });
  await expect(create("a", account)).rejects.toMatchObject({ code });
  expect(await names(cluster.clientAs("serviceaccount/kube-system/default"))).toEqual([]);
  await cluster.advance("6s");
  await create("a", account);
});

it("selects requests by verb, resource and percentage", async () => {
  await cluster.inject({ type: "api-error", target, verbs: "list,get", resources: "deployments.apps,nodes/status" });
  await expect(account.list(resources.deployments)).rejects.toMatchObject({ code: 500 });
  await expect(account.get(resources.nodes, { name: "node-1" }, { subresource: "status" })).rejects.toMatchObject({ code: 500 });
  await account.get(resources.nodes, { name: "node-1" });
  await account.deleteCollection(resources.deployments, { namespace });
  await cluster.inject({ type: "api-error", target, percent: 25 });
  const outcomes = await Promise.allSettled(Array.from({ length: 400 }, () => names(account)));
  expect(Math.abs(outcomes.filter(({ status }) => status === "rejected").length - 100)).toBeLessThan(45);
});

it("loses the responses of writes that took effect, also after the api-server restarts", async () => {
  await cluster.inject({ type: "lost-response", target });
  await cluster.inject({ type: "restart", target: "apiserver-1" });
  await cluster.advance("1s");
  // The second response would be an error.
  for (const _ of [1, 2]) await expect(create("a", account)).rejects.toMatchObject({ code: 0, reason: "Unavailable" });
  expect(await names(account)).toEqual(["a"]);
});

it("serves gets, lists and watches from the past, and catches up when cleared", async () => {
  await create("ab");
  const before = watch();
  expect(await before()).toEqual(["ADDED ab"]);
  await cluster.inject({ type: "stale-read", target });
  await create("a", account);
  await cluster.client.delete(configMaps, { namespace, name: "ab" });
  const during = watch({ sendInitialEvents: true, allowBookmarks: true });
  expect([await names(account), await names(cluster.client)]).toEqual([["ab"], ["a"]]);
  await account.get(configMaps, { namespace, name: "ab" });
  await expect(account.get(configMaps, { namespace, name: "a" })).rejects.toMatchObject({ code: 404 });
  expect([await before(), await during()]).toEqual([[], ["ADDED ab", "BOOKMARK"]]);
  await cluster.clear();
  for (const events of [before, during]) expect(await events()).toEqual(["ADDED a", "DELETED ab"]);
});

it("stalls a watch without losing an event, and still ends it at its timeout", async () => {
  const events = watch();
  await events();
  await cluster.inject({ type: "broken-watch", target, mode: "stall" });
  const short = watch({ timeoutSeconds: 1 });
  for (const name of ["a", "b"]) await create(name);
  expect([await events(), await short()]).toEqual([[], ["end"]]);
  await cluster.clear({ type: "broken-watch", target });
  expect(await events()).toEqual(["ADDED a", "ADDED b"]);
});

it.each([
  ["drop", ["end"]],
  ["expire", ["ERROR 410", "end"]],
] as const)("mode %s ends open watches at once, and new ones after two seconds", async (mode, ending) => {
  await cluster.inject({ type: "broken-watch", target, mode: "stall" });
  const open = watch();
  await create("a");
  await open();
  await cluster.inject({ type: "broken-watch", target, mode });
  expect(await open()).toEqual(ending);
  const later = watch();
  expect([await later(), await later(), await later()]).toEqual([["ADDED a"], [], ending]);
});

it("refuses a fault that would have no effect", async () => {
  const refusals: [Fault, string][] = [
    [{ type: "throttle", target: "serviceaccount/nobody" }, '"nobody" not found'],
    [{ type: "throttle", target, resources: "pod" }, 'Unknown resource "pod"'],
    [{ type: "throttle", target: "scheduler-1", verbs: "get" }, "verbs applies only to a service account"],
    [{ type: "stale-read", target, verbs: "create" }, "verbs must be a comma-separated list of get, list, watch"],
    [{ type: "api-error", target: "scheduler-1" }, "must be serviceaccount/"],
  ];
  for (const [fault, message] of refusals) await expect(cluster.inject(fault)).rejects.toThrow(message);
  await cluster.inject({ type: "throttle", target: "serviceaccount/nobody" }, { dryRun: true });
  expect(cluster.faults()).toEqual([]);
});

describe("two faults", () => {
  const failsWith = (code: number, request: () => Promise<unknown>) => (): Promise<boolean> =>
    request().then(
      () => false,
      (error: { code: number }) => error.code === code,
    );
  let count = 0;
  // Each selects other requests, so that none hides another.
  const probes: [Fault, () => Promise<boolean>][] = [
    [{ type: "throttle", target, resources: "nodes" }, failsWith(429, () => account.list(resources.nodes))],
    [{ type: "api-error", target, resources: "pods" }, failsWith(500, () => account.list(resources.pods))],
    [{ type: "lost-response", target }, failsWith(0, () => create(`lost-${++count}`, account))],
    [
      { type: "stale-read", target, verbs: "list" },
      () => create(`new-${++count}`).then(async ({ metadata }) => !(await names(account)).includes(metadata?.name)),
    ],
    [
      { type: "broken-watch", target, mode: "expire" },
      async () => {
        const events = watch({ timeoutSeconds: 3 });
        await cluster.advance("3s");
        return (await events()).includes("ERROR 410");
      },
    ],
  ];
  const observed = async (): Promise<string[]> => {
    const types: string[] = [];
    for (const [{ type }, isInEffect] of probes) if (await isInEffect()) types.push(type);
    return types;
  };
  const pairs = probes.flatMap(([older]) => probes.flatMap(([newer]) => (older === newer ? [] : [[older, newer]])));

  it.each(pairs as [Fault, Fault][])("begin and end by themselves: %j, then %j", async (older, newer) => {
    for (const fault of [older, newer]) await cluster.inject(fault);
    expect((await observed()).sort()).toEqual([older.type, newer.type].sort());
    await cluster.clear(older);
    expect(await observed()).toEqual([newer.type]);
    await cluster.clear(newer);
    expect(await observed()).toEqual([]);
  });
});
