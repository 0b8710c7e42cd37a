/** @deprecated The entry `@lenj/cluster/pretend-node` is now `@lenj/cluster/fake-node`. */
export { type FakeNodePorts as PretendNodePorts, NodeWatch, type PodBehaviour } from "@lenj/fake-nodes";
/** @deprecated Use NumberedNode of `@lenj/cluster/fake-node`. */
export { NumberedNode as PretendNode, type NumberedNodeOptions as PretendNodeOptions } from "../fake-node.js";
