// What a lab needs to inject faults into this runtime's containers.
export { resolveInRoot } from "./host/rooted-path.js";

/** While a lab listens on this Unix socket, each exec in the container writes a byte to it and waits until the connection is closed. */
export const execGateOf = (containerID: string): string => `/run/lenj/gates/${containerID}`;
