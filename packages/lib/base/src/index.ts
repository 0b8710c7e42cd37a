export { clientSecureContext, type TLSMaterial } from "./drivers/secure-context.js";
export { slowHandshakes } from "./drivers/slow-handshakes.js";
export { type TLSPeer, tlsPeerOf } from "./drivers/tls-peer.js";
export * from "./portable.js";
