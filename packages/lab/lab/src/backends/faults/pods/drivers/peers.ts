// The addresses of a network fault's peers. They follow pods that are restarted or replaced.

import { objectName, resources } from "@lenj/client";
import { type Peer, parsePeer } from "@lenj/faults/effects/peer";
import type { corev1 } from "@lenj/proto/k8s";
import { apiserverAddress, balancerAddress } from "../../../../topology/addresses.js";
import { type Ranges, rangesOf } from "../../../../topology/ranges.js";
import { successorsOf } from "../successors.js";
import { addressesOf, callMsMax, type PodHost, RunningPod, readPod } from "./running-pod.js";

const listEveryMs = 1_000;

const uidOf = ({ metadata }: corev1.Pod): string => metadata?.uid ?? "";

/** The names that stand for a lab's own addresses. */
export const ownPeerGroupsOf = ({ pods, kubernetes }: Ranges): [name: string, ranges: readonly string[]][] => [
  ["pods", pods],
  ["apiserver", [kubernetes, balancerAddress, ...[1, 2, 3, 4, 5].map(apiserverAddress)]],
];

export const defaultPeerGroups: PodHost["peerGroups"] = () => new Map(ownPeerGroupsOf(rangesOf()));

/** Of an address, a CIDR, or the name of a group. Undefined for anything else. */
export function peersOf(item: string, host: Pick<PodHost, "peerGroups">): Peer[] | undefined {
  const ranges = (host.peerGroups().get(item) ?? [item]).flatMap((text) => parsePeer(text) ?? []);
  return ranges.length === 0 ? undefined : ranges;
}

export class Peers {
  /** The peers whose sandbox can be watched, by UID. */
  readonly #local = new Map<string, RunningPod>();
  #earlierUIDs: ReadonlySet<string> = new Set();
  #pods: readonly corev1.Pod[];
  #listedMs = performance.now();

  private constructor(
    readonly host: PodHost,
    /** The peers that are no pods. A cluster among them may stop, and come back with other addresses. */
    readonly others: readonly string[],
    readonly named: readonly corev1.Pod[],
  ) {
    this.#pods = named;
  }

  /** `list` is comma-separated. Rejects if one of its pods has no address. */
  static async find(host: PodHost, list: string): Promise<Peers> {
    const items = list.split(",");
    const named = await Promise.all(items.filter((item) => peersOf(item, host) === undefined).map((item) => readPod(host, item)));
    const peers = new Peers(
      host,
      items.filter((item) => peersOf(item, host) !== undefined),
      named,
    );
    peers.#earlierUIDs = new Set((await peers.#list()).map(uidOf));
    for (const pod of named) {
      const name = `pod/${pod.metadata?.namespace}/${pod.metadata?.name}`;
      await peers.#locate(pod).catch((cause: Error) => Promise.reject(new Error(`peer ${name}: ${cause.message}`, { cause })));
      if (peers.#addressesOf(pod).length === 0) throw new Error(`${name} has no IP address yet`);
    }
    return peers;
  }

  /** Whether `current` can change. */
  get canChange(): boolean {
    return this.named.length > 0 || this.others.some((item) => item.startsWith("kind-"));
  }

  get current(): Peer[] {
    return [
      ...this.others.flatMap((item) => peersOf(item, this.host) ?? []),
      ...this.#pods.flatMap((pod) => this.#addressesOf(pod)).flatMap((address) => parsePeer(address) ?? []),
    ];
  }

  /** The pods of `current` that have another name than those at the injection. */
  get successors(): string[] {
    const names = new Set(this.named.map(objectName));
    return this.#pods.flatMap((pod) => (names.has(objectName(pod)) || this.#addressesOf(pod).length === 0 ? [] : `pod/${objectName(pod)}`));
  }

  /** Cheap while every peer runs. Without the API server, the addresses stay as they are. */
  async update(): Promise<void> {
    const isComplete = this.#pods.length >= this.named.length && this.#pods.every((pod) => this.#addressesOf(pod).length > 0);
    if (isComplete && performance.now() - this.#listedMs < listEveryMs) return;
    this.#listedMs = performance.now();
    const pods = successorsOf(this.named, this.#earlierUIDs, await this.#list());
    // A new pod has no sandbox at first.
    await Promise.allSettled(pods.map((pod) => this.#locate(pod)));
    // A pod that was deleted by force may still be running.
    const lingering = this.#pods.filter(
      (old) => this.#local.get(uidOf(old))?.sandbox.isAlive && !pods.some((pod) => uidOf(pod) === uidOf(old)),
    );
    this.#pods = [...pods, ...lingering];
  }

  async #list(): Promise<corev1.Pod[]> {
    const namespaces = new Set(this.named.map(({ metadata }) => metadata?.namespace ?? ""));
    const list = async (namespace: string): Promise<corev1.Pod[]> =>
      (await this.host.client.list<corev1.Pod>(resources.pods, { namespace, signal: AbortSignal.timeout(callMsMax) })).items;
    return (await Promise.all([...namespaces].map(list))).flat();
  }

  /** The runtime knows a pod's addresses before the API does. After a node's restart, the API has the former ones for a while. */
  #asksRuntime({ spec }: corev1.Pod): boolean {
    return spec?.hostNetwork !== true && this.host.initPidOf(spec?.nodeName ?? "") !== undefined;
  }

  async #locate(pod: corev1.Pod): Promise<void> {
    if (this.#asksRuntime(pod) && !this.#local.get(uidOf(pod))?.sandbox.isAlive)
      this.#local.set(uidOf(pod), await RunningPod.find(this.host, pod));
  }

  #addressesOf(pod: corev1.Pod): readonly string[] {
    if (!this.#asksRuntime(pod)) return addressesOf(pod);
    const running = this.#local.get(uidOf(pod));
    return running?.sandbox.isAlive ? running.addresses : [];
  }
}
