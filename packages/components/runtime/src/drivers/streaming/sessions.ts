// What happens on a stream: one function for each of exec, attach and port-forward.
import { constants, openSync } from "node:fs";
import { open } from "node:fs/promises";
import { Socket } from "node:net";
import type { AttachRequest, ExecRequest } from "@lenj/proto/cri";
import {
  type CommandStatus,
  type CommandStreams,
  exitStatus,
  failureStatus,
  passOn,
  readTerminalSizes,
  type Substream,
} from "@lenj/streaming";
import { closeStdinMessage, encodeResize } from "../../core/launch/relay-steps.js";
import { exitCodeOf } from "../../core/launch/reports.js";
import type { SandboxRecord } from "../../core/records.js";
import { describeExecError, refusedExecutable } from "../containers/start-errors.js";
import { LaunchError } from "../launcher/launcher.js";
import type { Runtime } from "../runtime.js";
import { pipe } from "../state/layout.js";

/** As in containerd, a client is detached when its input ends while the container's stays open. It still gets output for this long. */
const lastOutputMs = 1_000;

/** The process dies when its client goes away. */
export async function serveExec(runtime: Runtime, request: ExecRequest, client: CommandStreams): Promise<void> {
  const program = runtime.exec(request.containerId, { argv: request.cmd, terminal: request.tty, stdin: request.stdin });
  let ended = false;
  void client.closed.then(() => {
    if (!ended) program.kill();
  });
  if (client.stdin !== undefined && request.stdin) client.stdin.pipe(program.stdin);
  else program.stdin.end();
  if (client.resize !== undefined)
    readTerminalSizes(client.resize, ({ columns, rows }) => program.control.write(encodeResize(columns, rows)));
  const outputs = [passOn(program.stdout, client.stdout), passOn(program.stderr, client.stderr)];
  let status: CommandStatus;
  try {
    await program.started;
    const waitStatus = await program.exited;
    await Promise.all(outputs);
    status = exitStatus(exitCodeOf(waitStatus), request.cmd);
  } catch (error) {
    const refused = refusedExecutable(error);
    if (refused !== undefined) (request.tty ? client.stdout : client.stderr)?.write(refused.output);
    status = refused === undefined ? failureStatus(describeFailure(request, error)) : exitStatus(refused.exitCode, request.cmd);
  }
  ended = true;
  for (const stream of [program.stdin, program.control]) stream.destroy();
  await client.finish(status);
}

function describeFailure(request: ExecRequest, error: unknown): string {
  const reason = error instanceof LaunchError ? describeExecError(error, request.cmd[0] ?? "") : (error as Error).message;
  return `error executing command in container: ${reason}`;
}

/** The container lives on when its client goes away. */
export async function serveAttach(runtime: Runtime, request: AttachRequest, client: CommandStreams): Promise<void> {
  const record = runtime.containers.get(request.containerId);
  const output = runtime.containers.outputOf(record.id);
  if (output === undefined) return client.finish(failureStatus("container is not running"));
  const { layout } = runtime.environment;
  const input = request.stdin && record.config.stdin ? openInput(pipe(layout, record.id, "stdin")) : undefined;
  const sendControl = async (message: Uint8Array): Promise<void> => {
    // Each message by itself: the shim's end is opened for reading and writing, so this never waits.
    const control = await open(pipe(layout, record.id, "control"), constants.O_WRONLY | constants.O_NONBLOCK);
    try {
      await control.write(message);
    } finally {
      await control.close();
    }
  };
  const ignoreEnded = (): void => {
    // The container has ended.
  };
  const closesInput = record.config.stdinOnce && !record.config.tty;
  let onInputOver = (): void => {};
  const inputOver = new Promise<void>((resolve) => (onInputOver = resolve));
  if (input !== undefined) {
    client.stdin?.pipe(input);
    input.once("finish", () => {
      if (closesInput) void sendControl(closeStdinMessage).catch(ignoreEnded);
      else setTimeout(onInputOver, lastOutputMs).unref();
    });
  } else client.stdin?.resume();
  if (client.resize !== undefined)
    readTerminalSizes(client.resize, ({ columns, rows }) => void sendControl(encodeResize(columns, rows)).catch(ignoreEnded));
  let isGone = false;
  const gone = client.closed.then(() => {
    isGone = true;
  });
  let onBehind: () => void = () => undefined;
  const behind = new Promise<void>((resolve) => (onBehind = resolve));
  const stop = output.listen((stream, chunk) => {
    const to = stream === "stdout" ? client.stdout : client.stderr;
    if (to === undefined || isGone) return;
    to.write(chunk);
    if (to.writableLength > attachedBacklogBytesMax) onBehind();
  });
  const reason = await Promise.race([
    inputOver,
    output.drained.then(() => "drained"),
    gone.then(() => "gone"),
    behind.then(() => "behind"),
  ]);
  stop();
  input?.end();
  await client.finish(
    reason === "behind"
      ? failureStatus(`the client is more than ${attachedBacklogBytesMax} bytes behind the container's output`)
      : exitStatus(0),
  );
}

/** A client that falls further behind than this gets an error and is detached, so that it cannot block the container. */
const attachedBacklogBytesMax = 8 * 1024 * 1024;

function openInput(path: string): Socket {
  const socket = new Socket({ fd: openSync(path, constants.O_WRONLY | constants.O_NONBLOCK), readable: false, writable: true });
  socket.on("error", () => {}); // The container closed its standard input.
  return socket;
}

/** How long a forwarded connection may continue after its client has disconnected. */
const abandonedMs = 10_000;
/** As in containerd, a client that has ended its input gets the response for this long. */
const halfOpenMs = 1_000;

/** Connects a client to a port on the pod's loopback. Rejects with upstream's message if the connection fails. */
export async function forwardPort(runtime: Runtime, sandbox: SandboxRecord, port: number, client: Substream): Promise<void> {
  const connection = runtime.forward(sandbox, port);
  let timer: NodeJS.Timeout | undefined;
  // Data that the client already sent still reaches the port; the response is discarded.
  const abandon = (): void => void (timer ??= setTimeout(() => connection.kill(), abandonedMs));
  client.once("cut", abandon);
  if (client.isCut) abandon();
  client.pipe(connection.stdin);
  const copied = passOn(connection.stdout, client);
  connection.stderr.resume();
  const endResponse = (): void => {
    connection.stdout.unpipe(client).resume();
    client.end();
    abandon();
  };
  let halfOpen: NodeJS.Timeout | undefined;
  const onInputEnd = (): void => void (halfOpen = setTimeout(endResponse, halfOpenMs));
  try {
    await connection.started;
    if (client.readableEnded) onInputEnd();
    else client.once("end", onInputEnd);
    await copied;
  } catch (error) {
    const reason =
      error instanceof LaunchError
        ? error.message.replace(/^connect /, "dial tcp4 ").replace(/: ([^:]*)$/, ": connect: $1")
        : (error as Error).message;
    throw new Error(
      `error forwarding port ${port} to pod ${sandbox.id}, uid : failed to execute portforward in network namespace: failed to connect to localhost:${port} inside namespace: ${reason}`,
    );
  } finally {
    client.off("cut", abandon).off("end", onInputEnd);
    clearTimeout(halfOpen);
    clearTimeout(timer);
    client.unpipe(connection.stdin);
    connection.stdin.destroy();
    connection.control.destroy();
  }
}
