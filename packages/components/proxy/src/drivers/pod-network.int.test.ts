// Routes, masquerading and clean-up in a network namespace of the test's own.

import { spawnSync } from "node:child_process";
import { request } from "node:http";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { silentLogger } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";
import { formatFullSync, planRules } from "../core/rule-plan.js";
import { HealthPorts } from "./health-ports.js";
import { healthPortFailureOf } from "./proxy-events.js";

const moduleURL = (name: string): string => JSON.stringify(new URL(name, import.meta.url).href);

/** Runs statements in a fresh namespace that has a neighbour network; returns what they printed. */
function inNamespace(statements: string, env: Record<string, string> = {}): string {
  const setup = [
    "ip link set lo up",
    "ip link add lenj-a type veth peer name lenj-b",
    "ip addr add 10.200.1.1/16 dev lenj-a",
    "ip link set lenj-a up",
    "ip link set lenj-b up",
    'exec "$NODE" --input-type=module -e "$PROGRAM"',
  ];
  const program = `
    const { PodNetwork } = await import(${moduleURL("./pod-network.js")});
    const { removeServiceRules } = await import(${moduleURL("./kernel-rules.js")});
    const { execFileSync } = await import("node:child_process");
    const show = (program, ...args) => console.log(execFileSync(program, args, { encoding: "utf8" }).replace(/ +$/gm, "").trim());
    ${statements}`;
  const result = spawnSync("unshare", ["--net", "sh", "-ec", setup.join("\n")], {
    encoding: "utf8",
    env: { ...process.env, ...env, NODE: process.execPath, PROGRAM: program },
  });
  if (result.status !== 0) throw new Error(result.stderr);
  return result.stdout.trim();
}

describeNeeding(["root", "ip", "nft"], "PodNetwork", () => {
  it("routes to other nodes' pods without any service rules, and follows the nodes after a restart", () => {
    const output = inNamespace(`
      await new PodNetwork("10.244.0.0/16").sync(new Map([["10.244.1.0/24", "10.200.1.2"], ["10.244.2.0/24", "10.200.1.3"]]));
      await new PodNetwork("10.244.0.0/16").sync(new Map([["10.244.2.0/24", "10.200.1.4"]]));
      show("ip", "route", "show", "proto", "188");
      show("nft", "list", "tables");`);
    expect(output.split("\n")).toEqual(["10.244.2.0/24 via 10.200.1.4 dev lenj-a", "table ip lenj-pods"]);
  });

  it("restores a route each time that it is removed, even if the routing table is then as it was before", () => {
    const output = inNamespace(`
      const [network, routes] = [new PodNetwork("10.244.0.0/16"), new Map([["10.244.1.0/24", "10.200.1.2"]])];
      for (const isRemoved of [false, true, true, false, false, true]) {
        if (isRemoved) execFileSync("ip", ["route", "flush", "proto", "188"]);
        network.forget(false);
        console.log(await network.sync(routes));
      }`);
    expect(output.split("\n")).toEqual(["true", "true", "true", "false", "false", "true"]);
  });
});

describeNeeding(["root", "ip", "nft"], "removeServiceRules()", () => {
  it("leaves the pods' network alone and may find nothing to remove", () => {
    const options = { clusterCIDR: "10.244.0.0/16", nodeIPs: ["10.200.1.1"] };
    const output = inNamespace(
      `
      execFileSync("nft", ["-f", "-"], { input: process.env.RULES });
      await new PodNetwork("10.244.0.0/16").sync(new Map());
      await removeServiceRules();
      await removeServiceRules();
      show("nft", "list", "tables");`,
      { RULES: formatFullSync(planRules([], options), options) },
    );
    expect(output).toBe("table ip lenj-pods");
  });
});

describeNeeding(["root", "ip", "nft"], "SyncLoop", () => {
  it.each([true, false])("serves node ports on the loopback address only if it serves Services: %s", (servesServices) => {
    const output = inNamespace(`
      const { SyncLoop } = await import(${moduleURL("./sync-loop.js")});
      const { silentLogger: logger, SystemClock } = await import("@lenj/base");
      const { Registry } = await import("prom-client");
      const informer = { addHandler() {}, addIndex() {}, lister: { get() {}, list: () => [], byIndex: () => [] } };
      const informers = { informer: () => informer, waitForSync: async () => {} };
      const options = { nodeName: "n1", clusterCIDR: "10.244.0.0/16", minSyncPeriodMs: 0, closeWaitMs: 0, keepsPodNetwork: true, servesAllAddresses: true, servesServices: ${servesServices} };
      const loop = new SyncLoop({ ...options, informers, clock: new SystemClock(), logger, metrics: new Registry() });
      void loop.run(new AbortController().signal);
      for (let tries = 0; tries < 1000 && !loop.hasSynced; tries++) await new Promise((resolve) => setTimeout(resolve, 20));
      show("cat", "/proc/sys/net/ipv4/conf/all/route_localnet");
      console.log(loop.hasSynced, String(execFileSync("nft", ["list", "ruleset"])).includes("fib daddr type local meta l4proto"));
      await loop.close();
      process.exit();`);
    expect(output).toBe(`${Number(servesServices)}\ntrue ${servesServices}`);
  });
});

describeNeeding(["root", "ip", "nft"], "HealthPorts", () => {
  it("answers while the service has the port, and goes on when another is taken", async () => {
    const taken = createServer().listen(0, "0.0.0.0");
    const free = createServer().listen(0, "127.0.0.1");
    await Promise.all([taken, free].map((server) => new Promise((resolve) => server.once("listening", resolve))));
    const [takenPort, port] = [taken, free].map((server) => (server.address() as { port: number }).port) as [number, number];
    await new Promise((resolve) => free.close(resolve));
    const status = (host = "127.0.0.1"): Promise<number | string> =>
      new Promise((resolve) => {
        request({ host, port, agent: false }, (response) => resolve(response.resume().statusCode ?? 0))
          .on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? ""))
          .end();
      });
    const notes: unknown[] = [];
    const ports = new HealthPorts(
      () => true,
      silentLogger,
      (failed, error) => notes.push(healthPortFailureOf("n1", failed, error).note),
    );
    const service = { namespace: "default", name: "web", port, localEndpoints: 1 };
    try {
      await ports.sync([{ ...service, name: "other", port: takenPort }, service]);
      expect(await status()).toBe(200);
      expect(notes).toEqual([expect.stringMatching(/^node n1 failed to start healthcheck "default\/other" .*: address already in use$/)]);
      const hasIPv6 = Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ address }) => address === "::1"));
      if (hasIPv6) expect(await status("::1")).toBe(200);
      await ports.sync([{ ...service, localEndpoints: 0 }]);
      expect(await status()).toBe(503);
      await ports.sync([]);
      expect(await status()).toBe("ECONNREFUSED");
    } finally {
      await ports.close();
      taken.close();
    }
  });
});
