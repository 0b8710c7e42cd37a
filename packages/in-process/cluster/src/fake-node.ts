import { hostAddressAt } from "@lenj/base";
import { FakeNode, type FakeNodePorts, type PodBehaviour } from "@lenj/fake-nodes";
import type { corev1 } from "@lenj/proto/k8s";

export type { PodBehaviour };

export interface NumberedNodeOptions {
  readonly name: string;
  /** Determines the node's address. Unique in the cluster. */
  readonly number: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly capacity: Readonly<Record<string, string>>;
  readonly taints?: readonly corev1.Taint[];
  readonly behaviourOf: (pod: corev1.Pod) => PodBehaviour;
}

/** A fake node whose address is derived from its number. */
export class NumberedNode extends FakeNode {
  constructor({ number, ...options }: NumberedNodeOptions, ports: FakeNodePorts) {
    super({ ...options, addresses: [hostAddressAt(1 + (number >> 8), number & 255)] }, ports);
  }
}
