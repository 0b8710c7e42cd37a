// A host for labs with egress: network and mount namespaces of the test's own, whose default route leads to a second network namespace.
// Nothing in either has an interface to the real host's network.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { attempt } from "@lenj/base";
import { run, stop } from "./lab.js";

/** Addresses of the outside. */
export const outside = { server: "203.0.113.7", serverIPv6: "2001:db8:1::7", linkLocal: "169.254.77.7" } as const;
/** More of them, which are also in the lab's ranges of pods, Services and hosts. */
export const labRangeAddresses = ["10.244.200.7", "10.96.200.7", "10.200.100.7"];

/** /etc/resolv.conf is a link to it, as under systemd-resolved. */
const stubFile = "/run/systemd/resolve/stub-resolv.conf";
const peer = fileURLToPath(new URL("./egress-peer.js", import.meta.url));

export class EgressHost {
  readonly #children: ChildProcess[] = [];
  /** The start of a command line that runs another on this host, where egress is allowed. */
  prefix: readonly string[] = ["false"];
  #pid = 0;

  constructor(private readonly directory: string) {}

  async start(): Promise<void> {
    const hold = ["sh", "-c", "echo; exec cat"];
    this.#pid = await this.#spawn("unshare", "--net", "--mount", "--propagation=private", ...hold);
    const outsidePid = await this.#spawn("unshare", "--net", ...hold);
    const [onHost, onOutside] = [
      ["nsenter", `--target=${this.#pid}`, "--net", "--mount", `--wd=${this.directory}`],
      ["nsenter", `--target=${outsidePid}`, "--net"],
    ];
    this.setNameServers("127.0.0.53");
    await must(
      onHost,
      `cd ${this.directory}; ip link set lo up; ip link add eth0 type veth peer name eth0 netns ${outsidePid}; ip link set eth0 up
      ip addr add 198.51.100.1/24 dev eth0; ip route add default via 198.51.100.2
      ip addr add 2001:db8::1/64 dev eth0 nodad; ip route add default via 2001:db8::2
      cp -a /etc etc; mount --bind etc /etc; mount -t tmpfs -o mode=755 lenj-test /run
      mkdir -p ${dirname(stubFile)}; touch ${stubFile}; mount --bind resolv.conf ${stubFile}; ln -sf ..${stubFile} /etc/resolv.conf
      mount -t tmpfs -o mode=755 lenj-test /dev/net; mknod -m 666 /dev/net/tun c 10 200`,
    );
    const addresses = [outside.server, outside.linkLocal, ...labRangeAddresses, outside.serverIPv6];
    await must(
      onOutside,
      `ip link set lo up; ip link set eth0 up; ip addr add 198.51.100.2/24 dev eth0; ip addr add 2001:db8::2/64 dev eth0 nodad
      for address in ${addresses.join(" ")}; do ip addr add $address dev lo; done`,
    );
    const outsideServers = ["http :: 8000", `udp ${outside.server} 8000`, `dns ${outside.linkLocal} 53`];
    await this.#spawn(...onOutside, process.execPath, peer, "outside", ...outsideServers);
    const named = ["http 127.0.0.1 8000", "udp 127.0.0.1 8000", "http ::1 8002"];
    const unnamed = ["http 127.0.0.1 8001", "http 127.0.0.2 8001", "http 127.0.0.53 8001", "http ::1 8001", "udp 127.0.0.1 8002"];
    await this.#spawn(...onHost, process.execPath, peer, "host", ...named, ...unnamed, "http 198.51.100.1 8003", "dns 127.0.0.53 53");
    // Nothing listens at the proxy, and nothing inside a lab may depend on it.
    this.prefix = [...onHost, "env", "LENJ_EGRESS=", "https_proxy=http://127.0.0.1:9", "no_proxy="];
  }

  setNameServers(...servers: string[]): void {
    writeFileSync(`${this.directory}/resolv.conf`, `${servers.map((server) => `nameserver ${server}\n`).join("")}search corp.test\n`, {
      mode: 0o644,
    });
  }

  shell(script: string): Promise<string> {
    return must(this.prefix, script);
  }

  /** The processes in this host's network namespace whose command line has `text`. */
  pidsOf(text: string): number[] {
    const namespace = readlinkSync(`/proc/${this.#pid}/ns/net`);
    return readdirSync("/proc")
      .map(Number)
      .filter((pid) => {
        return (
          attempt(() => readlinkSync(`/proc/${pid}/ns/net`) === namespace && readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(text)) ??
          false
        );
      });
  }

  async close(): Promise<void> {
    await Promise.all(this.#children.map((child) => stop(child)));
  }

  /** Resolves when the program has printed something. It exits when this process does. */
  async #spawn(...[program = "", ...args]: string[]): Promise<number> {
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.#children.push(child);
    await Promise.race([once(child.stdout, "data"), once(child, "exit")]);
    if (child.exitCode !== null || child.pid === undefined) throw new Error(`${program} ${args.join(" ")} exited`);
    return child.pid;
  }
}

async function must([program = "", ...args]: readonly string[], script: string): Promise<string> {
  const { code, stdout, stderr } = await run(program, [...args, "sh", "-ec", script]);
  if (code !== 0) throw new Error(`${script}: ${stderr}`);
  return stdout;
}
