// Creates and removes the namespaces that hold a whole lab, with or without root.
//
// W1. Everything of a lab is in one pid namespace: ending its first process ends the lab, whatever state it was in.
// W2. Outside of it a lab leaves only its state directory, its socket directory, cgroups, the guard routes and loop devices that pods
//     attached; `removeNamespaces` removes all but the first, after a crash too.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { dirname } from "node:path";
import { pollUntil, SystemClock } from "@lenj/base";
import { programFile } from "@lenj/base/programs";
import { nodeArgs } from "../../../host/drivers/own-programs.js";
import { descendantsOf, threadStatesOf } from "../../../host/drivers/process-tree.js";
import { systemPath } from "../../../host/drivers/run.js";
import { inDelegatedScope } from "../../../host/drivers/systemd-scope.js";
import { asLabRoot, isRoot, readSystemFile } from "../../../host/drivers/user-namespace.js";
import { describeStopped, type Lab, labMark, readLabPid, writeLabPid } from "../../../state/drivers/lab-state.js";
import { allocatorEnvironmentOf } from "../../../topology/node-flags.js";
import { handOver, type NamedListener, rejectUntilServed } from "../../supervision/drivers/hand-over.js";
import { addGuardRoutes, removeGuardRoutes } from "../network/drivers/guard-routes.js";
import { recordedHierarchies, removeCgroups } from "../nodes/drivers/cgroups.js";
import { detachLoopDevices } from "../nodes/drivers/loop-devices.js";
import { nodeNamespaces } from "../nodes/drivers/node-sandbox.js";

export { isRoot };

/** An ordinary user gets a user namespace: that of the process `neighbour`, or a new one. */
export const asRootBeside = (neighbour: number | undefined, command: readonly string[]): [program: string, args: string[]] =>
  neighbour === undefined || isRoot() ? asLabRoot(command) : ["nsenter", [`--target=${neighbour}`, ...userOptions(), "--", ...command]];

/** A command line that runs another in new namespaces like a lab's. */
export const inNewNamespaces = (command: readonly string[], neighbour?: number): [program: string, args: string[]] =>
  asRootBeside(neighbour, [
    ...[
      "unshare",
      "--net",
      "--mount",
      "--ipc",
      "--uts",
      "--pid",
      "--fork",
      "--kill-child=SIGKILL",
      "--mount-proc",
      "--propagation",
      "private",
    ],
    ...command,
  ]);

/** Listens on 127.0.0.1. Port 0 picks a free one. Rejects with EADDRINUSE in words. */
export async function listenLocally(port: number): Promise<Server> {
  const server = rejectUntilServed(createServer());
  server.listen(port, "127.0.0.1");
  try {
    await once(server, "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE")
      throw new Error(`listen tcp 127.0.0.1:${port}: bind: address already in use`);
    throw error;
  }
  return server;
}

/** Starts the supervisor in namespaces of its own and hands it the listeners. Resolves when it has taken over. */
export async function startNamespaces(lab: Lab, listeners: readonly NamedListener[], neighbour?: number): Promise<void> {
  if (isRoot()) await addGuardRoutes(lab.config);
  const log = openSync(`${lab.paths.logs}/supervisor.log`, "a", 0o600);
  // It calls nobody outside, and would parse the user's authorities at its start.
  const env = { ...process.env, PATH: systemPath(), ...allocatorEnvironmentOf("supervisor"), NODE_EXTRA_CA_CERTS: undefined };
  // The shell is the first process of the PID namespace: it collects orphans while it waits for the supervisor, and ends with it.
  const mark = labMark(lab.config.id);
  const supervisor = [process.execPath, ...nodeArgs(["supervisor"], programFile("lab/dist/bin/supervise.js"))];
  const command = inDelegatedScope(mark, ...inNewNamespaces(["sh", "-c", '"$@" & wait $!', mark, ...supervisor], neighbour));
  const child = spawn(command.program, command.args, {
    detached: true,
    stdio: ["ignore", log, log, "ipc"],
    env: { ...env, TMPDIR: dirname(lab.paths.sockets), ...command.env },
  });
  closeSync(log);
  if (child.pid === undefined) throw new Error("Cannot start the supervisor: unshare could not be run");
  writeLabPid(lab, child.pid);
  await handOver(child, lab.paths, listeners);
}

/** A process in an uninterruptible sleep may never exit. */
const exitMsMax = 10_000;

/** Ends what is left of the lab outside its state directory. Safe to call at any time, again and again. */
export async function removeNamespaces(lab: Lab): Promise<void> {
  const [pid, clock] = [readLabPid(lab), new SystemClock()];
  if (pid !== undefined) {
    const processes = descendantsOf(pid);
    process.kill(pid, "SIGKILL");
    // The others die a little later, and hold the lab's ports and file locks until then.

    const isLeft = (): boolean => processes.some((one) => threadStatesOf(one.pid).some((state) => state !== "Z"));
    await pollUntil(() => !isLeft(), { clock, intervalMs: 10, timeoutMs: exitMsMax });
    await pollUntil(() => readLabPid(lab) === undefined, { clock, intervalMs: 10 });
  }
  await pollUntil(() => removeCgroups(lab.config.id, recordedHierarchies(lab.paths.hosts)), { clock, intervalMs: 20, timeoutMs: 5_000 });
  rmSync(lab.paths.sockets, { recursive: true, force: true });
  rmSync(`${lab.paths.state}/world.pid`, { force: true });
  if (isRoot()) await Promise.all([removeGuardRoutes(), detachLoopDevices(lab.paths.state)]);
}

/** A command line that runs another on the lab's network, with the host's files. Throws Error when the lab is down. */
export function insideNetwork(lab: Lab, command: readonly string[]): string[] {
  const pid = readLabPid(lab);
  if (pid === undefined) throw new Error(describeStopped(lab.paths.state));
  return insideNetworkOf(pid, command);
}

/** The same for the network of any process in a lab's user namespace. */
export const insideNetworkOf = (pid: number, command: readonly string[]): string[] => [
  "nsenter",
  `--target=${pid}`,
  ...userOptions(),
  "--net",
  "--",
  ...command,
];

/** A command line that runs another on a node. Undefined unless the node is running on this host. */
export function insideNode(lab: Lab, node: string, command: readonly string[]): string[] | undefined {
  const init = findNodeInit(lab, node);
  return init === undefined ? undefined : ["nsenter", `--target=${init}`, ...userOptions(), ...nodeNamespaces, "--", ...command];
}

/** The host's PID of a node's first process. */
export function findNodeInit(lab: Lab, node: string): number | undefined {
  const root = readLabPid(lab);
  const init = (root === undefined ? [] : descendantsOf(root)).find(
    ({ pid, nestedPids }) => nestedPids[1] === 1 && readSystemFile(`/proc/${pid}/cmdline`).includes(`/node-init.sh\0${node}\0`),
  );
  return init?.pid;
}

const userOptions = (): string[] => (isRoot() ? [] : ["--user", "--preserve-credentials"]);
