// The TCP connections and kernel timers of the operator's processes. Source: proc(5).
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { attempt } from "@lenj/base";

export interface TCPSocket {
  readonly localPort: number;
  readonly remotePort: number;
  readonly state: "established" | "listening" | "other";
}

const states: Readonly<Record<string, TCPSocket["state"]>> = { "01": "established", "0A": "listening" };
const read = (path: string): string => attempt(() => readFileSync(path, "latin1")) ?? "";

export class Descriptors {
  /** By link, such as "socket:[7]". Reading the kernel's table is slow, so it is read only for a new socket. */
  readonly #known = new Map<string, TCPSocket | undefined>();

  observe(pids: readonly number[]): { readonly sockets: readonly TCPSocket[]; readonly hasKernelTimer: boolean } {
    const links = pids.flatMap((pid) =>
      (attempt(() => readdirSync(`/proc/${pid}/fd`)) ?? []).map((name) => attempt(() => readlinkSync(`/proc/${pid}/fd/${name}`)) ?? ""),
    );
    const sockets = links.filter((link) => link.startsWith("socket:"));
    if (sockets.some((link) => !this.#known.has(link) || this.#known.get(link)?.state === "other")) {
      for (const link of sockets) this.#known.set(link, undefined);
      const networks = new Map(pids.map((pid) => [attempt(() => readlinkSync(`/proc/${pid}/ns/net`)), `/proc/${pid}/net`]));
      for (const line of [...networks.values()].flatMap((path) => (read(`${path}/tcp`) + read(`${path}/tcp6`)).split("\n"))) {
        const [, local = "", remote = "", state = "", , , , , , inode] = line.trim().split(/\s+/);
        const [localPort = 0, remotePort = 0] = [local, remote].map((address) => Number.parseInt(address.slice(-4), 16));
        if (this.#known.has(`socket:[${inode}]`))
          this.#known.set(`socket:[${inode}]`, { localPort, remotePort, state: states[state] ?? "other" });
      }
    }
    return {
      sockets: sockets.flatMap((link) => this.#known.get(link) ?? []),
      // Timers on CPU time, as profilers use, have negative clock IDs.
      hasKernelTimer: links.includes("anon_inode:[timerfd]") || pids.some((pid) => /^ClockID: \d/m.test(read(`/proc/${pid}/timers`))),
    };
  }
}
