// One HTTP request or gRPC health check on a connection that is already open.
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { connect as connectHTTP2, type IncomingHttpHeaders } from "node:http2";
import { isIP, type Socket } from "node:net";
import { connect as connectTLS } from "node:tls";
import { healthpb } from "@lenj/proto/etcd";
import type { Check } from "../experiment.js";
import { type HTTPRequest, type HTTPResponse, methodOf } from "../run/requests.js";

/** The rest of a response is read and discarded. */
const bodyLengthMax = 64 * 2 ** 20;
const grpcPrefixBytes = 5;
const servingStatuses = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];

/** Like the kubelet's probes, it does not verify certificates. */
export async function requestHTTP(socket: Socket, given: HTTPRequest): Promise<HTTPResponse> {
  const { url, path, headers, send } = given;
  const { protocol, host, hostname, pathname, search } = new URL(url);
  const servername = isIP(hostname) === 0 ? hostname : "";
  const call = request({
    createConnection: () => (protocol === "https:" ? connectTLS({ socket, servername, rejectUnauthorized: false }) : socket),
    method: methodOf(given),
    path: path ?? pathname + search,
    headers: { host, connection: "close", ...headers },
  });
  call.on("error", () => {}); // After the response has begun, its stream fails as well.
  const [response] = (await once(call.end(send), "response")) as [IncomingMessage];
  let body = "";
  try {
    for await (const text of response.setEncoding("utf8")) if (body.length < bodyLengthMax) body += text;
  } catch (cause) {
    throw new Error("the connection closed before the end of the response", { cause });
  }
  return { status: response.statusCode ?? 0, body };
}

/** Rejects unless grpc.health.v1.Health/Check says SERVING. */
export async function checkGRPCHealth(socket: Socket, { address, service }: Check<"grpc">): Promise<void> {
  const session = connectHTTP2(`http://${address}`, { createConnection: () => socket });
  session.on("error", () => {}); // Its stream fails as well.
  try {
    const message = Buffer.concat([Buffer.alloc(grpcPrefixBytes), healthpb.HealthCheckRequest.encode({ service }).finish()]);
    message.writeUInt32BE(message.length - grpcPrefixBytes, 1);
    const call = session.request({
      ":method": "POST",
      ":path": "/grpc.health.v1.Health/Check",
      "content-type": "application/grpc",
      te: "trailers",
    });
    const metadata: IncomingHttpHeaders = {};
    for (const event of ["response", "trailers"]) call.on(event, (headers: IncomingHttpHeaders) => Object.assign(metadata, headers));
    const response = Buffer.concat(await call.end(message).toArray());
    const { "grpc-status": code = "missing", "grpc-message": text = "" } = metadata;
    if (code !== "0") throw new Error(`gRPC status ${code} ${text}`.trim());
    const status = servingStatuses[healthpb.HealthCheckResponse.decode(response.subarray(grpcPrefixBytes)).status];
    if (status !== "SERVING") throw new Error(`the service is ${status}`);
  } finally {
    session.destroy();
  }
}
