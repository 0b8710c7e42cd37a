import { sparedStoresOf } from "./spared-stores.js";

const pod = (app: string, ordinal: number, nodeName: string) => ({
  metadata: { name: `${app}-${ordinal}`, namespace: "a", labels: { app }, ownerReferences: [{ uid: app }] },
  spec: {
    nodeName,
    hostname: `${app}-${ordinal}`,
    subdomain: app,
    volumes: app === "db" ? ["data", "logs"].map((name) => ({ persistentVolumeClaim: { claimName: `${name}-${ordinal}` } })) : [],
  },
});
const pods = [pod("db", 0, "node-1"), pod("db", 1, "node-2"), pod("proxy", 0, "node-3")];
const services = ["db", "proxy"].map((app) => ({ metadata: { name: app, namespace: "a" }, spec: { selector: { app } } }));

it.each([
  ["node-1", "db", [], false],
  ["pod/a/db-1", "db.a.svc", [], false],
  ["node-3", "db", ["mine"], true],
  ["node-2", "db-0.db", ["mine"], false],
  ["node-1", "proxy", ["mine"], false],
  ["node-3", "proxy", [], false],
  ["node-4", "proxy", ["mine"], true],
  ["node-1", "unknown", ["mine"], false],
  ["node-4", "unknown", ["mine"], false],
])("a cut of %s, with a client of %s, spares %j and bypasses the load: %s", (target, host, spared, isBypassed) => {
  const experiment = { requests: [], probes: [], clients: [{ name: "mine", namespace: "a", forward: { A: `${host}:1` }, store: {} }] };
  const { sparedClients, replicatedClients, statelessClients, bypass } = sparedStoresOf(
    [target],
    experiment as never,
    pods as never,
    services,
    [],
  );
  expect([sparedClients, bypass !== undefined]).toEqual([spared, isBypassed]);
  expect(statelessClients).toEqual(host === "proxy" && spared.length === 0 ? ["mine"] : []);
  expect(replicatedClients).toEqual(host.startsWith("db") && spared.length === 0 ? ["mine"] : []);
});

it.each([
  ["pvc/a/data-0", []],
  ["pod/a/deleted/data", ["mine"]],
])("believes a cut of %s over a list in which no pod is on the node", (volume, sparedClients) => {
  const experiment = { requests: [], probes: [], clients: [{ name: "mine", namespace: "a", forward: { A: "db:1" }, store: {} }] };
  expect(sparedStoresOf(["node-4"], experiment as never, pods as never, services, [{ volume }])).toMatchObject({
    sparedClients,
    bypass: undefined,
  });
});

it.each([
  [[{ volume: "pvc/a/data-0", spared: "plain" }], {}, ["mine"]],
  [[{ volume: "the volumes of node-1", spared: "unknown" }], {}, ["mine"]],
  [[{ volume: "pvc/a/data-0", spared: "plain" }], undefined, []],
  [[{ volume: "pvc/a/data-0", spared: "plain" }, { volume: "pvc/a/data-1" }], {}, []],
  [[{ volume: "pvc/a/data-0", spared: "plain" }, { volume: "pvc/a/logs-0" }], {}, ["mine"]],
  [[{ volume: "pvc/a/other", spared: "plain" }], {}, []],
])("after a cut of %j, with the store %j, the caches of %j are kept", (reported, store, cachedClients) => {
  const experiment = { requests: [], probes: [], clients: [{ name: "mine", namespace: "a", forward: { A: "db:1" }, store }] };
  expect(sparedStoresOf(["node-1"], experiment as never, pods as never, services, reported)).toMatchObject({ cachedClients });
});
