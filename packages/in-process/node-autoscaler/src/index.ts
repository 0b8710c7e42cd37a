export { Autoscaler } from "./autoscaler.js";
export { labelsOf, type NodeGroup, parseNodeGroup } from "./core/node-group.js";
