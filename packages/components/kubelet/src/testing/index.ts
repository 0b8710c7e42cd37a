export { startContainerd, testImage } from "./containerd-node.js";
export { embeddedTestImage } from "./embedded-node.js";
export { NodeSandbox, nodeNeeds } from "./node-sandbox.js";
export { container, pod } from "./pod-fixtures.js";
export { removeNodeSandboxCgroups } from "./sandbox-cgroups.js";
export { nodeSandboxScript } from "./sandbox-script.js";
