// The parts of the proxy that need no kernel, beside those of core/index.ts. Portable.
export { systemPeersOf } from "./core/policy/system-peers.js";
export { PolicyKeeper } from "./drivers/policy-keeper.js";
