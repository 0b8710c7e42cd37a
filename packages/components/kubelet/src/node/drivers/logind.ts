// Delays a systemd shutdown with a logind inhibitor lock, and reports when the shutdown begins.
//
// Owns:  a connection to the system bus, and a process that holds the lock, which is a descriptor. Both end with this process.
// Source: org.freedesktop.login1(5), "Inhibitor Locks".
import { execFile, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { promisify } from "node:util";
import type { Logger } from "@lenj/base";
import { connectBus } from "./dbus/connection.js";

const systemBus = "/run/dbus/system_bus_socket";
const logind = ["org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager"] as const;
const bus = { destination: "org.freedesktop.DBus", path: "/org/freedesktop/DBus", interface: "org.freedesktop.DBus" };

/** Calls `listener` when a shutdown begins, which then waits until the returned function is called. Without a system bus, nothing happens. */
export function delayShutdown(neededSeconds: number, logger: Logger, listener: () => void): () => void {
  if (neededSeconds === 0 || !existsSync(systemBus)) return () => {};
  let isOver = false;
  const warn = (error: Error): void => {
    if (!isOver) logger.warn("Cannot inhibit shutdown: the host will not wait for its pods", { error: error.message });
  };
  const match = `type='signal',sender='${logind[0]}',interface='${logind[2]}',member='PrepareForShutdown'`;
  const calls = [
    { ...bus, member: "Hello", signature: "", body: [] },
    { ...bus, member: "AddMatch", signature: "s", body: [match] },
  ];
  const socket = connectBus(systemBus, calls, ({ isReply, text }) => {
    // With false, a shutdown was called off.
    if (!isReply && text.includes("PrepareForShutdown") && text.endsWith("\x01\0\0\0")) listener();
  });
  socket.on("error", warn).on("end", () => warn(new Error("the system bus closed the connection")));
  const lock = ["--what=shutdown", "--mode=delay", "--who=kubelet", "--why=Pods need time to end"];
  const holder = spawn("systemd-inhibit", [...lock, "cat"], { stdio: ["pipe", "ignore", "ignore"] });
  holder.on("error", warn).on("exit", (code) => warn(new Error(`systemd-inhibit exited with ${code}`)));
  warnOfShortDelay(neededSeconds, logger).catch(warn);
  return () => {
    isOver = true;
    socket.destroy();
    holder.stdin.destroy();
  };
}

async function warnOfShortDelay(neededSeconds: number, logger: Logger): Promise<void> {
  const { stdout } = await promisify(execFile)("busctl", ["get-property", ...logind, "InhibitDelayMaxUSec"]);
  const allowedSeconds = Number(stdout.replace(/^t /, "")) / 1e6;
  if (allowedSeconds < neededSeconds)
    logger.warn("logind's shutdown delay is shorter than the shutdown grace period: raise InhibitDelayMaxSec in logind.conf", {
      allowedSeconds,
      neededSeconds,
    });
}
