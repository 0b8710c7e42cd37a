// Creates and removes systemd slices over systemd's private socket, with one connection per call.
// Source: org.freedesktop.systemd1(5); github.com/opencontainers/cgroups/systemd.
import { existsSync } from "node:fs";
import { connectBus } from "../../node/drivers/dbus/connection.js";
import type { Reply, Value } from "../../node/drivers/dbus/message.js";
import type { UnitProperty } from "../core/slices.js";

const socketPath = "/run/systemd/private";
const responseMs = 10_000;

/** Whether PID 1 of this host is systemd. */
export function runsSystemd(): boolean {
  return existsSync(socketPath);
}

export async function ensureSlice(name: string): Promise<void> {
  const accounting = ["CPUAccounting", "MemoryAccounting", "TasksAccounting"].map((property) => [property, "b", true] as const);
  const wanted = [["DefaultDependencies", "b", false] as const, ...accounting];
  const response = await callSystemd("StartTransientUnit", "ssa(sv)a(sa(sv))", [name, "replace", wanted.map(pairOf), []]);
  if (!response.text.includes("UnitExists")) refuseErrors(name, response);
}

export async function changeSlice(name: string, properties: readonly UnitProperty[]): Promise<void> {
  refuseErrors(name, await callSystemd("SetUnitProperties", "sba(sv)", [name, true, properties.map(pairOf)]));
}

/** Of one that is not there, nothing is left to do. */
export async function stopSlice(name: string): Promise<void> {
  const response = await callSystemd("StopUnit", "ss", [name, "replace"]);
  if (!response.text.includes("NoSuchUnit")) refuseErrors(name, response);
}

function pairOf([name, type, value]: UnitProperty): Value {
  return [name, { type, value }];
}

function refuseErrors(name: string, { isError, text }: Reply): void {
  if (isError) throw new Error(`systemd refuses ${name}: ${text.replace(/[^ -~]+/g, " ").trim()}`);
}

function callSystemd(member: string, signature: string, body: readonly Value[]): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const manager = { path: "/org/freedesktop/systemd1", interface: "org.freedesktop.systemd1.Manager" };
    const socket = connectBus(socketPath, [{ ...manager, member, signature, body }], (message) => {
      if (message.isReply) end(() => resolve(message));
    });
    const end = (act: () => void): void => {
      socket.destroy();
      act();
    };
    socket.setTimeout(responseMs, () => end(() => reject(new Error(`systemd did not respond to ${member} within ${responseMs} ms`))));
    socket.once("error", (error) => end(() => reject(new Error(`systemd cannot be reached: ${error.message}`))));
    socket.once("close", () => reject(new Error(`systemd closed the connection at ${member}`)));
  });
}
