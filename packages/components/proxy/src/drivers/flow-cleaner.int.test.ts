// Clients whose packets went to a pod that is gone: a router of the test's own between a client and two endpoints.

import { spawnSync } from "node:child_process";
import { describeNeeding } from "@lenj/base/testing";
import { formatFullSync, formatIncrement, planRules } from "../core/rule-plan.js";
import type { ServicePort } from "../core/service-map.js";

const options = { clusterCIDR: "", nodeIPs: [] };

const portWith = (protocol: "tcp" | "udp", ...ips: string[]): ServicePort => {
  const endpoints = ips.map((ip) => ({ ip, port: 8080, isLocal: false }));
  return {
    name: "default/web",
    protocol,
    port: 80,
    clusterIPs: ["10.96.0.7"],
    externalIPs: [],
    nodePort: undefined,
    affinitySeconds: undefined,
    internalLocal: false,
    externalLocal: false,
    clusterEndpoints: endpoints,
    localEndpoints: [],
  };
};

describeNeeding(["root", "ip", "nft", "conntrack"], "FlowCleaner", () => {
  it("lets a client use a port again whose last connection never came about, and one that talks UDP go on", () => {
    const [dead, alive] = ["10.244.1.9", "10.244.1.2"].map((ip) => [portWith("tcp", ip), portWith("udp", ip)]) as [
      ServicePort[],
      ServicePort[],
    ];
    const rules = [dead, alive].map((ports) => planRules(ports, options)) as [ReturnType<typeof planRules>, ReturnType<typeof planRules>];
    const program = `
      const { FlowCleaner } = await import(${JSON.stringify(new URL("./flow-cleaner.js", import.meta.url).href)});
      const { spawnSync } = await import("node:child_process");
      const { createServer, connect } = await import("node:net");
      const quiet = { debug() {}, info() {}, warn() {}, error() {} };
      await new Promise((resolve) => createServer((socket) => socket.end("here")).listen(8080, "10.244.1.2", resolve));
      const ask = (timeout) => new Promise((resolve) => {
        const socket = connect({ host: "10.96.0.7", port: 80, localPort: 40000, timeout });
        socket.on("data", (data) => resolve(String(data))).on("error", (error) => resolve(error.code)).on("timeout", () => { socket.destroy(); resolve("TIMEOUT"); });
      });
      const { createSocket } = await import("node:dgram");
      const server = createSocket("udp4").on("message", (_, { port, address }) => server.send("here", port, address));
      await new Promise((resolve) => server.bind(8080, "10.244.1.2", resolve));
      const client = createSocket("udp4");
      await new Promise((resolve) => client.bind(40001, resolve));
      const askByUDP = (timeout) => new Promise((resolve) => {
        client.once("message", (data) => resolve(String(data)));
        client.send("?", 80, "10.96.0.7");
        setTimeout(() => resolve("TIMEOUT"), timeout);
      });
      const answers = [await ask(300), await askByUDP(300)];
      spawnSync("nft", ["-f", "-"], { input: process.env.INCREMENT });
      // Recent kernels replace an unanswered TCP flow at the next connection, so asking again would not show that it is there.
      const stale = () => spawnSync("conntrack", ["-L", "--reply-src", "10.244.1.9"], { encoding: "utf8" }).stdout.match(/^\\w+/gm)?.sort().join() ?? "none";
      answers.push(await askByUDP(300), stale());
      const flows = new FlowCleaner(quiet);
      await flows.clean(new Map([["service", ${JSON.stringify(alive)}]]), []);
      answers.push(stale(), await ask(2000), await askByUDP(2000));
      console.log(JSON.stringify(answers));
      process.exit(0);`;
    const script = `
      ip link set lo up
      ip addr add 10.244.1.2/32 dev lo
      ip route add 10.96.0.0/16 dev lo
      ip link add lenj-void type veth peer name lenj-nobody
      ip link set lenj-void up
      ip link set lenj-nobody up
      ip route add 10.244.1.9/32 dev lenj-void
      ip neigh add 10.244.1.9 lladdr 02:00:00:00:00:09 dev lenj-void
      printf %s "$FULL" | nft -f -
      exec "$NODE" --input-type=module -e "$PROGRAM"`;
    const env = {
      ...process.env,
      NODE: process.execPath,
      PROGRAM: program,
      FULL: formatFullSync(rules[0], options),
      INCREMENT: formatIncrement(...rules),
    };
    const result = spawnSync("unshare", ["--net", "sh", "-ec", script], { encoding: "utf8", env });
    expect({ answers: result.stdout.trim(), stderr: result.stderr }).toEqual({
      answers: '["TIMEOUT","TIMEOUT","TIMEOUT","tcp,udp","none","here","here"]',
      stderr: "",
    });
  });

  it("knows flows of IPv6, too, and has the kernel forget one and no other", () => {
    const program = `
      const { listFlows, forgetFlows } = await import(${JSON.stringify(import.meta.resolve("@lenj/syscalls/flows"))});
      const { createSocket } = await import("node:dgram");
      const client = createSocket("udp6");
      for (const port of [53, 54]) await new Promise((resolve) => client.send("?", port, "fd00:10::7", resolve));
      const shown = async () => (await listFlows("IPv6")).map((flow) => flow.protocol + " " + flow.serviceIP + " " + flow.servicePort + " " + flow.endpointIP).sort();
      const before = await shown();
      await forgetFlows("IPv6", (await listFlows("IPv6")).filter((flow) => flow.servicePort === 53));
      console.log(JSON.stringify([before, await shown()]));
      process.exit(0);`;
    const script = `
      ip link set lo up
      ip addr add fd00:10::7/128 dev lo nodad
      nft 'add table inet seen; add chain inet seen out { type filter hook output priority 0; }; add rule inet seen out ct state new accept'
      exec "$NODE" --input-type=module -e "$PROGRAM"`;
    const result = spawnSync("unshare", ["--net", "sh", "-ec", script], {
      encoding: "utf8",
      env: { ...process.env, NODE: process.execPath, PROGRAM: program },
    });
    const [first, second] = [53, 54].map((port) => `udp fd00:10::7 ${port} fd00:10::7`);
    expect({ flows: result.stdout.trim(), stderr: result.stderr }).toEqual({
      flows: JSON.stringify([[first, second], [second]]),
      stderr: "",
    });
  });
});
