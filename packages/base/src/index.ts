export { type TLSPeer, tlsPeerOf } from "./drivers/tls-peer.js";
export * from "./portable.js";
