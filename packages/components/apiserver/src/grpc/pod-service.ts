// lenj.api.v1.PodService: logs, exec, attach and port-forward, on the handlers that REST uses too.

import { PassThrough, type Readable, Writable } from "node:stream";
import { newBadRequest, newInternalError, newServiceUnavailable } from "@lenj/apimachinery";
import { readStart, whenAborted } from "@lenj/base";
import type { DuplexHandler, RpcDuplexStream, ServerStreamHandler } from "@lenj/grpc";
import type {
  CommandRequest,
  CommandResponse,
  CommandStart,
  LogsRequest,
  LogsResponse,
  PortForwardRequest,
  PortForwardResponse,
} from "@lenj/proto/lenj";
import { type CommandStatus, carryCommand, commandProtocol, portForwardProtocol, SPDYSession } from "@lenj/streaming";
import type { HandlerContext, ResourceRequest } from "../handlers/handler-context.js";
import { RPCLogQuery } from "../proxy/log-options.js";
import type { Pipeline } from "../request/pipeline.js";
import { CallExchange } from "./call-exchange.js";
import { type Addressing, CallServer, writeMessage } from "./calls.js";
import { Inputs, missingStart } from "./inputs.js";
import { withPodConnection } from "./pod-connection.js";

/** lenj.api.v1.PodService. */
export interface PodHandlers {
  readonly logs: ServerStreamHandler<LogsRequest, LogsResponse>;
  readonly exec: DuplexHandler<CommandRequest, CommandResponse>;
  readonly attach: DuplexHandler<CommandRequest, CommandResponse>;
  readonly portForward: DuplexHandler<PortForwardRequest, PortForwardResponse>;
}

export function createPodService(context: HandlerContext, pipeline: Pipeline): PodHandlers {
  const server = new CallServer(context, pipeline);

  const command = (stream: RpcDuplexStream<CommandRequest, CommandResponse>, subresource: "exec" | "attach"): void => {
    new Inputs(stream, ({ message }, inputs) => {
      const start = message?.$case === "start" ? message.value : undefined;
      if (start === undefined) return stream.fail(missingStart());
      server.serveStream(stream, addressOf(start, subresource), "create", async (call, begin) => {
        if (subresource === "exec" && start.command.length === 0) throw newBadRequest("command must be given");
        const query = new URLSearchParams(start.command.map((part): [string, string] => ["command", part]));
        if (start.container !== "") query.set("container", start.container);
        for (const [name, isOn] of Object.entries({ stdin: start.stdin, stdout: true, stderr: !start.tty, tty: start.tty }))
          if (isOn) query.set(name, "true");
        await withPodConnection(context, call, { query, protocol: commandProtocol }, async (connection) => {
          begin();
          const ended = whenAborted(call.signal);
          const say = (value: CommandResponse): Promise<void> => writeMessage(stream, value, call.signal);
          const [stdout, stderr] = (["stdout", "stderr"] as const).map(($case) =>
            sink((bytes) => say({ message: { $case, value: bytes } })),
          );
          const { stdin, resize } = streamsOf(inputs, start);
          let status: CommandStatus | undefined;
          const finish = async (outcome: CommandStatus): Promise<void> => {
            await Promise.all([stdout, stderr].map((stream) => new Promise<void>((resolve) => stream?.end(() => resolve()))));
            status = outcome;
          };
          await carryCommand({ stdin, stdout, stderr, resize, closed: ended, finish }, connection, {
            stdin: start.stdin,
            stdout: true,
            stderr: !start.tty,
            tty: start.tty,
          });
          call.signal.throwIfAborted();
          await say({ message: { $case: "exit", value: exitOf(status) } });
        });
      });
    });
  };

  return {
    logs: (request, stream) => {
      server.serveStream(stream, addressOf(request, "log"), "get", async (call, begin) => {
        const write = (bytes: Uint8Array): Promise<void> => {
          begin();
          return writeMessage(stream, { data: bytes }, call.signal);
        };
        const exchange = new CallExchange(call, logQuery(request), {}, write);
        await context.proxies.get("/pods/log")?.({ context, call, exchange } as unknown as ResourceRequest);
        begin();
      });
    },
    exec: (stream) => command(stream, "exec"),
    attach: (stream) => command(stream, "attach"),
    portForward: (stream) => {
      new Inputs(stream, ({ start, data: greeting }, inputs) => {
        if (start === undefined) return stream.fail(missingStart());
        server.serveStream(stream, addressOf(start, "portforward"), "create", async (call, begin) => {
          if (start.port < 1 || start.port > 65535) throw newBadRequest(`port must be from 1 to 65535, not ${start.port}`);
          const port = String(start.port);
          const query = new URLSearchParams({ ports: port });
          await withPodConnection(context, call, { query, protocol: portForwardProtocol }, async ({ socket, head }) => {
            begin();
            const session = new SPDYSession(socket, { role: "client", head });
            const error = await session.open({ streamtype: "error", port, requestid: "0" });
            const data = await session.open({ streamtype: "data", port, requestid: "0" });
            const problem = readStart(error, Number.POSITIVE_INFINITY).then(String);
            if (greeting.length > 0) data.write(greeting);
            inputs.carryTo(data, (message) => message.data);
            for await (const bytes of data as AsyncIterable<Buffer>) await writeMessage(stream, { data: bytes }, call.signal);
            const text = await problem;
            if (text !== "") throw newServiceUnavailable(text);
          });
        });
      });
    },
  };
}

function addressOf(pod: { readonly namespace: string; readonly name: string } | undefined, subresource: string): Addressing {
  const ref = { group: "", version: "v1", resource: "pods", namespace: pod?.namespace ?? "", name: pod?.name ?? "", subresource };
  return { ref, isConnection: true };
}

function streamsOf(
  inputs: Inputs<CommandRequest>,
  start: CommandStart,
): { readonly stdin: Readable | undefined; readonly resize: Readable | undefined } {
  const [stdin, resize] = [new PassThrough(), new PassThrough()];
  inputs.carryTo(stdin, ({ message }) => {
    if (message?.$case === "resize") resize.write(JSON.stringify({ Width: message.value.columns, Height: message.value.rows }));
    return message?.$case === "stdin" ? message.value : undefined;
  });
  if (!start.stdin) stdin.resume();
  return { stdin: start.stdin ? stdin : undefined, resize: start.tty ? resize : undefined };
}

/** Ends when everything has been sent. */
function sink(send: (bytes: Buffer) => Promise<void>): Writable {
  const stream = new Writable({ write: (bytes: Buffer, _encoding, done) => void send(bytes).then(() => done(), done) });
  // The call was given up, which its signal tells everybody.
  return stream.on("error", () => {});
}

/** Throws StatusError where it is not known how the command ended. */
function exitOf(status: CommandStatus | undefined): { code: number; message: string } {
  if (status?.status === "Success") return { code: 0, message: "" };
  const code = status?.details?.causes.find(({ reason }) => reason === "ExitCode")?.message;
  if (code === undefined)
    throw newInternalError(new Error(status?.details?.causes[0]?.message ?? status?.message ?? "the session was interrupted"));
  return { code: Number(code), message: status?.message ?? "" };
}

function logQuery(request: LogsRequest): URLSearchParams {
  const { container, follow, previous, timestamps, sinceTime, stream, tailLines, sinceSeconds, limitBytes } = request;
  const given = { container, follow, previous, timestamps, sinceTime, stream, tailLines, sinceSeconds, limitBytes };
  const query = new RPCLogQuery();
  for (const [name, value] of Object.entries(given))
    if (value !== undefined && value !== "" && value !== false) query.set(name, String(value));
  return query;
}
