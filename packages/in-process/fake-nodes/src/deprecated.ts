// Released names that have been replaced.
import { FakeNode, type FakeNodeOptions, type FakeNodePorts } from "./fake-node.js";

/** @deprecated Use {@link FakeNode}. */
export const PretendNode = FakeNode;
/** @deprecated Use {@link FakeNode}. */
export type PretendNode = FakeNode;
/** @deprecated Use {@link FakeNodeOptions}. */
export type PretendNodeOptions = FakeNodeOptions;
/** @deprecated Use {@link FakeNodePorts}. */
export type PretendNodePorts = FakeNodePorts;
