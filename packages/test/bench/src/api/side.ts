// One side of the comparison: an api-server on a store of its own. Both sides get the same flags.

import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { freePort } from "@lenj/store/testing";
import { ownProgram, storeArgs } from "../own-programs.js";
import { Sessions } from "../sessions.js";
import { type Usage, usageOf } from "../store/usage.js";
import { ask } from "./ask.js";
import type { Credentials } from "./credentials.js";

const pauseMeter = new URL("pause-meter.js", import.meta.url).href;
const storeOnlyServer = fileURLToPath(new URL("../floor/store-only-server.js", import.meta.url));
const startMsMax = 120_000;

export interface SideOptions {
  /** "floor" has our store, and a server that does nothing but use it. */
  readonly name: "lenj" | "upstream" | "floor";
  /** kube-apiserver; undefined: our own. */
  readonly program: string | undefined;
  readonly folder: string;
  /** The program of its store; undefined: our own. */
  readonly etcd: string | undefined;
  readonly credentials: Credentials;
}

export class Side {
  readonly #sessions = new Sessions();
  #server!: ChildProcess;

  private constructor(
    readonly options: SideOptions,
    readonly port: number,
  ) {}

  static async start(options: SideOptions): Promise<Side> {
    const side = new Side(options, await freePort());
    await side.#start();
    return side;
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
    return usageOf(this.#sessions.pids());
  }

  pids(): number[] {
    return this.#sessions.pids("apiserver");
  }

  /** How long the event loop stood still at most since the last call, of which the first starts the meter; undefined for a server that has none. */
  async longestPauseMs(): Promise<number | undefined> {
    if (this.options.program !== undefined) return undefined;
    const answer = once(this.#server, "message");
    this.#server.send("tell");
    return ((await answer) as [{ longestPauseMs: number }])[0].longestPauseMs;
  }

  async close(): Promise<void> {
    await this.#sessions.close();
  }

  async #start(): Promise<void> {
    const { folder, credentials, program, etcd } = this.options;
    mkdirSync(folder, { recursive: true });
    const member = await freeMemberAddress("s");
    const store = etcd === undefined ? [process.execPath, ...storeArgs()] : [etcd];
    this.#sessions.start("store", [...store, ...memberFlags(member, `${folder}/etcd`)], `${folder}/log`);
    const flags = [
      ...[...credentials.serverFlags, ...credentials.tokenFlags, `--etcd-servers=${member.clientURL}`, "--authorization-mode=RBAC"],
      ...[
        "--advertise-address=127.0.0.1",
        `--secure-port=${this.port}`,
        `--cert-dir=${folder}`,
        `--token-auth-file=${credentials.tokenFile}`,
      ],
      // No controller makes accounts for the pods of the benchmark.
      "--disable-admission-plugins=ServiceAccount",
    ];
    const own = this.name === "floor" ? storeOnlyServer : ownProgram("apiserver");
    const server = program === undefined ? [process.execPath, `--import=${pauseMeter}`, own] : [program];
    this.#server = this.#sessions.start("apiserver", [...server, ...flags], `${folder}/log`, program === undefined);
    const deadlineMs = performance.now() + startMsMax;
    while ((await ask(this, "/readyz").catch(() => undefined))?.code !== 200) {
      if (performance.now() > deadlineMs || this.#server.exitCode !== null)
        throw new Error(`the api-server of ${this.name} does not start; its log is ${folder}/log`);
      await sleep(100);
    }
  }
}
