// A node of a cluster in a test: a real kubelet whose pods do as the test says.
import { PretendNode as Node, NodeWatch, type PodBehaviour, type PretendNodePorts } from "@lenj/fake-nodes";
import type { corev1 } from "@lenj/proto/k8s";

export { NodeWatch, type PodBehaviour, type PretendNodePorts };

export interface PretendNodeOptions {
  readonly name: string;
  /** Says the node's address; unique in the cluster. */
  readonly number: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly capacity: Readonly<Record<string, string>>;
  readonly taints?: readonly corev1.Taint[];
  readonly behaviourOf: (pod: corev1.Pod) => PodBehaviour;
}

export class PretendNode extends Node {
  constructor({ number, ...options }: PretendNodeOptions, ports: PretendNodePorts) {
    super({ ...options, addresses: [`10.200.${1 + (number >> 8)}.${number & 255}`] }, ports);
  }
}
