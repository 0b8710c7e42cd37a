import { type Cluster, type KubeObject, resources, startCluster, type TypedApiClient } from "./index.js";

const user = "serviceaccount/operator";
const namespace = "default";
let cluster: Cluster;
let operator: TypedApiClient;

beforeEach(async () => {
  cluster = await startCluster({ nodes: 0, authorization: "AlwaysAllow" });
  operator = cluster.clientAs(user);
});
afterEach(() => cluster.close());

const create = (name: string, client = operator): Promise<KubeObject> =>
  client.create(resources.secrets, { metadata: { namespace, name } });

it("rejects the selected requests without effect, also after the api-server restarts", async () => {
  const hook = cluster.intercept({ user, verb: "create" }, () => 429, { times: 2 });
  await create("other", cluster.client);
  await expect(create("a")).rejects.toMatchObject({ code: 429 });
  await cluster.inject({ type: "kill", target: "apiserver-1" }, { for: "1s" });
  await cluster.advance("10s");
  await expect(create("a")).rejects.toMatchObject({ code: 429 });
  await create("a");
  expect(hook.requests.map(({ resource }) => resource)).toEqual(["secrets", "secrets"]);
});

it("lets a handler win a race with the request, until it is removed", async () => {
  const hook = cluster.intercept({ user }, async () => void (await create("a", cluster.client)));
  await expect(create("a")).rejects.toMatchObject({ reason: "AlreadyExists" });
  hook.remove();
  await create("b");
});

it("fails the test with what a handler throws", async () => {
  cluster.intercept({ user }, () => Promise.reject(new Error("unexpected write")));
  await expect(create("a")).rejects.toMatchObject({ code: 500 });
  await expect(cluster.advance("1s")).rejects.toThrow("unexpected write");
});

it("drops the response of one request that took effect", async () => {
  cluster.dropResponse({ user });
  await expect(create("Invalid")).rejects.toMatchObject({ code: 422 });
  await expect(create("a")).rejects.toMatchObject({ reason: "Unavailable" });
  await expect(create("a")).rejects.toMatchObject({ reason: "AlreadyExists" });
  await create("b");
});

it("holds a watch, and then delivers its events in order", async () => {
  const hook = cluster.holdWatch({ user, resource: "secrets" });
  const seen: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const { object } of operator.watch(resources.secrets)) if (seen.push((object as KubeObject).metadata?.name) === 2) return;
  };
  const reading = read();
  await cluster.advance("1s");
  for (const name of ["b", "a"]) await create(name);
  await cluster.advance("10s");
  expect(seen).toEqual([]);
  hook.remove();
  await reading;
  expect(seen).toEqual(["b", "a"]);
});

it("refuses a filter that could never match", () => {
  expect(() => cluster.dropResponse({ verb: "POST" })).toThrow('Unknown verb "POST"');
  expect(() => cluster.holdWatch({ kind: "Pod" } as never)).toThrow('Unknown field "kind"');
});
