// Sends a gRPC call's request to kube-apiserver, as the caller.
//
// G1. The gateway grants nothing. A token is passed on, and the subject of a verified certificate is asserted as by a front proxy.
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { buffer } from "node:stream/consumers";
import type { Status } from "@lenj/apimachinery";
import { attempt, messageOf } from "@lenj/base";
import type { RpcCall, RpcPeer, RpcServerStream, RpcStatus } from "@lenj/grpc";
import { grpcCodeOf, grpcStatus } from "@lenj/grpc/status";
import type { SwitchedConnection } from "@lenj/streaming";
import type { Lab } from "../../state/drivers/lab-state.js";
import { apiserverPorts, clusterAddress } from "../../topology/addresses.js";
import { decodeStatus } from "../wire.js";

export interface GatewayPeer extends RpcPeer {
  /** The organizations of a verified certificate. */
  readonly groups: readonly string[];
}

export interface RestRequest {
  readonly method?: string;
  readonly path: string;
  /** Values that are absent, empty or false are left out. A list repeats its parameter. */
  readonly query?: Readonly<Record<string, string | number | bigint | boolean | readonly string[] | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: { readonly type: string; readonly data: Uint8Array };
}

export class RefusedError extends Error {
  override readonly name = "RefusedError";

  constructor(readonly status: Pick<Status, "code" | "message" | "reason">) {
    super(status.message);
  }
}

export const unsupported = (feature: string): RefusedError =>
  new RefusedError({ code: 405, reason: "MethodNotAllowed", message: `${feature} needs Lenj's api-server, but this lab runs upstream's` });

/** Any other error is one of the connection. */
export function rpcStatusOf(error: unknown): RpcStatus {
  if (!(error instanceof RefusedError)) return { code: grpcStatus.UNAVAILABLE, details: messageOf(error) };
  const { status } = error;
  const whole = { kind: "Status", apiVersion: "v1", status: "Failure", ...status };
  return { code: grpcCodeOf(status), details: error.message, fields: [["lenj-status-bin", Buffer.from(JSON.stringify(whole))]] };
}

export class RestClient {
  readonly #host: string;
  readonly #plain: Agent;
  readonly #proxy: Agent;

  constructor({ config, paths }: Lab) {
    const [ca, cert, key] = ["ca.crt", "front-proxy-client.crt", "front-proxy-client.key"].map((file) =>
      readFileSync(`${paths.pki}/${file}`),
    );
    this.#host = clusterAddress(config);
    this.#plain = new Agent({ keepAlive: true, ca });
    this.#proxy = new Agent({ keepAlive: true, ca, cert, key });
  }

  /** Rejects with RefusedError unless the response is a success. */
  async send(call: RpcCall, asked: RestRequest): Promise<IncomingMessage> {
    return (await this.#open(call, asked)).response;
  }

  async upgrade(call: RpcCall, asked: RestRequest, protocol: string): Promise<SwitchedConnection> {
    const headers = { connection: "Upgrade", upgrade: "SPDY/3.1", "x-stream-protocol-version": protocol };
    const { response, head } = await this.#open(call, { ...asked, method: "POST", headers });
    if (head === undefined) throw new Error(`the api-server responded with status ${response.statusCode} instead of upgrading`);
    return { socket: response.socket.on("error", () => {}), head };
  }

  close(): void {
    this.#plain.destroy();
    this.#proxy.destroy();
  }

  async #open(
    call: RpcCall,
    { method, path, query = {}, headers, body }: RestRequest,
  ): Promise<{ response: IncomingMessage; head?: Buffer }> {
    const { commonName, groups } = call.peer as GatewayPeer;
    const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== "" && value !== false);
    const parameters = new URLSearchParams(
      given.flatMap(([name, value]) => [value].flat().map((one): [string, string] => [name, String(one)])),
    );
    const sent = request({
      host: this.#host,
      port: apiserverPorts.rest,
      method,
      path: `${path}?${parameters}`,
      agent: commonName === undefined ? this.#plain : this.#proxy,
      signal: call.signal,
      headers: {
        ...passedHeadersOf(call),
        ...(commonName !== undefined && { "x-remote-user": commonName, "x-remote-group": [...groups] }),
        ...(body && { "content-type": body.type, "content-length": body.data.length }),
        ...headers,
      },
    });
    const opened = await new Promise<{ response: IncomingMessage; head?: Buffer }>((resolve, reject) => {
      sent.on("error", reject).once("response", (response) => resolve({ response: response.on("error", () => {}) }));
      sent.once("upgrade", (response, _socket, head) => resolve({ response, head })).end(body?.data);
    });
    const { statusCode: code = 0 } = opened.response;
    if (code < 300) return opened;
    const data = await buffer(opened.response);
    throw new RefusedError({ message: data.toString(), ...attempt(() => decodeStatus(data)), code });
  }
}

function passedHeadersOf({ metadata: { fields } }: RpcCall): Record<string, string[]> {
  const headers: Record<string, string[]> = {};
  for (let at = 0; at < fields.length; at += 2) {
    const [name = "", value = ""] = fields.slice(at, at + 2);
    if (name === "impersonate-extra-bin") throw unsupported("Impersonating extra information over gRPC");
    // gRPC libraries append their own name, which would become part of the field manager.
    if (name === "user-agent") headers[name] = value.split(" grpc-").slice(0, 1);
    else if (/^(authorization|impersonate-(user|group|uid))$/.test(name)) headers[name] = [...(headers[name] ?? []), value];
  }
  return headers;
}

/** Sends the messages as fast as the client reads them, and ends the stream. */
export function respondWith<Response>(stream: RpcServerStream<Response>, messages: AsyncIterable<Response>): void {
  const send = async (): Promise<void> => {
    for await (const message of messages) {
      if (stream.signal.aborted) return;
      if (!stream.write(message)) await new Promise<void>((resolve) => Object.assign(stream, { onDrain: resolve, onClose: resolve }));
    }
  };
  send().then(
    () => stream.end(),
    (error: unknown) => stream.fail(error),
  );
}
