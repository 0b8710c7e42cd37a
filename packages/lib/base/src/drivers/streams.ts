// Reads what a stream, an HTTP server or a child process sends, with a bound on its size.
import type { ChildProcess } from "node:child_process";
import type { ClientRequest, IncomingMessage } from "node:http";

/** Stops reading, which destroys a stream, as soon as it has more than `bytesMax`. The result may exceed that by one chunk. */
export async function readStart(source: AsyncIterable<Buffer>, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of source) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > bytesMax) break;
  }
  return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
}

export async function readWhole(source: AsyncIterable<Buffer>, bytesMax: number, tooLarge: () => Error): Promise<Buffer> {
  const whole = await readStart(source, bytesMax);
  if (whole.length > bytesMax) throw tooLarge();
  return whole;
}

/**
 * Options for an HTTP agent. Only with a timeout does Node.js heed a server's `Keep-Alive: timeout`, and drop an idle connection before the
 * server does. Otherwise a request can cross the server's close. The timeout is that of Go's clients, and ends no request.
 */
export const keptConnections = { keepAlive: true, timeout: 90_000 } as const;

/** Ends `request` with `body`. A later error of the request shows when the response is read. */
export const responseTo = (request: ClientRequest, body?: string | Uint8Array): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => request.on("error", reject).on("response", resolve).end(body));

/** Ends `request` with `body`, and reads the response. */
export function fetchText(request: ClientRequest, bytesMax: number, body?: string): Promise<{ code: number; text: string }> {
  const tooLarge = (): Error => new Error(`the response is larger than ${bytesMax} bytes`);
  return new Promise((resolve, reject) => {
    request.on("error", reject).on("response", (response) => {
      readWhole(response, bytesMax, tooLarge).then((bytes) => resolve({ code: response.statusCode ?? 0, text: bytes.toString() }), reject);
    });
    request.end(body);
  });
}

export interface ChildOutcome {
  /** Null if a signal ended it. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Waits for `child` to end. Rejects if it cannot be started. Without `input`, the caller ends its standard input. */
export function outcomeOf(child: ChildProcess, input?: string): Promise<ChildOutcome> {
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) child[name]?.setEncoding("utf8").on("data", (text: string) => (output[name] += text));
  child.stdin?.on("error", () => {}); // It ended without reading; its exit code tells.
  if (input !== undefined) child.stdin?.end(input);
  return new Promise((resolve, reject) => child.once("error", reject).once("close", (code) => resolve({ code, ...output })));
}
