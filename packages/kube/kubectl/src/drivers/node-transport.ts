// A RawTransport to a real API server: requests through the client's REST driver, and exec over SPDY.
import { type Duplex, PassThrough, Readable } from "node:stream";
import { type Clock, SystemClock } from "@lenj/base";
import { ApiError, type ClientConfig, unavailableError } from "@lenj/client";
import { readError } from "@lenj/client/raw/response-error";
import type { ExecRequest, RawRequest, RawResponse, RawTransport } from "@lenj/client/raw/transport";
import type { HttpResponse } from "@lenj/client/rest/http-connection";
import { RestApiClient } from "@lenj/client/rest/rest-api-client";
import { type CommandStatus, carryCommand, commandProtocol } from "@lenj/streaming";

export class NodeTransport implements RawTransport {
  readonly #client: RestApiClient;

  /** `config` is the result of `loadKubeconfig`. */
  constructor(config: ClientConfig, clock: Clock = new SystemClock()) {
    this.#client = new RestApiClient(config, clock);
  }

  async request(request: RawRequest): Promise<RawResponse> {
    return toRawResponse(await this.#client.send({ ...request, headers: copyHeaders(request.headers) }), request.signal);
  }

  async exec(request: ExecRequest): Promise<number> {
    const { namespace, pod, container, command, tty = false, signal } = request;
    const wanted = { stdin: request.stdin !== undefined, stdout: true, stderr: !tty, tty };
    const query = new URLSearchParams(container === undefined ? {} : { container });
    for (const word of command) query.append("command", word);
    for (const [name, isWanted] of Object.entries(wanted)) if (isWanted) query.set(name, "true");
    const response = await this.#client.send({
      method: "POST",
      path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/exec?${query}`,
      headers: {
        ...copyHeaders(request.headers),
        connection: "Upgrade",
        upgrade: "SPDY/3.1",
        "x-stream-protocol-version": commandProtocol,
      },
      signal,
    });
    if (response.code !== 101) throw await readError(toRawResponse(response, signal));

    const socket = response.body as Duplex;
    const disconnect = (): void => void socket.destroy();
    socket.on("error", disconnect);
    signal?.addEventListener("abort", disconnect);
    const stdin = request.stdin && Readable.from(request.stdin).on("error", disconnect);
    const resize = request.sizes && Readable.from(encodeSizes(request.sizes)).on("error", disconnect);
    let status: CommandStatus | undefined;
    try {
      signal?.throwIfAborted();
      const streams = {
        stdin,
        resize,
        stdout: new PassThrough({ encoding: "utf8" }).on("data", request.stdout),
        stderr: new PassThrough({ encoding: "utf8" }).on("data", request.stderr),
        closed: new Promise<void>(() => undefined),
        finish: async (result: CommandStatus) => {
          status = result;
        },
      };
      await carryCommand(streams, { socket, head: Buffer.alloc(0) }, wanted);
    } finally {
      signal?.removeEventListener("abort", disconnect);
      for (const stream of [stdin, resize, socket]) stream?.destroy();
    }
    signal?.throwIfAborted();
    return exitCodeOf(status);
  }

  close(): Promise<void> {
    return this.#client.close();
  }
}

function exitCodeOf(status: CommandStatus | undefined): number {
  if (status?.status === "Success") return 0;
  const exit = status?.details?.causes.find((cause) => cause.reason === "ExitCode");
  if (exit === undefined) throw new ApiError({ status: "Failure", code: 500, reason: "InternalError", message: status?.message ?? "" });
  return Number(exit.message);
}

function copyHeaders(headers: RawRequest["headers"] = {}): Record<string, string | string[]> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, typeof value === "string" ? value : [...value]]));
}

function toRawResponse({ code, headers, body }: HttpResponse, signal: AbortSignal | undefined): RawResponse {
  const named = Object.entries(headers).filter(([name]) => !name.startsWith(":"));
  return {
    status: code,
    headers: Object.fromEntries(named.map(([name, value]) => [name, [value].flat().join(", ")])),
    body: readText(body, signal),
  };
}

async function* readText(body: Readable, signal: AbortSignal | undefined): AsyncIterable<string> {
  try {
    yield* body.setEncoding("utf8") as AsyncIterable<string>;
  } catch (error) {
    if (!signal?.aborted) throw unavailableError("the connection to the API server was lost", error);
  }
  signal?.throwIfAborted();
}

async function* encodeSizes(sizes: NonNullable<ExecRequest["sizes"]>): AsyncIterable<string> {
  for await (const { columns, rows } of sizes) yield `{"Width":${columns},"Height":${rows}}\n`;
}
