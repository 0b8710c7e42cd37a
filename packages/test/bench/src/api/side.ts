// One side of the comparison: an api-server on a store of its own. Both sides get the same flags.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, openSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@lenj/store/testing";
import { ownProgram, storeArgs } from "../own-programs.js";
import { pidsUnder, type Usage, usageOf } from "../store/usage.js";
import { ask } from "./ask.js";
import type { Credentials } from "./credentials.js";

const pauseMeter = new URL("pause-meter.js", import.meta.url).href;
const startMsMax = 120_000;

export interface SideOptions {
  readonly name: "lenj" | "upstream";
  /** kube-apiserver; undefined: our own. */
  readonly program: string | undefined;
  readonly folder: string;
  /** The program of its store; undefined: our own. */
  readonly etcd: string | undefined;
  readonly credentials: Credentials;
}

const running = new Set<Side>();

export class Side {
  readonly #children: ChildProcess[] = [];
  #server!: ChildProcess;

  private constructor(
    readonly options: SideOptions,
    readonly port: number,
  ) {}

  static async start(options: SideOptions): Promise<Side> {
    const side = new Side(options, await freePort());
    running.add(side);
    await side.#start();
    return side;
  }

  static async closeAll(): Promise<void> {
    await Promise.all([...running].map((side) => side.close()));
  }

  get name(): string {
    return this.options.name;
  }

  get url(): string {
    return `https://127.0.0.1:${this.port}`;
  }

  /** Of the api-server alone. */
  usage(): Usage {
    return usageOf(this.pids());
  }

  usageWithStore(): Usage {
    return usageOf(this.#children.flatMap(pidsUnder));
  }

  pids(): number[] {
    return pidsUnder(this.#server);
  }

  /** How long the event loop stood still at most since the last call, of which the first starts the meter; undefined for a server that has none. */
  async longestPauseMs(): Promise<number | undefined> {
    if (this.options.program !== undefined) return undefined;
    const answer = once(this.#server, "message");
    this.#server.send("tell");
    return ((await answer) as [{ longestPauseMs: number }])[0].longestPauseMs;
  }

  async close(): Promise<void> {
    await Promise.all(
      this.#children.reverse().map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const gone = once(child, "exit");
        for (const pid of pidsUnder(child)) process.kill(pid, "SIGKILL");
        await gone;
      }),
    );
    running.delete(this);
  }

  async #start(): Promise<void> {
    const { folder, credentials, program, etcd } = this.options;
    mkdirSync(folder, { recursive: true });
    const [client, peer] = [await freePort(), await freePort()];
    this.#spawn(etcd ?? process.execPath, [
      ...(etcd === undefined ? storeArgs() : []),
      ...["--name=s", `--data-dir=${folder}/etcd`, `--initial-cluster=s=http://127.0.0.1:${peer}`],
      ...[`--listen-client-urls=http://127.0.0.1:${client}`, `--advertise-client-urls=http://127.0.0.1:${client}`],
      ...[`--listen-peer-urls=http://127.0.0.1:${peer}`, `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`],
    ]);
    const flags = [
      `--etcd-servers=http://127.0.0.1:${client}`,
      ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", `--secure-port=${this.port}`, `--cert-dir=${folder}`],
      ...[`--tls-cert-file=${credentials.certFile}`, `--tls-private-key-file=${credentials.keyFile}`],
      ...[`--client-ca-file=${credentials.authorityFile}`, `--token-auth-file=${credentials.tokenFile}`],
      ...["--service-account-issuer=https://bench", `--service-account-key-file=${credentials.accountKeyFile}`],
      `--service-account-signing-key-file=${credentials.accountKeyFile}`,
      ...["--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC"],
      // No controller makes accounts for the pods of the benchmark.
      "--disable-admission-plugins=ServiceAccount",
    ];
    this.#server =
      program === undefined
        ? this.#spawn(process.execPath, [`--import=${pauseMeter}`, ownProgram("apiserver"), ...flags], true)
        : this.#spawn(program, flags);
    const deadlineMs = performance.now() + startMsMax;
    while ((await ask(this, "/readyz").catch(() => undefined))?.code !== 200) {
      if (performance.now() > deadlineMs || this.#server.exitCode !== null)
        throw new Error(`the api-server of ${this.name} does not start; its log is ${folder}/log`);
      await sleep(100);
    }
  }

  /** In a session of its own: Linux shares processors by session, and a server must not share with its client. */
  #spawn(program: string, args: readonly string[], hasChannel = false): ChildProcess {
    const log = openSync(`${this.options.folder}/log`, "a");
    const child = spawn("setsid", ["--wait", program, ...args], {
      stdio: hasChannel ? ["ignore", log, log, "ipc"] : ["ignore", log, log],
      detached: true,
    });
    this.#children.push(child);
    return child;
  }
}
