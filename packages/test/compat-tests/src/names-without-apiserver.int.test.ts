// Cluster DNS while the api-server is away: pods go on finding each other.
import { type ChildProcess, spawn } from "node:child_process";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { programOf } from "@lenj/base/programs";
import { resources } from "@lenj/client";
import { eventually, freePort, StoreCluster } from "@lenj/store/testing";
import { APIProcess } from "./testing/api-process.js";

jest.setTimeout(180_000);

it("DNS answers as it last knew while the api-server is away, and learns what is new when that is back", async () => {
  const folder = mkdtempSync(join(tmpdir(), "lenj-names-"));
  const store = await StoreCluster.create({ members: 1 });
  const apiServer = await APIProcess.create(folder);
  let dns: ChildProcess | undefined;
  try {
    store.startAll();
    await apiServer.start(store.endpoints);
    const client = await apiServer.connect();
    await eventually(() => client.get(resources.namespaces, { name: "default" }), 60_000);
    const serve = (name: string, clusterIP: string): Promise<unknown> =>
      client.create(resources.services, { metadata: { name, namespace: "default" }, spec: { clusterIP, ports: [{ port: 80 }] } });
    await serve("web", "10.96.0.50");

    writeFileSync(join(folder, "kubeconfig"), apiServer.kubeconfig);
    const port = await freePort();
    const log = openSync(join(folder, "dns.log"), "a");
    const flags = [`--kubeconfig=${folder}/kubeconfig`, `--listen-address=127.0.0.1:${port}`, "--healthz-bind-address=127.0.0.1:0"];
    dns = spawn(process.execPath, [programOf("dns"), ...flags], { stdio: ["ignore", log, log] });
    const resolver = new Resolver({ timeout: 1_000, tries: 1 });
    resolver.setServers([`127.0.0.1:${port}`]);
    const ask = (name: string): Promise<string[]> => resolver.resolve4(`${name}.default.svc.cluster.local`);
    expect(await eventually(() => ask("web"), 60_000)).toEqual(["10.96.0.50"]);

    await apiServer.kill();
    await expect(client.get(resources.namespaces, { name: "default" })).rejects.toThrow();
    for (let question = 0; question < 100; question += 1) expect(await ask("web")).toEqual(["10.96.0.50"]);
    await expect(ask("late")).rejects.toMatchObject({ code: "ENOTFOUND" });

    await apiServer.start(store.endpoints);
    await eventually(() => serve("late", "10.96.0.51"), 60_000);
    expect(await eventually(() => ask("late"), 60_000)).toEqual(["10.96.0.51"]);
    await client.close();
  } finally {
    if (dns?.kill() === true) await once(dns, "exit");
    await apiServer.kill();
    await store.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
