// Serves the volatile volumes and the readiness of a Compose node, inside its container. Usage: node-agent ADDRESS STARTED_AT_MS
//
// A1. It dies with the container, so it cuts first. The volumes' users are stopped before, and never run again.
// A2. Nodes share their PVCs, but not a cache. A volatile PVC is therefore on one node at a time.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { hostname } from "node:os";
import { createInterface } from "node:readline";
import { attempt } from "@lenj/base";
import { type VolumeUse, volumeSocket } from "@lenj/component-base";
import type { Fault, PowerCut } from "@lenj/faults";
import { serveNodeReadiness } from "../backends/compose/drivers/node-readiness.js";
import { mountPoints } from "../backends/compose/topology.js";
import { powerSocket, requestsFile, type VolumeRequests } from "../backends/compose/volume-protocol.js";
import { NodeVolumes } from "../backends/drivers/node-volumes.js";
import { sendSignal, stopProcesses } from "../backends/faults/pods/drivers/processes.js";
import { Undo } from "../backends/faults/pods/drivers/undo.js";
import { descendantsOf } from "../host/drivers/process-tree.js";

const [node, claims] = [hostname(), `${mountPoints.claims}/`];
/** If the container is not killed after a cut, it exits by itself, and the engine restarts it. */
const afterCutMsMax = 60_000;
const volumes = new NodeVolumes({
  areAllVolatile: process.env["LENJ_VOLATILE_VOLUMES"] === "true",
  isGone: () => true,
  readRequests,
  reserve,
});

function readRequests(): readonly string[] {
  const requests = attempt(() => JSON.parse(readFileSync(requestsFile, "utf8")) as VolumeRequests);
  return requests !== undefined && Date.now() < requests.untilMs ? requests.namespaces : [];
}

/** A2. The lock belongs to the open file, and so outlasts the command. */
async function reserve({ path, name, obstacle }: VolumeUse, key: string, isVolatile: boolean): Promise<() => void> {
  if (obstacle !== undefined || !path.startsWith(claims)) return () => {};
  mkdirSync(`${claims}.lenj-locks`, { recursive: true });
  const file = openSync(`${claims}.lenj-locks/${key}`, "a");
  const flock = spawn("flock", ["--nonblock", isVolatile ? "--exclusive" : "--shared", "0"], { stdio: [file, "ignore", "inherit"] });
  if ((await once(flock, "exit"))[0] === 0) return () => closeSync(file);
  closeSync(file);
  throw new Error(`another node uses ${name}, and in a Compose lab, nodes cannot share a volatile volume`);
}

/** Those that see a mount of one of these devices, which all have the major number 0. */
function listUsers(devices: readonly number[]): number[] {
  const own = descendantsOf(process.pid).map(({ pid }) => pid);
  const fields = devices.map((device) => ` 0:${(device & 0xff) | ((device >>> 12) & 0xfff00)} /`);
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => {
      const mounts = pid > 1 && !own.includes(pid) ? attempt(() => readFileSync(`/proc/${pid}/mountinfo`, "utf8")) : undefined;
      return fields.some((field) => mounts?.includes(field));
    });
}

async function powerOff(fault: Fault<"power-off">): Promise<PowerCut> {
  const { devices } = volumes;
  if (!fault.graceful && !fault.keepCache) await volumes.beginCut({ ...fault, target: node });
  // A1. The signals are sent first, but a thread that waits for the disk takes its signal only when it is released.
  const [stopped] = await Promise.all([stopProcesses(() => listUsers(devices), new Undo()), volumes.onUnplugged(node)]);
  setTimeout(() => {
    for (const pid of [...stopped, process.pid]) sendSignal(pid, "SIGKILL");
  }, afterCutMsMax);
  // `takeCut` reports a volume that has failed.
  await volumes.drain().catch(() => {});
  await volumes.onPoweredOff(node);
  return volumes.takeCut(node);
}

for (const socket of [powerSocket, volumeSocket]) rmSync(socket, { force: true });
createServer((socket) => {
  socket.on("error", () => {}).write("\n"); // The lab's server may be gone.
  createInterface({ input: socket }).once(
    "line",
    (line) => void powerOff(JSON.parse(line)).then((cut) => socket.end(`${JSON.stringify(cut)}\n`)),
  );
}).listen(powerSocket);
process.once("SIGTERM", () => void volumes.drain().finally(() => process.exit()));
void volumes.onPoweredOn(node, process.pid, true);
void serveNodeReadiness({ name: node, address: process.argv[2] ?? "" }, Number(process.argv[3]));
