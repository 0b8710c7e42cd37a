// Virtual processes and links, shared by the in-process cluster and the simulators.
export { Call } from "./call.js";
export { Delivery } from "./delivery.js";
export { settled } from "./drivers/settled.js";
export { VirtualProcess } from "./process.js";
export { relayStorage } from "./relay-storage.js";
export { tooManyRequests } from "./throttled.js";
