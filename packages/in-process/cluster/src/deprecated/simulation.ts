// The entry of earlier releases for what is now in @lenj/virtual-world.
export { settled, tooManyRequests, VirtualProcess } from "@lenj/virtual-world";
export { relayStorage } from "../relay-storage.js";
export { Call } from "./call.js";
export { Delivery } from "./delivery.js";
