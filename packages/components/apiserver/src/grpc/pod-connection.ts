// Exec, attach and port-forward for callers that are no HTTP clients: asks the handler of the subresource for a connection as kubectl does,
// on a connection inside the process, and speaks SPDY on it.
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { newGenericServerResponse } from "@lenj/apimachinery";
import type { SwitchedConnection } from "@lenj/streaming";
import { connectedPair } from "../drivers/http/connected-pair.js";
import type { Call } from "../handlers/call.js";
import type { HandlerContext, ResourceRequest } from "../handlers/handler-context.js";
import { CallExchange } from "./call-exchange.js";

/** Calls `use` with the kubelet's side as soon as it has switched. Rejects with StatusError. */
export async function withPodConnection(
  context: HandlerContext,
  call: Call,
  about: { readonly query: URLSearchParams; readonly protocol: string },
  use: (connection: SwitchedConnection) => Promise<void>,
): Promise<void> {
  const name = call.endpoint.subresource?.name ?? "";
  const [near, far] = connectedPair();
  near.on("error", () => {
    // "close" follows.
  });
  const hangUp = (): void => void near.destroy();
  call.signal.addEventListener("abort", hangUp, { once: true });
  const exchange = new CallExchange(call, about.query, { "x-stream-protocol-version": about.protocol }, () => {
    throw new Error("upgraded connections respond on their socket");
  });
  const request = { method: "POST", headers: { upgrade: "SPDY/3.1" } } as unknown as IncomingMessage;
  exchange.upgrade = { request, socket: far, head: Buffer.alloc(0), announce: () => {} };
  try {
    const handler = context.proxies.get(`/pods/${name}`);
    const relayed = handler?.({ context, call, exchange } as unknown as ResourceRequest);
    // A refusal comes by this way alone: nothing is said on the connection then.
    await Promise.race([relayed?.then(() => new Promise<never>(() => {})), answered(near, name, call).then(use)]);
  } finally {
    call.signal.removeEventListener("abort", hangUp);
    hangUp();
  }
}

/** Heads of answers are short. */
const headBytesMax = 64 * 1024;

async function answered(socket: Duplex, subresource: string, call: Call): Promise<SwitchedConnection> {
  let bytes = Buffer.alloc(0);
  const read = (): Promise<boolean> =>
    new Promise((resolve) => {
      const settle = (): void => {
        socket.off("readable", settle).off("end", settle).off("close", settle);
        const chunk = socket.read() as Buffer | null;
        if (chunk !== null) bytes = Buffer.concat([bytes, chunk]);
        resolve(chunk !== null || (!socket.readableEnded && !socket.destroyed));
      };
      if (socket.readableLength > 0) settle();
      else socket.on("readable", settle).on("end", settle).on("close", settle);
    });
  const headEnd = (): number => bytes.indexOf("\r\n\r\n");
  while (headEnd() < 0 && bytes.length < headBytesMax && (await read())) {
    // The head comes in one piece as a rule.
  }
  const code = Number(/^HTTP\/1\.1 (\d+)/.exec(bytes.toString("latin1"))?.[1] ?? 502);
  if (code === 101) return { socket, head: bytes.subarray(headEnd() + 4) };
  while (bytes.length < headBytesMax && (await read())) {
    // The reason follows.
  }
  throw newGenericServerResponse({
    code,
    verb: "POST",
    resource: { group: "", resource: `pods/${subresource}` },
    name: call.name,
    serverMessage: bytes
      .subarray(headEnd() + 4)
      .toString("utf8")
      .trim(),
    retryAfterSeconds: 0,
    unexpected: true,
  });
}
