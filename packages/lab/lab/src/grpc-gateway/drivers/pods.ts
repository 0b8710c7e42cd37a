// The calls of lenj.api.v1.PodService that the SDKs make, as requests to the REST API.
import { once } from "node:events";
import { PassThrough, Writable } from "node:stream";
import { finished } from "node:stream/promises";
import { whenAborted } from "@lenj/base";
import type { RpcCall, RpcDuplexStream, RpcHandlers, RpcServerStream } from "@lenj/grpc";
import type { CommandRequest, CommandResponse, CommandStart, LogsRequest, LogsResponse } from "@lenj/proto/lenj";
import { type CommandStatus, carryCommand, commandProtocol } from "@lenj/streaming";
import { pathOf } from "./resources.js";
import { RefusedError, type RestClient, respondWith, unsupported } from "./rest.js";

type CommandStream = RpcDuplexStream<CommandRequest, CommandResponse>;

const podPath = (namespace: string, name: string, subresource: string): string =>
  pathOf({ group: "", version: "v1", resource: "pods", namespace, name, subresource }, true);

export function podHandlers(rest: RestClient): RpcHandlers {
  async function* logs({ namespace, name, ...query }: LogsRequest, call: RpcCall): AsyncIterable<LogsResponse> {
    for await (const data of await rest.send(call, { path: podPath(namespace, name, "log"), query })) yield { data };
  }
  return {
    logs: (request: LogsRequest, stream: RpcServerStream<LogsResponse>) => respondWith(stream, logs(request, stream)),
    exec: (stream: CommandStream) => {
      const [stdin, resize] = [new PassThrough().on("drain", () => stream.resume()), new PassThrough()];
      stream.onHalfClose = () => void stdin.end();
      stream.onMessage = ({ message }) => {
        if (message?.$case === "start") respondWith(stream, exec(rest, stream, message.value, { stdin, resize }));
        else if (message?.$case === "resize") resize.write(JSON.stringify({ Width: message.value.columns, Height: message.value.rows }));
        else if (message !== undefined && !stdin.write(message.value)) stream.pause();
      };
    },
    attach: (stream: CommandStream) => stream.fail(unsupported("Attach over gRPC")),
    portForward: (stream: CommandStream) => stream.fail(unsupported("PortForward over gRPC")),
  };
}

async function* exec(
  rest: RestClient,
  call: RpcCall,
  { namespace, name, container, command, stdin, tty }: CommandStart,
  inputs: Readonly<Record<"stdin" | "resize", PassThrough>>,
): AsyncIterable<CommandResponse> {
  const wanted = { stdin, stdout: true, stderr: !tty, tty };
  const asked = { path: podPath(namespace, name, "exec"), query: { ...wanted, container, command } };
  const connection = await rest.upgrade(call, asked, commandProtocol);
  const responses = new PassThrough({ objectMode: true });
  const [stdout, stderr] = (["stdout", "stderr"] as const).map(
    ($case) =>
      new Writable({
        write: (value: Buffer, _encoding, done) =>
          responses.write({ message: { $case, value } }) ? done() : void once(responses, "drain").then(() => done(), ignore),
      }),
  );
  let status: CommandStatus | undefined;
  const finish = async (outcome: CommandStatus): Promise<void> => {
    await Promise.all([stdout, stderr].map((output) => output && finished(output.end())));
    status = outcome;
    responses.end();
  };
  if (!stdin) inputs.stdin.resume();
  const streams = { stdin: stdin ? inputs.stdin : undefined, resize: inputs.resize, stdout, stderr };
  carryCommand({ ...streams, closed: whenAborted(call.signal), finish }, connection, wanted).catch(() => responses.end());
  yield* responses;
  const code = status?.status === "Success" ? "0" : status?.details?.causes.find(({ reason }) => reason === "ExitCode")?.message;
  const message = status?.message ?? "";
  if (code === undefined) throw new RefusedError({ code: 500, reason: "InternalError", message: message || "the session was interrupted" });
  yield { message: { $case: "exit", value: { code: Number(code), message } } };
}

/** The call has ended. */
function ignore(): void {}
