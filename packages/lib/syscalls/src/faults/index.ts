export * from "./interrupter.js";
export * from "./packet-queue.js";
export * from "./stressor.js";
export * from "./tcp-repair.js";
export * from "./tracer.js";
export * from "./vdso.js";
