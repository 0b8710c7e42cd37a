// What a lab needs to inject faults into this runtime's containers.
export { parseStartMessage } from "../core/launch/gates.js";
export { resolveInRoot } from "./host/rooted-path.js";

/** While a lab listens on this Unix socket, each exec in the container writes a byte to it and waits until the connection is closed. */
export const execGateOf = (containerID: string): string => `/run/lenj/gates/${containerID}`;

/** Each new container of the sandbox waits in the same way at every socket in this directory. Paths of sockets must be short. */
export const startGatesOf = (sandboxID: string): string => `/run/lenj/gates/start-${sandboxID.slice(0, 24)}`;
