// Labs with egress, on a host whose whole network is two namespaces of this test (egress-host.ts).
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { findProgram } from "@lenj/base/programs";
import { EgressHost, labRangeAddresses, outside } from "./egress-host.js";
import { asOrdinaryUser, describeLab, eventually, Lab } from "./lab.js";
import { nftWithoutBridgeFamily } from "./limited-kernel.js";

/** Prints the start of each URL's response, or "" if there is none in time, and how long the slowest took. */
const client = `const [timeoutMs, ...urls] = process.argv.slice(1), startedMs = performance.now();
const ask = (url) => new Promise((resolve) => {
  const { protocol, hostname, port } = new URL(url), fail = () => resolve("");
  setTimeout(fail, Number(timeoutMs));
  if (protocol === "udp:") return dgram.createSocket("udp4").on("error", fail).on("message", (m) => resolve(String(m))).send("?", port, hostname, (e) => e && fail());
  http.get(url, (r) => require("stream/consumers").text(r).then((t) => resolve(t.length > 99 ? "large" : t), fail)).on("error", fail);
});
Promise.all(urls.map(ask)).then((bodies) => { console.log(JSON.stringify({ bodies, ms: performance.now() - startedMs })); process.exit(); });`;

const pods = Object.entries({ plain: "", default: "dnsPolicy: Default,", node: "hostNetwork: true," }).map(
  ([name, more]) => `apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name} } }
spec: { ${more} terminationGracePeriodSeconds: 0, containers: [{ name: web, image: "lenj.local/web:1", securityContext: { privileged: ${name === "node"} } }] }`,
);

const server = `http://${outside.server}:8000`;
const named = "http://host.lenj.internal:8000";
const udp = `udp://${outside.server}:8000`;
const linkLocal = `http://${outside.linkLocal}:8000`;
const small = ["--compact", "--nodes", "1"];

