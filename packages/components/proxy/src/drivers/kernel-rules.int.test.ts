// The compiled rules in a real kernel: a network namespace of the test's own whose loopback carries the endpoints' addresses.

import { spawnSync } from "node:child_process";
import { describeNeeding } from "@lenj/base/testing";
import { formatFullSync, formatIncrement, planRules } from "../core/rule-plan.js";
import type { ServicePort } from "../core/service-map.js";

const options = { clusterCIDR: "10.244.0.0/16", nodeIPs: ["10.200.1.1"] };

function port(overrides: Partial<ServicePort>): ServicePort {
  const endpoints = overrides.clusterEndpoints ?? [];
  return {
    name: "default/web",
    protocol: "tcp",
    port: 80,
    clusterIPs: ["10.96.0.7"],
    externalIPs: [],
    nodePort: undefined,
    affinitySeconds: undefined,
    internalLocal: false,
    externalLocal: false,
    clusterEndpoints: endpoints,
    localEndpoints: endpoints.filter((endpoint) => endpoint.isLocal),
    ...overrides,
  };
}

const two = ["10.244.1.2", "10.244.1.3"].map((ip) => ({ ip, port: 8080, isLocal: true }));
const twoOfIPv6 = ["fd00::1:2", "fd00::1:3"].map((ip) => ({ ip, port: 8080, isLocal: true }));

/** Runs scripts and a client inside a fresh namespace; the client's standard output as JSON. */
function inNamespace(scripts: readonly string[], client: string): unknown {
  const program = `
    const { createServer, connect } = require("node:net");
    const ask = (host, port) => new Promise((resolve) => {
      const socket = connect({ host, port, timeout: 2000 });
      let text = "";
      socket.on("data", (chunk) => { text += chunk; }).on("end", () => resolve(text)).on("error", (error) => resolve(error.code)).on("timeout", () => { socket.destroy(); resolve("TIMEOUT"); });
    });
    const servers = ${JSON.stringify([...two, ...twoOfIPv6].map(({ ip }) => ip))}.map((ip) => createServer((socket) => socket.end(ip)).listen(8080, ip));
    (async () => {
      await Promise.all(servers.map((server) => new Promise((resolve) => server.once("listening", resolve))));
      console.log(JSON.stringify(await (${client})(ask)));
      process.exit(0);
    })();`;
  const setup = [
    "ip link set lo up",
    ...["10.200.1.1", ...two.map(({ ip }) => ip)].map((ip) => `ip addr add ${ip}/32 dev lo`),
    ...["fd00::1:1", ...twoOfIPv6.map(({ ip }) => ip)].map((ip) => `ip addr add ${ip}/128 dev lo nodad`),
    "ip route add fd00:96::/112 dev lo",
    "ip route add 10.96.0.0/16 dev lo",
    "ip route add 192.0.2.0/24 dev lo",
  ];
  const apply = scripts.map((_, position) => `printf %s "$SCRIPT_${position}" | nft -f -`);
  const result = spawnSync("unshare", ["--net", "sh", "-ec", [...setup, ...apply, 'exec "$NODE" -e "$PROGRAM"'].join("\n")], {
    encoding: "utf8",
    env: {
      ...process.env,
      NODE: process.execPath,
      PROGRAM: program,
      ...Object.fromEntries(scripts.map((script, position) => [`SCRIPT_${position}`, script])),
    },
  });
  if (result.status !== 0) throw new Error(result.stderr);
  return JSON.parse(result.stdout);
}

const askMany = (host: string, portNumber: number, count: number): string =>
  `async (ask) => { const answers = []; for (let n = 0; n < ${count}; n++) answers.push(await ask("${host}", ${portNumber})); return [...new Set(answers)].sort(); }`;

