export type { ContainerBehaviour, ContainerExit, PodBehaviour, ProbeTrouble, Usage } from "./behaviour.js";
export { PretendNode, type PretendNodeOptions, type PretendNodePorts } from "./fake-node.js";
export { NodeWatch } from "./node-watch.js";
