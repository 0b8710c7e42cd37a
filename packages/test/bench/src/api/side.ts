// One side of the comparison: an api-server on a store of its own. Both sides get the same flags.

import { mkdirSync } from "node:fs";
import { pollUntil, SystemClock } from "@lenj/base";
import { freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { freePort } from "@lenj/store/testing";
import { ownProgram, storeArgs } from "../programs.js";
import { Sessions } from "../sessions.js";
import { type Usage, usageOf } from "../store/usage.js";
import { ask } from "./ask.js";
import type { Credentials } from "./credentials.js";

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

export class Side {
  readonly #sessions = new Sessions();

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
    return usageOf(this.#sessions.pids("apiserver"));
  }

  usageWithStore(): Usage {
    return usageOf(this.#sessions.pids());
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
    const command = program === undefined ? [process.execPath, ownProgram("apiserver")] : [program];
    const server = this.#sessions.start("apiserver", [...command, ...flags], `${folder}/log`);
    const isSettled = async (): Promise<boolean> =>
      server.exitCode !== null || (await ask(this, "/readyz").catch(() => undefined))?.code === 200;
    if (!(await pollUntil(isSettled, { clock: new SystemClock(), intervalMs: 100, timeoutMs: startMsMax })) || server.exitCode !== null)
      throw new Error(`the api-server of ${this.name} does not start; its log is ${folder}/log`);
  }
}
