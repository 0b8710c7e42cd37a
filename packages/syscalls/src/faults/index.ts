export * from "./packet-queue.js";
export * from "./stressor.js";
