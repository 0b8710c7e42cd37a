// The parts of the DNS server that need no socket, beside those of core/index.ts. Portable.
export { rotateAddresses } from "./core/answers.js";
export { createClusterView } from "./drivers/cluster-view.js";
