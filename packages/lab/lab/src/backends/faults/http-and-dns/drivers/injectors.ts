// Injects DNS and HTTP faults into pods, with one proxy (bin/intercept.ts) for each pod and port.
//
// Owns:  the proxy processes and their nftables tables.
// I1. A table is deleted when its proxy exits, for whatever reason, and the proxy's faults end with it.
// I2. After its last fault a proxy gets no new connections, but finishes the requests and streams that are in flight.
// I3. Later faults have a new proxy, which cannot take connections from an earlier one. So the earlier one applies them too.

import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { messageOf } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import { type Fault, httpFaultProblem } from "@lenj/faults";
import { LabError } from "../../../../api/errors.js";
import { nodeArgs } from "../../../../host/drivers/own-programs.js";
import { runNft } from "../../pods/drivers/nft.js";
import type { PodInjector } from "../../pods/drivers/pod-faults.js";
import type { RunningPod } from "../../pods/drivers/running-pod.js";
import type { Undo } from "../../pods/drivers/undo.js";
import { removeRedirect } from "../redirect-rules.js";

/** A proxy that takes longer is killed. */
const acknowledgeMsMax = 60_000;

/** Those that run. */
const proxies = new Set<ProxyProcess>();
let [tableCount, faultCount] = [0, 0];

class ProxyProcess {
  /** By ID. */
  readonly faults = new Map<number, Fault>();
  hits: Readonly<Record<number, { all: number; probes: number }>> = {};
  hasExited = false;
  /** I2 */
  isDraining = false;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #acknowledgements: AsyncIterator<string>;
  readonly #errors: Promise<string>;
  readonly #removeTable: () => Promise<unknown>;

  constructor(
    readonly key: string,
    type: string,
    port: number,
    pod: RunningPod,
  ) {
    const table = `lenj-intercept-${++tableCount}`;
    const [program = "", ...args] = pod.enterNetwork();
    const node = [process.execPath, ...nodeArgs(["proxy"], programFile("lab/dist/bin/intercept.js"))];
    this.#child = spawn(program, [...args, ...node, type, `${port}`, table]);
    this.#acknowledgements = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
    this.#errors = text(this.#child.stderr).catch(messageOf);
    this.#removeTable = async () => pod.sandbox.isAlive && (await runNft(pod.enterNetwork(), removeRedirect(table)));
    const onExit = (): void => {
      this.hasExited = true;
      proxies.delete(this);
      this.#removeTable().catch(() => {}); // If it had faults, `update` tries again.
    };
    this.#child.once("error", onExit).once("exit", onExit);
    this.#child.stdin.on("error", () => {}); // It has exited.
  }

  /** Puts `faults` into effect, and updates `hits`. If the proxy has exited, returns why. */
  async update(): Promise<string | undefined> {
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), acknowledgeMsMax);
    this.#child.stdin.write(`${JSON.stringify([...this.faults].map(([id, fault]) => ({ ...fault, id })))}\n`);
    const { done, value } = await this.#acknowledgements.next().finally(() => clearTimeout(timer));
    if (done !== true) return void (this.hits = JSON.parse(value));
    await this.#removeTable();
    return (await this.#errors) || "the proxy was killed";
  }
}

async function start(fault: Fault<"dns-fault" | "http-fault">, pod: RunningPod, undo: Undo): Promise<void> {
  const port = fault.type === "dns-fault" ? 53 : fault.port;
  const key = `${pod.sandboxID} ${fault.type} ${port}`;
  const known = [...proxies].filter((one) => one.key === key);
  const earlier = known.filter(({ isDraining }) => isDraining);
  const proxy = known.find(({ isDraining }) => !isDraining) ?? new ProxyProcess(key, fault.type, port, pod);
  proxies.add(proxy);
  const [id, all] = [++faultCount, [proxy, ...earlier]];
  undo.endsWhen(() => proxy.hasExited, "its proxy has exited");
  const readHits = async (): Promise<number> => {
    await Promise.all(all.map((one) => one.update()));
    const sumOf = (field: "all" | "probes"): number => all.reduce((sum, { hits }) => sum + (hits[id]?.[field] ?? 0), 0);
    undo.caveats.probeHits = sumOf("probes");
    return sumOf("all");
  };
  undo.count(readHits);
  undo.add(async () => {
    for (const { faults } of all) faults.delete(id);
    proxy.isDraining ||= proxy.faults.size === 0;
    undo.finalHits = await readHits();
  });
  proxy.faults.set(id, fault);
  const failure = await proxy.update();
  if (failure !== undefined) throw new Error(failure);
  // I3. One that exits meanwhile has no connections.
  for (const { faults } of earlier) faults.set(id, fault);
  await Promise.all(earlier.map((one) => one.update()));
}

export const dnsFault: PodInjector<"dns-fault"> = { start };

export const httpFault: PodInjector<"http-fault"> = {
  start,
  check(fault) {
    const problem = httpFaultProblem(fault);
    if (problem !== undefined) throw new LabError("INVALID_ARGUMENT", `Invalid http-fault fault: ${problem}`);
  },
};
