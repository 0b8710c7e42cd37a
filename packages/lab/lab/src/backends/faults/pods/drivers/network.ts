// Partitions a pod, and delays, drops or limits its packets. The rules are on its node, where the pod cannot see or change them.
import { isDeepStrictEqual } from "node:util";
import { KeyedLock, SystemRandom, singleFlight } from "@lenj/base";
import { type Fault, type FaultParameters, parsePodTarget } from "@lenj/faults";
import { encodeRepetition, encodeVerdict, type QueueDetail } from "@lenj/syscalls/faults";
import { LabError } from "../../../../api/errors.js";
import { lossMatch } from "../../network/link-plan.js";
import { LostResponses } from "../lost-responses.js";
import { bandwidthShaper, delayShaper, lossShaper, type Shaper } from "../shapers.js";
import {
  formatDuplication,
  formatPeerChange,
  formatTrafficRules,
  markForDuplication,
  maskedCounter,
  probeCounter,
  selectedCounter,
  type Traffic,
} from "../traffic-rules.js";
import { addTable, protectQueues, readCounters, runNft } from "./nft.js";
import { type CreateLine, queuePackets, shapedBy } from "./packet-queue.js";
import { Peers, peersOf } from "./peers.js";
import type { PodInjector } from "./pod-faults.js";
import type { PodHost, RunningPod } from "./running-pod.js";
import type { Undo } from "./undo.js";

type NetworkFault = Fault<"partition" | "delay" | "loss" | "bandwidth">;

const random = new SystemRandom();
/** By node: its tables are added in the order of their numbers. */
const tableOrder = new KeyedLock();
let tableCount = 0;

function check({ type, from }: NetworkFault, host: Pick<PodHost, "peerGroups">): void {
  const invalid = from?.split(",").find((text) => (parsePodTarget(text) ?? peersOf(text, host)) === undefined);
  if (invalid !== undefined)
    throw new LabError(
      "INVALID_ARGUMENT",
      `Invalid ${type} fault: peer ${JSON.stringify(invalid)} must be pod/[NAMESPACE/]NAME, an IP address, a CIDR, ${[...host.peerGroups().keys()].join(" or ")}`,
    );
}

/** `actions` come before the queue. */
async function addQueue(
  fault: NetworkFault,
  pod: RunningPod,
  { actions = [], detail, createShaper }: { actions?: readonly string[]; detail: QueueDetail; createShaper: () => Shaper },
  undo: Undo,
): Promise<void> {
  protectQueues(pod.enterNetwork("node"), undo);
  await queuePackets(pod, await addRules(fault, pod, actions, undo), detail, shapedBy(createShaper), undo);
}

/** Returns the name of the table. */
async function addRules(fault: FaultParameters<"partition">, pod: RunningPod, actions: readonly string[], undo: Undo): Promise<string> {
  const { from, direction = "oneWay" in fault ? "out" : "both" } = fault;
  const peers = from === undefined ? undefined : await Peers.find(pod.host, from);
  const enter = pod.enterNetwork("node");
  const sparesNode = from?.split(",").includes("pods") === true;
  let traffic: Traffic = { addresses: pod.addresses, hostIP: pod.object.status?.hostIP, peers: peers?.current, sparesNode, direction };
  const table = await tableOrder.run(pod.node, () => addTable(enter, "inet", formatTrafficRules(traffic, actions, ++tableCount), undo));
  if (actions.length > 0 || peers !== undefined)
    undo.count(async () => {
      const sumOf = await readCounters(enter, table);
      undo.hasHitOnlyProbes = sumOf(probeCounter) > 0 && sumOf(probeCounter) === sumOf(selectedCounter);
      undo.caveats.maskedPackets = sumOf(maskedCounter);
      return sumOf();
    });
  if (peers?.canChange !== true) return table;
  let isEnded = false;
  const followed = new Set<string>();
  const follow = singleFlight(async () => {
    await peers.update();
    const next = { ...traffic, peers: peers.current };
    const { successors } = peers;
    if (isEnded) return;
    if (!isDeepStrictEqual(next, traffic)) await runNft(enter, formatPeerChange(table, next));
    traffic = next;
    for (const name of successors) followed.add(name);
    if (followed.size > 0) undo.caveats.newPeers = [...followed].join();
  });
  // Clearing must not wait for the API server.
  undo.repeat(async () => follow());
  undo.add(() => (isEnded = true));
  return table;
}

export const partition: PodInjector<"partition"> = {
  check,
  start: async (fault, pod, undo) => void (await addRules(fault, pod, ["counter drop"], undo)),
};

export const delay: PodInjector<"delay"> = {
  check,
  start: (fault, pod, undo) => addQueue(fault, pod, { detail: "aggregates", createShaper: () => delayShaper(fault, random) }, undo),
};

export const bandwidth: PodInjector<"bandwidth"> = {
  check,
  start: (fault, pod, undo) => addQueue(fault, pod, { detail: "sizes", createShaper: () => bandwidthShaper(fault) }, undo),
};

const rejectedMark = 0x2000_0000;

export const tcpFault: PodInjector<"tcp-fault"> = {
  async start(fault, pod, undo) {
    const responses = new LostResponses(fault, random);
    const createLine: CreateLine = (send, chain) => {
      let isOpen = false;
      return {
        onPacket: (packet) => {
          const decision = isOpen ? "accept" : responses.decide(packet.content, chain === "sent");
          send(decision === "reject" ? encodeRepetition(packet, rejectedMark) : encodeVerdict(packet, decision));
        },
        open: () => void (isOpen = true),
        get hits() {
          return chain === "sent" ? responses.hits : 0;
        },
      };
    };
    protectQueues(pod.enterNetwork("node"), undo);
    // nft 1.0.6 merges `!=` on both ports into one comparison, which then holds if either differs.
    const others = [
      "meta l4proto != tcp accept",
      ...["<", ">"].map((is) => `tcp sport != ${fault.port} tcp dport ${is} ${fault.port} accept`),
    ];
    await queuePackets(
      pod,
      await addRules({}, pod, [...others, `meta mark ${rejectedMark} reject with tcp reset`], undo),
      "contents",
      createLine,
      undo,
    );
  },
};

export const loss: PodInjector<"loss"> = {
  check,
  async start(fault, pod, undo) {
    const { lossPercent, duplicatePercent = 0, corruptPercent = 0, correlationPercent = 0 } = fault;
    const needsQueue = corruptPercent > 0 || correlationPercent > 0;
    const actions = needsQueue || lossPercent === 0 ? [] : [`${lossMatch(lossPercent)} counter drop`];
    if (duplicatePercent > 0) {
      for (const family of pod.addresses.map((address) => (address.includes(":") ? "ip6" : "ip")))
        await addTable(pod.enterNetwork("node"), family, formatDuplication(family), undo);
      actions.push(`${lossMatch(duplicatePercent)} counter ${markForDuplication}`);
    }
    if (!needsQueue) return void (await addRules(fault, pod, actions, undo));
    const detail = corruptPercent > 0 ? "contents" : "sizes";
    await addQueue(fault, pod, { actions, detail, createShaper: () => lossShaper(fault, random) }, undo);
  },
};
