// One HTTP request or gRPC health check on a connection that is already open.
import { isUtf8 } from "node:buffer";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { connect as connectHTTP2, type IncomingHttpHeaders } from "node:http2";
import { isIP } from "node:net";
import { unescape as unescapeURL } from "node:querystring";
import type { Duplex } from "node:stream";
import { brotliDecompressSync, unzipSync } from "node:zlib";
import { attempt, secure } from "@lenj/base";
import { healthpb } from "@lenj/proto/etcd";
import type { Check } from "../experiment.js";
import { type HTTPRequest, type HTTPResponse, methodOf } from "../run/requests.js";

/** The rest of a response is read and discarded. */
const bodyLengthMax = 64 * 2 ** 20;
const headerBytesMax = 2 ** 20;
const decoders: Readonly<Record<string, typeof unzipSync>> = { gzip: unzipSync, deflate: unzipSync, br: brotliDecompressSync };
const grpcPrefixBytes = 5;
const servingStatuses = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];

/** Like the kubelet's probes, it does not verify certificates. */
export async function requestHTTP(socket: Duplex, given: HTTPRequest): Promise<HTTPResponse> {
  const { url, path, headers = {}, send } = given;
  const { protocol, host, hostname, pathname, search, username, password } = new URL(url);
  const servername = isIP(hostname) === 0 ? hostname : "";
  // Node.js would send the body of a GET or DELETE without a length.
  const needsLength = send !== undefined && !Object.keys(headers).some((name) => name.toLowerCase() === "transfer-encoding");
  const connection = protocol === "https:" ? await secure({ socket, servername, rejectUnauthorized: false }) : socket;
  const call = request({
    createConnection: () => connection,
    method: methodOf(given),
    path: path ?? pathname + search,
    headers: { host, connection: "close", ...(needsLength && { "content-length": Buffer.byteLength(send) }), ...headers },
    auth: username + password === "" ? null : unescapeURL(`${username}:${password}`),
    maxHeaderSize: headerBytesMax,
    // curl, browsers and the kubelet accept lines that end in a bare LF.
    insecureHTTPParser: true,
  });
  let failure: Error | undefined;
  call.on("error", (error) => (failure = error));
  const responded = Promise.race(["response", "upgrade"].map((event) => once(call, event)));
  call.end(send);
  const [response] = (await responded) as [IncomingMessage];
  const status = response.statusCode ?? 0;
  return { status, body: status === 101 ? "" : await readBody(response, () => failure) };
}

async function readBody(response: IncomingMessage, failureOf: () => Error | undefined): Promise<string> {
  const { "content-length": length, "transfer-encoding": coding, "content-encoding": encoding = "" } = response.headers;
  const wasComplete = response.complete;
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response) if ((bytes += chunk.length) <= bodyLengthMax) chunks.push(chunk);
    // Node.js takes a reset for the end of a body that has no length.
    if (!wasComplete && (length ?? coding) === undefined && failureOf() !== undefined) throw failureOf();
  } catch (cause) {
    throw new Error("the connection closed before the end of the response", { cause });
  }
  const body = Buffer.concat(chunks);
  const decode = Object.hasOwn(decoders, encoding) ? decoders[encoding] : undefined;
  const charset = /charset="?([\w-]+)/i.exec(response.headers["content-type"] ?? "")?.[1];
  const content = attempt(() => decode?.(body, { maxOutputLength: bodyLengthMax })) ?? body;
  // Servers also label UTF-8 as Latin-1.
  const isPlain = isUtf8(content) && !/^utf-16/i.test(charset ?? "");
  return (attempt(() => new TextDecoder(isPlain ? undefined : charset)) ?? new TextDecoder()).decode(content);
}

/** Rejects unless grpc.health.v1.Health/Check says SERVING. */
export async function checkGRPCHealth(socket: Duplex, { address, service }: Check<"grpc">): Promise<void> {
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
    const { "content-type": type = "missing" } = metadata;
    if (!type.startsWith("application/grpc")) throw new Error(`the content type is ${type}, not application/grpc`);
    const status = servingStatuses[healthpb.HealthCheckResponse.decode(response.subarray(grpcPrefixBytes)).status];
    if (status !== "SERVING") throw new Error(`the service is ${status}`);
  } finally {
    session.destroy();
  }
}
