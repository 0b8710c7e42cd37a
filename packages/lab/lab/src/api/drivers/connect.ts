import { connect } from "node:net";
import { isConnecting } from "@lenj/base";
import { descendantsOf } from "../../host/drivers/process-tree.js";
import { describeStopped, type Lab, readLabPid } from "../../state/drivers/lab-state.js";
import { apiSocketOf } from "../../topology/config.js";
import type { LabStatus } from "../control.js";
import type { LabClient } from "../lab-client.js";
import type { LabChannel } from "./lab-channel.js";
import { socketAddress } from "./socket-address.js";

/** If the lab is down, the client's methods reject with LabDownError. */
export async function connectLab(lab: Lab): Promise<LabClient> {
  const [channel, { createLabClient }] = await Promise.all([openChannel(lab), import("./grpc-lab-client.js")]);
  return createLabClient(channel);
}

export async function withLab<T>(lab: Lab, use: (client: LabClient) => Promise<T>): Promise<T> {
  const client = await connectLab(lab);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** For the internal service. A channel without open calls does not keep the process alive. */
export async function openChannel(lab: Lab): Promise<LabChannel> {
  if (lab.config.containers !== undefined) {
    const { startComposeServer } = await import("../../backends/compose/drivers/start-server.js");
    await startComposeServer(lab, () => isListening(apiSocketOf(lab.paths)));
  }
  return new (await import("./lab-channel.js")).LabChannel(lab.paths);
}

/** Whether the supervisor of a namespaces or process lab accepts connections. */
export async function isUp(lab: Lab): Promise<boolean> {
  return readLabPid(lab) !== undefined && (await isListening(apiSocketOf(lab.paths)));
}

/** Throws Error if a stopped lab's port leads elsewhere. A fork or a copy of the lab would accept its credentials. */
export async function checkOwnPort(lab: Lab, port: number | undefined): Promise<void> {
  if (port === undefined || lab.config.containers !== undefined || readLabPid(lab) !== undefined) return;
  if (await isConnecting(connect(port, "127.0.0.1")))
    throw new Error(`${describeStopped(lab.paths.state)}. Another process has its port ${port}.`);
}

export const isListening = (path: string): Promise<boolean> => isConnecting(connect(socketAddress(path)));

/** The status with PIDs as this process sees them. */
export const readStatus = async (lab: Lab): Promise<LabStatus> => withHostPids(lab, await withLab(lab, (client) => client.status()));

/** Translates from the lab's PID namespace to this one: the kernel lists both PIDs for every process of the lab. */
export function withHostPids(lab: Lab, status: LabStatus): LabStatus {
  if (lab.config.containers !== undefined || lab.config.backend === "process") return status;
  const root = readLabPid(lab);
  const pids = new Map((root === undefined ? [] : descendantsOf(root)).map(({ pid, nestedPids: [inside] }) => [inside, pid]));
  const processes = status.processes.map((process) => ({ ...process, pid: process.pid === null ? null : (pids.get(process.pid) ?? null) }));
  return { ...status, processes };
}
