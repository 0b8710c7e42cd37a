export { readFilePart } from "./drivers/file-part.js";
export { secure } from "./drivers/secure.js";
export { clientSecureContext, type TLSMaterial } from "./drivers/secure-context.js";
export { closerOf } from "./drivers/server-closer.js";
export { closingOnTimeout, serverTimeouts, startTimeouts } from "./drivers/server-timeouts.js";
export { slowHandshakes } from "./drivers/slow-handshakes.js";
export { fetchText, keptConnections, outcomeOf, readStart, readWhole } from "./drivers/streams.js";
export { type TLSPeer, tlsPeerOf } from "./drivers/tls-peer.js";
export * from "./portable.js";