describeLab("egress", () => {
  let directory: string;
  let host: EgressHost;
  let lab: Lab;

  const onNode = ["shell", "node-1", "--", process.execPath];
  const inPod = (name: string): string[] => ["kubectl", "exec", name, "--", "node"];
  const request = async (where: string[], timeoutMs: number, urls: string[]): Promise<{ bodies: string[]; ms: number }> =>
    JSON.parse(await lab.mustLenj(...where, "-e", client, String(timeoutMs), ...urls)) as { bodies: string[]; ms: number };
  const responses = async (where: string[], ...urls: string[]): Promise<string[]> => (await request(where, 20_000, urls)).bodies;
  /** The URLs that respond, where most are expected to stay silent. */
  const responding = async (where: string[], ...urls: string[]): Promise<string[]> => {
    const { bodies } = await request(where, 1_500, urls);
    return urls.filter((_, position) => bodies[position] !== "");
  };
  const apply = (yaml: string): Promise<string> => {
    writeFileSync(`${directory}/manifest.yaml`, yaml, { mode: 0o644 });
    return lab.mustLenj("kubectl", "apply", "-f", `${directory}/manifest.yaml`);
  };
  const labWith = (...variables: string[]): Lab => Object.assign(new Lab(lab.state), { prefix: [...lab.prefix, "env", ...variables] });

  beforeAll(async () => {
    directory = mkdtempSync(`${tmpdir()}/lenj-e2e-egress-`);
    chmodSync(directory, 0o755);
    host = new EgressHost(directory);
    await host.start();
  });

  afterAll(async () => {
    await host.close();
    rmSync(directory, { recursive: true, force: true });
  });

  describe("of a rootless lab", () => {
    let said: string;

    beforeAll(async () => {
      mkdirSync(`${directory}/home`);
      lab = new Lab(`${directory}/home/lab`);
      // As in 1.0.1, the DNS forwarder cannot be turned off.
      const old = `#!/bin/sh\ncase "$*" in *--disable-dns*) exit 1 ;; esac\nexec ${findProgram("slirp4netns")} "$@"`;
      writeFileSync(`${directory}/home/slirp4netns`, old, { mode: 0o755 });
      lab.prefix = [...host.prefix, ...asOrdinaryUser(`${directory}/home`), "env", `PATH=${directory}/home:${process.env["PATH"]}`];
      writeFileSync(`${directory}/lab.yaml`, "allow-host-port: [8000, 8000/udp, 8002]\nip-families: [ipv4, ipv6]\n", { mode: 0o644 });
      said = await lab.mustLenj("up", ...small, "--config", `${directory}/lab.yaml`);
      await eventually("the pods to be accepted", () => apply(pods.join("\n---\n")));
      await lab.mustLenj("kubectl", "wait", "--for=condition=Ready", "pods", "--all", "--timeout=120s");
      await eventually("cluster DNS", async () => (await responses(inPod("plain"), named))[0] === "host");
    }, 300_000);

    afterAll(() => lab.down(), 120_000);

    it("is on by default, for TCP, UDP and the host's DNS server on loopback", async () => {
      expect(said.match(/egress: .*/g)).toEqual([expect.stringContaining("slirp4netns")]);
      const urls = [server, udp, "http://web.test:8000", "http://long.test:8000", "http://searched:8000", "http://198.51.100.1:8003"];
      for (const where of [inPod("plain"), inPod("default"), inPod("node"), onNode, ["run", process.execPath]])
        expect([where, ...(await responses(where, ...urls))]).toEqual([where, ...Array(5).fill("outside"), "host"]);
    }, 120_000);

    it("lets the API server resolve outside names", async () => {
      const namespaces = `--target=${(await lab.process("apiserver-1")).pid} --net --mount`;
      expect(await host.shell(`nsenter ${namespaces} ${process.execPath} -e '${client}' 20000 http://web.test:8000`)).toContain(
        '["outside"]',
      );
    }, 60_000);

    it("follows the host to other DNS servers, of which one is down and one is link-local", async () => {
      host.setNameServers("127.0.0.54", outside.linkLocal);
      expect(await responses(inPod("plain"), "http://moved.test.:8000")).toEqual(["outside"]);
      host.setNameServers("127.0.0.53");
    }, 60_000);

    it("reaches the named loopback ports, and no others by any route", async () => {
      const allowed = [named, "udp://host.lenj.internal:8000", "http://host.lenj.internal:8002"];
      const loopbacks = ["127.0.0.1", "127.0.0.2", "127.0.0.53", "[::1]", "0.0.0.0"].map((address) => `http://${address}:8001`);
      const fromHost = await host.shell(
        `${process.execPath} -e '${client}' 20000 ${loopbacks.map((url) => `"${url}"`).join(" ")} udp://127.0.0.1:8002`,
      );
      expect(JSON.parse(fromHost)).toMatchObject({ bodies: Array(6).fill("host") });
      // What a privileged pod can do to its node: send packets for a loopback address to the bridge.
      const reroute = "echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet; ip route add 127.0.0.2 via 10.200.0.1 table local";
      await lab.mustLenj("shell", "node-1", "--", "sh", "-ec", reroute);
      const gateways = ["10.200.0.1", "10.200.0.2", "10.200.0.3", "10.201.0.2", "10.201.0.3", "198.51.100.1", "[fd00:10:200::1]"];
      const others = [...loopbacks, ...gateways.map((address) => `http://${address}:8001`), "udp://host.lenj.internal:8002"];
      for (const where of [inPod("plain"), inPod("default"), inPod("node")])
        expect(await responses(where, ...allowed)).toEqual(["host", "host", "host"]);
      for (const where of [inPod("plain"), inPod("node")]) expect(await responding(where, ...others)).toEqual([]);
    }, 120_000);

    it("does not reach the DNS forwarder of slirp4netns", async () => {
      const query = `const r = new dns.Resolver({ timeout: 1000, tries: 2 }); r.setServers([process.argv[1]]);
        r.resolve4("web.test", (error) => console.log(error === null));`;
      expect(await lab.mustLenj(...inPod("node"), "-e", query, "10.200.0.3")).toBe("true\n");
      expect(await lab.mustLenj(...inPod("node"), "-e", query, "10.201.0.3")).toBe("false\n");
    }, 60_000);

    it("does not reach link-local addresses, the lab's own ranges outside, or IPv6", async () => {
      const urls = [linkLocal, ...[...labRangeAddresses, `[${outside.serverIPv6}]`].map((address) => `http://${address}:8000`)];
      const fromHost = await host.shell(`${process.execPath} -e '${client}' 20000 ${urls.map((url) => `"${url}"`).join(" ")}`);
      expect(JSON.parse(fromHost)).toMatchObject({ bodies: urls.map(() => "outside") });
      // The node would not send these to the bridge by itself.
      const reroute = labRangeAddresses.map((address) => `ip route add ${address} via 10.200.0.1`).join("; ");
      await lab.mustLenj("shell", "node-1", "--", "sh", "-ec", reroute);
      for (const where of [inPod("plain"), inPod("node")]) expect(await responding(where, ...urls)).toEqual([]);
    }, 60_000);

    it("obeys a NetworkPolicy", async () => {
      const allowOnly = async (address: string, expected: string): Promise<void> => {
        const spec = `{ podSelector: {}, policyTypes: [Egress], egress: [{ to: [{ ipBlock: { cidr: ${address}/32 } }] }] }`;
        await apply(`apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: { name: out }\nspec: ${spec}`);
        await eventually(
          `only ${address}`,
          async () => (await responding(inPod("plain"), server, "http://10.200.0.2:8000")).join() === expected,
        );
      };
      await allowOnly(outside.server, server);
      await allowOnly("10.200.0.2", "http://10.200.0.2:8000");
      await lab.mustLenj("kubectl", "delete", "networkpolicy", "out");
      await eventually("the policy to end", async () => (await responding(inPod("plain"), server)).length === 1);
    }, 180_000);

    // exec needs the node's network, and a shell does not.
    it.each([
      ["pod/plain", inPod("plain")],
      ["node-1", onNode],
    ])(
      "is subject to the faults of %s",
      async (target, where) => {
        const during = async <T>(fault: string[], observe: () => Promise<T>): Promise<T> => {
          await lab.mustLenj(fault[0] ?? "", target, ...fault.slice(1));
          try {
            return await observe();
          } finally {
            await lab.mustLenj("clear", "--all");
          }
        };
        const urls = [server, udp, "http://10.200.0.2:8000"];
        for (const fault of [["partition"], ["loss", "100%"]]) {
          expect(await during(fault, () => responding(where, ...urls))).toEqual([]);
          expect(await responses(where, ...urls)).toEqual(["outside", "outside", "host"]);
        }
        // Two round trips, and 250 kB at 125 kB/s.
        const delayed = await during(["delay", "300ms"], () => request(where, 30_000, [server]));
        const limited = await during(["bandwidth", "1mbit"], () => request(where, 30_000, [`${server}/large`]));
        expect([delayed.bodies, limited.bodies]).toEqual([["outside"], ["large"]]);
        expect(Math.min(delayed.ms, limited.ms)).toBeGreaterThan(1_150);
      },
      180_000,
    );

    it("comes back after slirp4netns was killed, and is reported when the helper was", async () => {
      const [first = 0] = host.pidsOf("slirp4netns\0");
      expect(first).toBeGreaterThan(0);
      process.kill(first, "SIGKILL");
      await eventually("another slirp4netns", () => host.pidsOf("slirp4netns\0").some((pid) => pid !== first));
      await eventually("a response", async () => (await responding(onNode, server)).length === 1);
      expect((await lab.lenj("status")).stdout).not.toContain("cannot reach the host");
      for (const pid of host.pidsOf("host-helper")) process.kill(pid, "SIGKILL");
      await eventually("slirp4netns to exit", () => host.pidsOf("slirp4netns\0").length === 0);
      expect(await lab.mustLenj("status")).toContain("pods cannot reach the host");
    }, 120_000);

    it("is off for one start with LENJ_EGRESS=off, and the named ports stay", async () => {
      const off = labWith("LENJ_EGRESS=off");
      expect((await off.lenj("up")).stderr).toContain("The lab is up with egress on");
      await lab.mustLenj("down");
      expect(await off.mustLenj("up")).toContain("egress is off in this start");
      expect(await responses(onNode, named, server, "http://web.test:8000")).toEqual(["host", "", ""]);
      expect(JSON.parse(readFileSync(`${lab.state}/lab.json`, "utf8"))).toMatchObject({ egress: "default" });
      await lab.mustLenj("snapshot", "save", "closed");
      expect(await lab.mustLenj("rewind", "closed")).toContain("egress is off in this start: it was off before");
      await lab.mustLenj("restore", `${lab.state}/snapshots/closed/store.db`);
      expect(await responses(onNode, named, server)).toEqual(["host", ""]);
    }, 240_000);
  });

  describe("of a root lab", () => {
    // This lab also has a plain resolv.conf and, like WSL2, no nftables bridge family.
    beforeAll(async () => {
      await host.shell("cp --remove-destination resolv.conf /etc/resolv.conf");
      lab = new Lab(`${directory}/lab`);
      lab.prefix = [...host.prefix, "env", `PATH=${nftWithoutBridgeFamily(`${directory}/bin`)}:${process.env["PATH"]}`];
    });

    afterAll(() => lab.down(), 120_000);

    it("does not change the host, and ends with a lab that is killed", async () => {
      expect(await lab.mustLenj("up", ...small)).toContain("through slirp4netns");
      expect(await responses(onNode, "http://web.test:8000", named)).toEqual(["outside", ""]);
      expect((await lab.lenj("run", "true")).stderr).toContain("this kernel lacks the nftables bridge family");
      await lab.mustLenj("loss", "node-1", "100%");
      expect(await responding(onNode, server)).toEqual([]);
      expect(await host.shell("nft list tables; cat /proc/sys/net/ipv4/ip_forward")).toBe("0\n");
      expect(host.pidsOf("slirp4netns\0")).toHaveLength(1);
      process.kill(Number.parseInt(readFileSync(`${lab.state}/world.pid`, "utf8"), 10), "SIGKILL");
      await eventually("the helpers to exit", () => [...host.pidsOf("slirp4netns\0"), ...host.pidsOf("host-helper")].length === 0);
    }, 180_000);

    it("uses NAT on a host without slirp4netns, if it is asked for", async () => {
      await host.shell(`mount --bind resolv.conf ${findProgram("slirp4netns")}`);
      expect((await labWith(`DOCKER_HOST=unix://${directory}/none`).lenj("doctor")).stdout).toMatch(
        /^missing +slirp4netns.*\n.*\n +Fix: .*slirp4netns$/m,
      );
      expect((await lab.mustLenj("up")).match(/.*slirp4netns.*/g)).toEqual([expect.stringContaining("egress is off in this start")]);
      await lab.mustLenj("down");
      expect(await lab.mustLenj("up", "--egress")).toContain("through NAT");
      expect(await responses(onNode, "http://web.test:8000", udp)).toEqual(["outside", "outside"]);
      expect(await responding(onNode, linkLocal)).toEqual([]);
      await lab.mustLenj("snapshot", "save", "open");
      await lab.mustLenj("down");
      expect(await host.shell("nft list tables; cat /proc/sys/net/ipv4/ip_forward")).toBe("0\n");
      expect(await lab.mustLenj("up", "--no-egress", "--allow-host-port", "8000")).not.toContain("] egress");
      await lab.mustLenj("rewind", "open");
      expect(await responses(onNode, named, server)).toEqual(["host", ""]);
    }, 240_000);
  });
}, ["slirp4netns", "tun", "ipv6", "userNamespaces", "uidmap"]);
