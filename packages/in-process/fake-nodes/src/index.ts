export type { ContainerBehaviour, ContainerExit, PodBehaviour, ProbeTrouble, Usage } from "./behaviour.js";
export { FakeNode, type FakeNodeOptions, type FakeNodePorts } from "./fake-node.js";
export { NodeWatch } from "./node-watch.js";
