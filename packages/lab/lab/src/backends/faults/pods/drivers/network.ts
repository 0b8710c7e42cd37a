// Partitions a pod, and delays, drops or limits its packets. The rules are on its node, where the pod cannot see or change them.
import { SystemRandom } from "@lenj/base";
import { type Fault, parsePodTarget } from "@lenj/faults";
import { type Peer, parsePeer } from "@lenj/faults/effects/peer";
import { LabError } from "../../../../api/errors.js";
import { lossMatch } from "../../network/link-plan.js";
import { bandwidthShaper, delayShaper, lossShaper } from "../shapers.js";
import { formatDuplication, formatTrafficRules, markForDuplication } from "../traffic-rules.js";
import { addTable } from "./nft.js";
import { shapePackets } from "./packet-queue.js";
import type { PodInjector } from "./pod-faults.js";
import { addressesOf, RunningPod, readPod } from "./running-pod.js";
import type { Undo } from "./undo.js";

type NetworkFault = Fault<"partition" | "delay" | "loss" | "bandwidth">;

const random = new SystemRandom();

function check({ type, from }: NetworkFault): void {
  const invalid = from?.split(",").find((text) => (parsePodTarget(text) ?? parsePeer(text)) === undefined);
  if (invalid !== undefined)
    throw new LabError(
      "INVALID_ARGUMENT",
      `Invalid ${type} fault: peer ${JSON.stringify(invalid)} must be pod/[NAMESPACE/]NAME, an IP address or a CIDR`,
    );
}

async function resolvePeer(text: string, { host }: RunningPod): Promise<Peer[]> {
  const peer = parsePeer(text);
  if (peer !== undefined) return [peer];
  const object = await readPod(host, text);
  // After a node's restart, the API has a pod's former addresses for a while.
  const asksRuntime = object.spec?.hostNetwork !== true && host.initPidOf(object.spec?.nodeName ?? "") !== undefined;
  const running = asksRuntime
    ? await RunningPod.find(host, object).catch((error: Error) => Promise.reject(new Error(`peer ${text}: ${error.message}`)))
    : undefined;
  const peers = (running?.addresses ?? addressesOf(object)).flatMap((address) => parsePeer(address) ?? []);
  if (peers.length === 0) throw new Error(`${text} has no IP address yet`);
  return peers;
}

/** Returns the name of the table. */
async function addRules(fault: NetworkFault, pod: RunningPod, actions: readonly string[], undo: Undo): Promise<string> {
  const { from, direction = "oneWay" in fault ? "out" : "both" } = fault;
  const peers = from === undefined ? undefined : (await Promise.all(from.split(",").map((text) => resolvePeer(text, pod)))).flat();
  return await addTable(
    pod.enterNetwork("node"),
    "inet",
    formatTrafficRules({ addresses: pod.addresses, peers, direction }, actions),
    undo,
  );
}

export const partition: PodInjector<"partition"> = {
  check,
  start: async (fault, pod, undo) => void (await addRules(fault, pod, ["drop"], undo)),
};

export const delay: PodInjector<"delay"> = {
  check,
  start: async (fault, pod, undo) =>
    shapePackets(pod, await addRules(fault, pod, [], undo), "aggregates", () => delayShaper(fault, random), undo),
};

export const bandwidth: PodInjector<"bandwidth"> = {
  check,
  start: async (fault, pod, undo) => shapePackets(pod, await addRules(fault, pod, [], undo), "sizes", () => bandwidthShaper(fault), undo),
};

export const loss: PodInjector<"loss"> = {
  check,
  async start(fault, pod, undo) {
    const { lossPercent, duplicatePercent = 0, corruptPercent = 0, correlationPercent = 0 } = fault;
    const needsQueue = corruptPercent > 0 || correlationPercent > 0;
    const actions = needsQueue || lossPercent === 0 ? [] : [`${lossMatch(lossPercent)} drop`];
    if (duplicatePercent > 0) {
      for (const family of pod.addresses.map((address) => (address.includes(":") ? "ip6" : "ip")))
        await addTable(pod.enterNetwork("node"), family, formatDuplication(family), undo);
      actions.push(`${lossMatch(duplicatePercent)} ${markForDuplication}`);
    }
    const table = await addRules(fault, pod, actions, undo);
    if (needsQueue) await shapePackets(pod, table, corruptPercent > 0 ? "contents" : "sizes", () => lossShaper(fault, random), undo);
  },
};
