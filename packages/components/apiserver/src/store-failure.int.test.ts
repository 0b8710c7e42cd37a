// What clients of real api-servers see when the store fails over, or is restored from a snapshot.

import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { programOf } from "@lenj/base/programs";
import { describeNeeding } from "@lenj/base/testing";
import { createEtcdClient } from "@lenj/etcd-client";
import { ended, ownStore, ProcessCluster, stores, until } from "./testing/process-cluster.js";

jest.setTimeout(240_000);

const configMaps = "/api/v1/namespaces/default/configmaps";

function send(
  cluster: ProcessCluster,
  method: string,
  path: string,
  body: object,
  port = cluster.ports.rest,
): ReturnType<ProcessCluster["fetch"]> {
  const type = method === "PATCH" ? "application/json-patch+json" : "application/json";
  const text = JSON.stringify(body);
  return cluster.fetch(configMaps + path, {
    method,
    port,
    headers: { "content-type": type, "content-length": `${text.length}` },
    body: text,
  });
}

for (const kind of stores)
  describeNeeding(kind.needs, `while the member of ${kind.name} that api-servers use is paused`, () => {
    it("exactly one of several identical writes succeeds, and each patch is applied once", async () => {
      await using cluster = await ProcessCluster.start({ ...kind, members: 3 });
      const ports = [cluster.ports.rest, (await cluster.addServer()).ports.rest];
      const created = await send(cluster, "POST", "", { metadata: { name: "counter" }, data: { v: "0" } });
      await send(cluster, "POST", "", { metadata: { name: "doomed" } });
      await send(cluster, "POST", "", { metadata: { name: "list", finalizers: ["example.com/first"] } });
      const update = { ...JSON.parse(created.body), data: { v: "1" } };
      const append = [{ op: "add", path: "/metadata/finalizers/-", value: "example.com/more" }];
      // Both caches have the objects, so the writes below go to the store without a read before them.
      for (const port of ports) expect((await cluster.fetch(`${configMaps}/list`, { port })).code).toBe(200);

      const fourTimes = async (method: string, path: string, body: object): Promise<number[]> =>
        (await Promise.all([...ports, ...ports].map((port) => send(cluster, method, path, body, port)))).map(({ code }) => code).sort();
      cluster.store.kill("SIGSTOP");
      const codes = await Promise.all([
        fourTimes("PUT", "/counter", update),
        fourTimes("POST", "", { metadata: { name: "new" } }),
        fourTimes("DELETE", "/doomed", {}),
        fourTimes("PATCH", "/list", append),
      ]).finally(() => cluster.store.kill("SIGCONT"));
      expect(codes).toEqual([
        [200, 409, 409, 409],
        [201, 409, 409, 409],
        [200, 404, 404, 404],
        [200, 200, 200, 200],
      ]);
      // The paused member now proposes the requests that it was holding.
      await using resumed = createEtcdClient({ endpoints: cluster.storeEndpoints.slice(0, 1) });
      await until(async () => (await resumed.put({ key: Buffer.from("resumed") })).header !== undefined, "the member is back");
      expect(JSON.parse((await cluster.fetch(`${configMaps}/list`)).body).metadata.finalizers).toHaveLength(5);
    });
  });

describe("after the store was restored to a lower revision", () => {
  it("a running api-server serves the restored objects and ends open watches", async () => {
    await using cluster = await ProcessCluster.start(ownStore);
    const store = (...args: string[]): Buffer => execFileSync(process.execPath, [programOf("store"), ...args]);
    const backup = `${cluster.folder}/backup.db`;
    await send(cluster, "POST", "", { metadata: { name: "before" } });
    store("snapshot", "save", backup, "--endpoints", cluster.storeEndpoints.join());
    expect((await send(cluster, "DELETE", "/before", {})).code).toBe(200);
    for (let number = 0; number < 20; number += 1) await send(cluster, "POST", "", { metadata: { name: `after-${number}` } });
    let isOpen = false;
    // Without a version, the watch would first ask the store for one, and could get it from the restored store.
    const watch = cluster.fetch(`${configMaps}?watch=true&resourceVersion=0`, { onOpen: () => (isOpen = true) });
    await until(() => isOpen, "the watch is open");

    await ended(cluster.store, "SIGKILL");
    rmSync(`${cluster.folder}/store-0`, { recursive: true });
    store("restore", backup, ...cluster.restoreFlags);
    cluster.startStore();
    await using direct = createEtcdClient({ endpoints: cluster.storeEndpoints });
    await until(async () => (await direct.range({ key: Buffer.from("x") })).count === 0, "the store is back");

    expect((await cluster.fetch(`${configMaps}/after-0`)).code).toBe(404);
    expect((await cluster.fetch(`${configMaps}/before`)).code).toBe(200);
    expect((await send(cluster, "POST", "", { metadata: { name: "restored" } })).code).toBe(201);
    expect((await cluster.fetch(`${configMaps}/restored`)).code).toBe(200);
    expect(JSON.parse((await watch).body.trim().split("\n").at(-1) ?? "")).toMatchObject({ type: "ERROR", object: { code: 410 } });
  });
});
