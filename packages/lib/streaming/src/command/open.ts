// The client side of exec and attach over SPDY, and the bridge from a client's session to the runtime's.
import type { Readable, Writable } from "node:stream";
import type { CommandStreams, WantedStreams } from "../drivers/accept-command.js";
import type { SwitchedConnection } from "../drivers/dial.js";
import { SPDYSession } from "../spdy/session.js";
import { failureStatus, parseStatus } from "./status.js";

/** The protocol version used as a client: the first that reports exit codes. */
export const commandProtocol = "v4.channel.k8s.io";

/** Carries a client's session to a runtime that has switched to SPDY under commandProtocol. Resolves when the client has everything. */
export async function carryCommand(client: CommandStreams, runtime: SwitchedConnection, wanted: WantedStreams): Promise<void> {
  const session = new SPDYSession(runtime.socket, { role: "client", head: runtime.head });
  void client.closed.then(() => session.close());
  try {
    const open = (kind: string): ReturnType<SPDYSession["open"]> => session.open({ streamtype: kind });
    // The server waits for exactly the streams that the request asked for.
    const error = await open("error");
    const status = readText(error);
    status.catch(() => undefined);
    if (client.stdin !== undefined) client.stdin.pipe((await open("stdin")).resume());
    const outputs = [
      ...(wanted.stdout ? [passOn(await open("stdout"), client.stdout)] : []),
      ...(wanted.stderr && !wanted.tty ? [passOn(await open("stderr"), client.stderr)] : []),
    ];
    if (wanted.tty) {
      const resize = (await open("resize")).resume();
      client.resize?.pipe(resize);
    }
    await Promise.all(outputs);
    await client.finish(parseStatus(await status));
  } catch (error) {
    await client.finish(failureStatus((error as Error).message));
  } finally {
    session.close();
  }
}

/** Resolves when `from` was read to its end. */
export function passOn(from: Readable, to: Writable | undefined): Promise<void> {
  if (to === undefined) from.resume();
  else from.pipe(to, { end: false });
  return new Promise((resolve) => from.once("end", resolve).once("close", resolve));
}

/** Longer status texts are cut off. */
const statusBytesMax = 1024 * 1024;

async function readText(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes <= statusBytesMax) chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}
