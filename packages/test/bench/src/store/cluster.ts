// The two clusters under comparison: three members each, started alike.

import { request } from "node:http";
import { request as requestSecure } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { fetchText, silentLogger } from "@lenj/base";
import { freeMemberAddress, type MemberAddress, memberFlags } from "@lenj/base/testing";
import { createEtcdClient, type EtcdClient } from "@lenj/etcd-client";
import { storeArgs } from "../programs.js";
import { Sessions } from "../sessions.js";
import { until } from "../until.js";
import { type Certificates, certificateFlags } from "./certificates.js";
import { type Usage, usageOf } from "./usage.js";

const memberCount = 3;
const patience = { timeoutMs: 180_000, intervalMs: 10 };
/** A cluster that uses less than this share of one core is taken to have finished what it had begun. */
const quietShare = 0.15;
const quietMsMax = 60_000;

export type ClusterName = "lenj" | "etcd";

export interface ClusterOptions {
  readonly name: ClusterName;
  /** Where its data goes. */
  readonly folder: string;
  /** What runs etcd's members. */
  readonly etcd: string;
  /** TLS between members and towards clients; absent: neither. */
  readonly certificates: Certificates | undefined;
  /** Added to every fsync of a member. */
  readonly fsyncDelayMs: number;
}

/** A command that becomes what follows it, with a tracer aside. No other system call is held up. */
function slowDisk(delayMs: number): string[] {
  const calls = "fsync,fdatasync";
  return delayMs === 0
    ? []
    : ["strace", "-Dfqq", "--seccomp-bpf", "-o/dev/null", `--trace=${calls}`, `--inject=${calls}:delay_enter=${delayMs * 1_000}`];
}

export class BenchCluster {
  readonly #sessions = new Sessions();

  private constructor(
    readonly options: ClusterOptions,
    readonly members: readonly MemberAddress[],
  ) {}

  static async start(options: ClusterOptions): Promise<BenchCluster> {
    const members: MemberAddress[] = [];
    for (let n = 0; n < memberCount; n += 1) members.push(await freeMemberAddress(`m${n}`, options.certificates ? "https" : "http"));
    const cluster = new BenchCluster(options, members);
    cluster.startMembers();
    await cluster.untilWritable();
    return cluster;
  }

  get name(): ClusterName {
    return this.options.name;
  }

  get endpoints(): string[] {
    return this.members.map(({ clientURL }) => clientURL);
  }

  startMembers(): void {
    for (const n of this.members.keys()) this.startMember(n);
  }

  startMember(n: number): void {
    const { folder, etcd, certificates, fsyncDelayMs } = this.options;
    this.#sessions.start(`m${n}`, [
      ...slowDisk(fsyncDelayMs),
      ...(this.name === "etcd" ? [etcd] : [process.execPath, ...storeArgs()]),
      ...memberFlags(this.members[n] as MemberAddress, `${folder}/m${n}`, this.members),
      "--quota-backend-bytes=8589934592",
      ...(certificates === undefined ? [] : certificateFlags(certificates)),
    ]);
  }

  /** Sends a member a signal, and returns a promise for its end. */
  stopMember(n: number, signal: "SIGKILL" | "SIGTERM"): Promise<unknown> {
    return this.#sessions.stop(`m${n}`, signal);
  }

  async close(): Promise<void> {
    await this.#sessions.close();
  }

  /** A client that prefers the given member, and goes on to the next when that fails. */
  client(preferred = 0): EtcdClient {
    const { endpoints } = this;
    const first = preferred % endpoints.length;
    return this.#createClient([...endpoints.slice(first), ...endpoints.slice(0, first)]);
  }

  /** A client that knows one member only. */
  clientOf(n: number): EtcdClient {
    return this.#createClient([this.endpoints[n] as string]);
  }

  /** Of member `only`, or else of all members together. */
  usage(only?: number): Usage {
    return usageOf(this.#sessions.pids(only === undefined ? undefined : `m${only}`));
  }

  /** Which member says that it leads. */
  async leader(): Promise<number> {
    for (const n of this.members.keys()) {
      const client = this.clientOf(n);
      try {
        const { leader, header } = await client.status({ timeoutMs: 2_000 });
        if (leader === header?.memberId) return n;
      } finally {
        await client.close();
      }
    }
    throw new Error(`no member of ${this.name} is the leader`);
  }

  async untilWritable(): Promise<void> {
    const client = this.client();
    await until(`${this.name} accepts a write`, patience, () =>
      client.put({ key: Buffer.from("ready"), value: Buffer.from("yes") }).then(
        () => true,
        () => false,
      ),
    );
    await client.close();
  }

  /** Waits until a member says under `/health` that it is well: it can then read what is newest. */
  untilHealthy(n: number): Promise<void> {
    return until(`member ${n} of ${this.name} is healthy`, patience, () => this.#isHealthy(n).catch(() => false));
  }

  /** Waits until it does next to nothing, so that what an earlier step left to do is not counted against the next. */
  async untilQuiet(): Promise<void> {
    const deadlineMs = performance.now() + quietMsMax;
    for (let quiet = 0; quiet < 2 && performance.now() < deadlineMs;) {
      const before = this.usage().cpuSeconds;
      await sleep(1_000);
      quiet = this.usage().cpuSeconds - before < quietShare ? quiet + 1 : 0;
    }
  }

  #createClient(endpoints: readonly string[]): EtcdClient {
    const { certificates } = this.options;
    return createEtcdClient({ endpoints, logger: silentLogger, ...(certificates && { tls: { ca: certificates.authority } }) });
  }

  async #isHealthy(n: number): Promise<boolean> {
    const { certificates } = this.options;
    const options = { agent: false, signal: AbortSignal.timeout(5_000), ca: certificates?.authority };
    const { text } = await fetchText((certificates === undefined ? request : requestSecure)(`${this.endpoints[n]}/health`, options), 4_096);
    return /"health":\s*"true"/.test(text);
  }
}