describeNeeding(["root", "ip", "nft", "conntrack"], "rules in the kernel", () => {
  it("reach every endpoint of a service through its cluster IP", () => {
    const rules = planRules([port({ clusterEndpoints: two })], options);
    expect(inNamespace([formatFullSync(rules, options)], askMany("10.96.0.7", 80, 40))).toEqual(["10.244.1.2", "10.244.1.3"]);
  });

  it("follow an endpoint change by an increment", () => {
    const before = planRules([port({ clusterEndpoints: two })], options);
    const after = planRules([port({ clusterEndpoints: two.slice(1) })], options);
    expect(inNamespace([formatFullSync(before, options), formatIncrement(before, after)], askMany("10.96.0.7", 80, 20))).toEqual([
      "10.244.1.3",
    ]);
  });

  it.each([
    ["first", [1, 0, 0, 0]],
    ["last", [0, 0, 0, 1]],
  ])("give the %s of four endpoints a quarter of the connections", (_, which) => {
    const rules = planRules([port({ clusterEndpoints: which.flatMap((one) => two[one] ?? []) })], options);
    const count = `async (ask) => { let hits = 0; for (let n = 0; n < 1000; n++) if (await ask("10.96.0.7", 80) === "10.244.1.3") hits++; return hits; }`;
    // Five standard deviations, and less than a third.
    expect(Math.abs((inNamespace([formatFullSync(rules, options)], count) as number) - 250)).toBeLessThan(70);
  });

  it.each([
    ["IPv4", 4, two, "10.96.0.7"],
    ["IPv4", 20, two, "10.96.0.7"],
    ["IPv6", 4, twoOfIPv6, "fd00:96::7"],
  ] as const)("spread %s connections evenly over %i endpoints without numgen", (family, length, pair, clusterIP) => {
    const given = { clusterCIDR: "", nodeIPs: [], family, hasNumgen: false };
    const clusterEndpoints = Array.from({ length }, (_, position) => pair[position % 4 === 1 ? 1 : 0] ?? []).flat();
    const script = formatFullSync(planRules([port({ clusterIPs: [clusterIP], clusterEndpoints })], given), given);
    expect(script).not.toContain("numgen");
    const count = `async (ask) => { let hits = 0; for (let n = 0; n < 1000; n++) if (await ask("${clusterIP}", 80) === "${pair[1]?.ip}") hits++; return hits; }`;
    expect(Math.abs((inNamespace([script], count) as number) - 250)).toBeLessThan(70);
  });

  it("keep a client with its endpoint without numgen", () => {
    const given = { ...options, hasNumgen: false };
    const script = formatFullSync(planRules([port({ clusterEndpoints: two, affinitySeconds: 60 })], given), given);
    expect(script).not.toContain("numgen");
    expect(inNamespace([script], askMany("10.96.0.7", 80, 30))).toEqual([expect.stringMatching(/^10\.244\.1\./)]);
  });

  it.each([
    [16, 17],
    [17, 16],
    [16, 1],
  ])("keep nothing of %i endpoints that give way to %i others", (...counts) => {
    const [before, after] = counts.map((count, one) => planRules([port({ clusterEndpoints: Array(count).fill(two[one]) })], options));
    if (before === undefined || after === undefined) throw new Error("two counts");
    const scripts = [formatFullSync(before, options), formatIncrement(before, after)];
    expect(inNamespace(scripts, askMany("10.96.0.7", 80, 100))).toEqual(["10.244.1.3"]);
  });

  it("refuse connections to a service without endpoints at once", () => {
    expect(inNamespace([formatFullSync(planRules([port({})], options), options)], askMany("10.96.0.7", 80, 1))).toEqual(["ECONNREFUSED"]);
  });

  it("refuse connections to a port that the service does not have at once", () => {
    const rules = planRules([port({ clusterEndpoints: two })], options);
    expect(inNamespace([formatFullSync(rules, options)], askMany("10.96.0.7", 81, 1))).toEqual(["ECONNREFUSED"]);
  });

  it("drop traffic to an address of a ServiceCIDR that no Service has", () => {
    const ranged = { ...options, serviceRanges: ["10.96.0.0/16", "10.96.0.0/24"] };
    const script = formatFullSync(planRules([port({ clusterEndpoints: two })], ranged), ranged);
    const send = `(ask) => new Promise((resolve) => require("node:dgram").createSocket("udp4").send("x", 53, "10.96.0.8", resolve))
      .then(async (error) => [error?.code, await ask("10.96.0.7", 81), await ask("10.96.0.7", 80)])`;
    expect(inNamespace([script], send)).toEqual(["EPERM", "ECONNREFUSED", expect.stringMatching(/^10\.244\./)]);
  });

  it("let only allowed clients in at a load balancer's address", () => {
    const balanced = { clusterEndpoints: two, externalIPs: ["192.0.2.1"], loadBalancerIPs: ["192.0.2.1"] };
    const scripts = (sourceRanges: string[]) => [formatFullSync(planRules([port({ ...balanced, sourceRanges })], options), options)];
    expect(inNamespace(scripts(["198.51.100.0/24", "10.200.0.0/16"]), askMany("192.0.2.1", 80, 40))).toEqual(["10.244.1.2", "10.244.1.3"]);
    expect(inNamespace(scripts(["198.51.100.0/24"]), askMany("192.0.2.1", 80, 1))).toEqual(["TIMEOUT"]);
    expect(inNamespace(scripts(["198.51.100.0/24"]), askMany("10.96.0.7", 80, 40))).toEqual(["10.244.1.2", "10.244.1.3"]);
  });

  it("leave a connection alone that an endpoint makes to its own address", () => {
    const rules = planRules([port({ clusterEndpoints: [{ ip: "10.200.1.1", port: 9000, isLocal: true }] })], options);
    const client = `async () => {
      const net = require("node:net");
      return new Promise((resolve) => net.createServer((socket) => resolve(socket.remotePort))
        .listen(9000, "10.200.1.1", () => net.connect({ host: "10.200.1.1", port: 9000, localPort: 40000 })));
    }`;
    expect(inNamespace([formatFullSync(rules, options)], client)).toBe(40_000);
  });

  it("serve a node port on the node's address", () => {
    const rules = planRules([port({ clusterEndpoints: two, nodePort: 30_080 })], options);
    expect(inNamespace([formatFullSync(rules, options)], askMany("10.200.1.1", 30_080, 40))).toEqual(["10.244.1.2", "10.244.1.3"]);
  });

  it.each(["127.0.0.1", "127.0.0.2", "10.200.1.1"])("serve a node port on all local addresses, such as %s", (address) => {
    const given = { ...options, servesAllAddresses: true };
    const rules = planRules([port({ clusterEndpoints: two, nodePort: 30_080 })], given);
    expect(inNamespace([formatFullSync(rules, given)], askMany(address, 30_080, 40))).toEqual(["10.244.1.2", "10.244.1.3"]);
  });

  it("keep a client with its endpoint under session affinity", () => {
    const rules = planRules([port({ clusterEndpoints: two, affinitySeconds: 60 })], options);
    expect(inNamespace([formatFullSync(rules, options)], askMany("10.96.0.7", 80, 20))).toHaveLength(1);
  });

  it("keep it there by any address of the service, and across a restart of the proxy", () => {
    const ports = [port({ clusterEndpoints: two, affinitySeconds: 60, nodePort: 30_080 })];
    const client = `async (ask) => {
      const { KernelRules } = await import(${JSON.stringify(new URL("./kernel-rules.js", import.meta.url).href)});
      const answers = new Set();
      for (let n = 0; n < 12; n++) {
        await new KernelRules(console, ${JSON.stringify(options)}).syncRules(new Map([["web", ${JSON.stringify(ports)}]]));
        answers.add(await ask("10.96.0.7", 80)).add(await ask("10.200.1.1", 30080));
      }
      return [...answers];
    }`;
    expect(inNamespace([], client)).toEqual([expect.stringMatching(/^10\.244\.1\./)]);
  });

  it("load external policies, affinity and every map at once, and unload them again", () => {
    const all = planRules(
      [
        port({ clusterEndpoints: two, externalLocal: true, nodePort: 30_081, externalIPs: ["192.0.2.1"], affinitySeconds: 10 }),
        port({ name: "default/dns", protocol: "udp", port: 53, clusterIPs: ["10.96.0.10"], clusterEndpoints: two }),
      ],
      options,
    );
    const none = planRules([], options);
    expect(
      inNamespace([formatFullSync(all, options), formatIncrement(all, none), formatIncrement(none, all)], askMany("10.96.0.7", 80, 1)),
    ).toHaveLength(1);
  });

  it("do for IPv6 what they do for IPv4", () => {
    const ipv6 = { clusterCIDR: "fd00::/64", nodeIPs: ["fd00::1:1"], family: "IPv6" } as const;
    const web = { clusterIPs: ["fd00:96::7"], clusterEndpoints: twoOfIPv6, nodePort: 30_080 };
    const scripts = (over: Partial<ServicePort> = {}) => [formatFullSync(planRules([port({ ...web, ...over })], ipv6), ipv6)];
    const all = twoOfIPv6.map(({ ip }) => ip);
    expect(inNamespace(scripts(), askMany("fd00:96::7", 80, 40))).toEqual(all);
    expect(inNamespace(scripts({ externalLocal: true }), askMany("fd00::1:1", 30_080, 40))).toEqual(all);
    expect(inNamespace(scripts({ affinitySeconds: 60 }), askMany("fd00:96::7", 80, 20))).toHaveLength(1);
    expect(inNamespace(scripts({ clusterEndpoints: [] }), askMany("fd00:96::7", 80, 1))).toEqual(["ECONNREFUSED"]);
  });
});
