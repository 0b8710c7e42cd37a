// How `lenj up` passes a lab and its listeners to the supervisor that it has started, over Node.js's IPC channel.
import type { ChildProcess } from "node:child_process";
import type { Socket as UDPSocket } from "node:dgram";
import { Server } from "node:net";
import type { SupervisorStart } from "../../../api/control.js";
import type { LabPaths } from "../../../topology/config.js";

const handOverMsMax = 180_000;

export interface NamedListener {
  readonly name: string;
  readonly server: Server | UDPSocket;
}

/** A listener accepts connections from the start. One that nobody serves would keep its client waiting, and this process alive. */
export const rejectUntilServed = (server: Server): Server =>
  server.on("connection", (socket) => {
    if (server.listenerCount("connection") === 1) socket.resetAndDestroy();
  });

/** Resolves when the supervisor serves the lab API. */
export async function handOver(child: ChildProcess, paths: LabPaths, listeners: readonly NamedListener[]): Promise<void> {
  const start: SupervisorStart = { type: "start", state: paths.state, listeners: listeners.map(({ name }) => name) };
  const received = new Promise<void>((resolve, reject) => {
    const late = new Error(`The supervisor did not respond within ${handOverMsMax / 1_000} s: see ${paths.logs}/supervisor.log`);
    setTimeout(() => {
      child.unref();
      if (child.connected) child.disconnect();
      reject(late);
    }, handOverMsMax).unref();
    child.once("message", () => resolve()).on("error", reject);
    child.once("exit", (code) => reject(new Error(`The supervisor ended at once with code ${code}: see ${paths.logs}/supervisor.log`)));
  });
  child.send(start);
  for (const { server } of listeners) child.send({ type: "listener" }, server);
  await received;
  // The caller closes them too, which a UDP socket allows only once.
  for (const { server } of listeners) if ("listen" in server) server.close();
  // An open channel would keep this process alive.
  if (child.connected) child.disconnect();
  child.unref();
}

/** Collects the start message and the listeners that follow it. */
export function receiveStart(): Promise<[SupervisorStart, Server[]]> {
  return new Promise((resolve, reject) => {
    // Otherwise the listeners that have arrived would accept connections for ever, and serve none.
    process.once("disconnect", () => reject(new Error("`lenj up` has exited")));
    let start: SupervisorStart | undefined;
    const listeners: Server[] = [];
    process.on("message", (message: SupervisorStart | { type: "listener" }, handle) => {
      if (message.type === "start") start = message;
      else listeners.push(handle instanceof Server ? rejectUntilServed(handle) : (handle as unknown as Server));
      if (start === undefined || listeners.length < start.listeners.length) return;
      resolve([start, listeners]);
    });
  });
}
