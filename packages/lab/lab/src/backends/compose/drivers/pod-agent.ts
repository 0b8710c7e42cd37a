// Injects faults into the pods of one node's container, for pod-agents.ts. Requests and responses are JSON lines.
//
// A1. It clears its faults when its standard input closes, so they end even if the lab's server on the host is killed.

import { hostname } from "node:os";
import { createInterface } from "node:readline";
import { getOrInsert, KeyedLock, messageOf, SystemClock, singleFlight } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { type Fault, type FaultCaveats, type FaultType, isLasting } from "@lenj/faults";
import { LabError, type LabErrorCode } from "../../../api/errors.js";
import { runtimeSocket } from "../../../topology/nodes.js";
import type { HitCounters, ObjectFaultHandler } from "../../backend.js";
import { podFaultHandlers } from "../../faults/pods/drivers/injectors.js";
import { localPods } from "../../faults/pods/drivers/local-pods.js";
import { defaultPeerGroups } from "../../faults/pods/drivers/peers.js";
import type { PodHost } from "../../faults/pods/drivers/running-pod.js";
import type { SelectablePods } from "../../faults/pods/drivers/select-pods.js";

/** `key` identifies one injection. */
export type AgentRequest =
  | { readonly verb: "inject" | "clear"; readonly key: number; readonly fault: Fault }
  | { readonly verb: "exec"; readonly args: Parameters<SelectablePods["exec"]> };

export type AgentMessage =
  | { readonly id: number; readonly output?: string; readonly error?: { readonly code: LabErrorCode; readonly message: string } }
  | {
      readonly key: number;
      readonly hits: HitCounters;
      readonly caveats: FaultCaveats | undefined;
      readonly signalledAgoMs?: number | undefined;
      readonly endReason?: string | undefined;
    };

const sweepMs = 500;

/** Resolves when the process should exit. */
export async function servePodAgent(kubeconfig: string): Promise<void> {
  const host: PodHost = {
    client: await createApiClient(await loadKubeconfig(kubeconfig), { clock: new SystemClock() }),
    initPidOf: (node) => (node === hostname() ? process.pid : undefined),
    peerGroups: defaultPeerGroups,
    runtimeSocket: new URL(runtimeSocket).pathname,
  };
  const handlers = podFaultHandlers(host);
  const handlerOf = ({ type }: Fault): ObjectFaultHandler<FaultType> => handlers[type] as ObjectFaultHandler<FaultType>;
  const faults = new Map<number, Fault>();
  const lock = new KeyedLock();
  const send = (message: AgentMessage): void => void process.stdout.write(`${JSON.stringify(message)}\n`);
  process.stdout.on("error", () => {}); // The server is gone.

  const report = async (key: number, fault: Fault): Promise<void> => {
    const handler = handlerOf(fault);
    const endReason = handler.explainEnd?.(fault);
    const hits = (await handler.countHits?.(fault)) ?? {};
    send({ key, hits, caveats: handler.caveatsOf?.(fault), signalledAgoMs: handler.signalledAgoMs?.(fault), endReason });
    if (endReason !== undefined) faults.delete(key);
  };
  const handle = async (request: AgentRequest): Promise<string> => {
    if (request.verb === "exec") return await localPods(host).exec(...request.args);
    const { key, verb } = request;
    const fault = getOrInsert(faults, key, () => request.fault);
    // A request that timed out is followed by its `clear`.
    await lock.run(String(key), async () => {
      await handlerOf(fault)
        [verb](fault)
        .catch((error: unknown) => {
          if (verb === "inject") faults.delete(key);
          throw error;
        });
      await report(key, fault);
      if (verb === "clear" || !isLasting(fault)) faults.delete(key);
    });
    return "";
  };
  const sweep = (): Promise<unknown> => Promise.allSettled([...faults].map(([key, fault]) => report(key, fault)));
  const sweeper = setInterval(singleFlight(sweep), sweepMs);

  const lines = createInterface({ input: process.stdin });
  process.once("SIGTERM", () => lines.close());
  for await (const line of lines) {
    const { id, ...request } = JSON.parse(line) as AgentRequest & { id: number };
    handle(request).then(
      (output) => send({ id, output }),
      (error: unknown) =>
        send({ id, error: { code: error instanceof LabError ? error.code : "FAILED_PRECONDITION", message: messageOf(error) } }),
    );
  }
  clearInterval(sweeper);
  await Promise.allSettled([...faults.values()].map((fault) => handlerOf(fault).clear(fault)));
}
