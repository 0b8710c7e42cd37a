export type { Flow } from "./conntrack/messages.js";
export * from "./elf.js";
export * from "./kernel-constants.js";
export * from "./program.js";
export * from "./syscall-table.js";
