// The lab's own way into its Services: a proxy on the fabric itself, so that the supervisor reaches a cluster IP as a node does.
//
// Owns:  the proxy's process. It runs only while somebody needs it.

import { pollUntil, SystemClock } from "@lenj/base";
import { proxyHealthPort } from "../../../../shared-network/entrances.js";
import { readPage } from "../../../../status/drivers/read-page.js";
import type { LabConfig, LabPaths } from "../../../../topology/config.js";
import { nodeName } from "../../../../topology/nodes.js";
import { type RangeConfig, rangesOf } from "../../../../topology/ranges.js";
import type { SupervisedProcess } from "../../drivers/supervised-process.js";

const readyMsMax = 30_000;
const pollMs = 50;
const stopGraceMs = 2_000;

export type ServiceGateway = Pick<Gateway, "acquire" | "release" | "close">;

/** Where the user installs the proxy, the lab's own would hide its failures. The bridge routes Services to a node instead. */
export const absentGateway: ServiceGateway = { acquire: async () => {}, release: async () => {}, close: async () => {} };

export class Gateway {
  readonly #process: SupervisedProcess;
  readonly #healthPort: number;
  readonly #readyMsMax: number;
  #users = 0;
  #stopped: Promise<void> = Promise.resolve();

  /** `healthPort`: of the process, on 127.0.0.1. `readyMsMax`: it is given up, and ended, when it is not ready by then. */
  constructor(process: SupervisedProcess, options: { readonly healthPort?: number; readonly readyMsMax?: number } = {}) {
    this.#process = process;
    this.#healthPort = options.healthPort ?? proxyHealthPort;
    this.#readyMsMax = options.readyMsMax ?? readyMsMax;
  }

  /** Flags of its proxy. It acts for the first node's: what a proxy may read is the same for all. */
  static argsOf(paths: Pick<LabPaths, "kubeconfigs">, config: RangeConfig & Pick<LabConfig, "kind" | "lacksPodNetwork"> = {}): string[] {
    return [
      `--kubeconfig=${paths.kubeconfigs}/${nodeName(1, config)}-proxy`,
      "--hostname-override=gateway",
      // It is no node, so no address serves node ports.
      "--nodeport-addresses=primary",
      `--cluster-cidr=${rangesOf(config).pods.join()}`,
      `--healthz-bind-address=127.0.0.1:${proxyHealthPort}`,
      ...(config.lacksPodNetwork ? ["--pod-network=false"] : []),
    ];
  }

  /** Resolves when Services can be reached. Each `acquire` wants a `release`. */
  async acquire(): Promise<void> {
    this.#users++;
    // A proxy that is stopping may still report ready, but would leave its rules outdated.
    await this.#stopped;
    this.#process.start();
    if (await pollUntil(() => this.#isReady(), { clock: new SystemClock(), intervalMs: pollMs, timeoutMs: this.#readyMsMax })) return;
    await this.release();
    const { name } = this.#process.options.spec;
    throw new Error(`The lab's Services cannot be reached yet: \`lenj status\` says what is not well, \`lenj logs ${name}\` why`);
  }

  async release(): Promise<void> {
    this.#users = Math.max(0, this.#users - 1);
    if (this.#users === 0) await this.close();
  }

  async close(): Promise<void> {
    this.#stopped = this.#process.stop(stopGraceMs);
    await this.#stopped;
  }

  async #isReady(): Promise<boolean> {
    return (await readPage(`http://127.0.0.1:${this.#healthPort}/readyz`)) !== undefined;
  }
}
