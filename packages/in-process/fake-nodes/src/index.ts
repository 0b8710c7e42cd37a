export type { PodBehaviour } from "./behaviour.js";
export { FakeNode, type FakeNodePorts } from "./fake-node.js";
export { NodeWatch } from "./node-watch.js";
