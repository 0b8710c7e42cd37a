// OpenAPI documents: one for each group and version in the form of v3, and all in one in that of v2, as JSON or protobuf.
import { decompress } from "#gzip";
import { jsonObject, parseAccept } from "../core/media-type.js";
import type { Exchange } from "./exchange.js";
import { type Answer, acceptsGzip, sendBytes, sendChunks } from "./respond.js";

export type SwaggerEncoding = "json" | "protobuf";

/** Where OpenAPI documents come from; made on demand. */
export interface OpenAPISource {
  index(): Promise<Uint8Array>;
  /** `key`: "api/v1", "apis/apps/v1", "version". */
  document(key: string): Promise<{ bytes: Uint8Array; hash: string } | undefined>;
  /** The v2 document, compressed with gzip; undefined where there is none. */
  swagger(encoding: SwaggerEncoding): Promise<{ gzipped: readonly Uint8Array[]; hash: string } | undefined>;
}

const yearMs = 365 * 24 * 3_600_000;

export async function serveOpenAPI(exchange: Exchange, answer: Answer, openapi: OpenAPISource): Promise<boolean> {
  const { path, query } = exchange;
  if (path === "/openapi/v2" || path === "/openapi/v2/") return serveSwagger(exchange, openapi);
  if (path === "/openapi/v3" || path === "/openapi/v3/") {
    await sendBytes(answer, 200, jsonObject, [await openapi.index()]);
    return true;
  }
  const key = path.slice("/openapi/v3/".length);
  const document = await openapi.document(key);
  if (document === undefined) return false;
  const hash = query.get("hash");
  if (hash !== null && hash !== document.hash) {
    await exchange.send(301, { location: `/openapi/v3/${key}?hash=${document.hash}` }, "");
    return true;
  }
  const etag = `"${document.hash}"`;
  const headers: Record<string, string> = { etag, vary: "Accept" };
  if (hash !== null) {
    headers["cache-control"] = "public, immutable";
    headers["expires"] = new Date(answer.nowMs() + yearMs).toUTCString();
  }
  if (exchange.header("if-none-match") === etag) await exchange.send(304, headers, "");
  else await sendBytes(answer, 200, jsonObject, [document.bytes], headers);
  return true;
}

const protobufType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";
/** By subtype; the one with "@" is what clients send. Source: k8s.io/kube-openapi pkg/handler. */
const swaggerEncodings: Readonly<Record<string, SwaggerEncoding>> = {
  "*": "json",
  json: "json",
  "com.github.proto-openapi.spec.v2@v1.0+protobuf": "protobuf",
  "com.github.proto-openapi.spec.v2.v1.0+protobuf": "protobuf",
};

async function serveSwagger(exchange: Exchange, openapi: OpenAPISource): Promise<boolean> {
  const wanted = parseAccept(exchange.header("accept") || "*/*")
    .filter(({ type }) => type === "application" || type === "*")
    .map(({ subtype }) => swaggerEncodings[subtype]);
  const encoding = wanted.find((candidate) => candidate !== undefined);
  if (encoding === undefined) {
    await exchange.send(406, { vary: "Accept" }, "");
    return true;
  }
  const document = await openapi.swagger(encoding);
  if (document === undefined) return false;
  const etag = `"${document.hash}"`;
  const headers = { "content-type": encoding === "json" ? "application/json" : protobufType, etag, vary: "Accept, Accept-Encoding" };
  if (exchange.header("if-none-match") === etag) await exchange.send(304, headers, "");
  else if (acceptsGzip(exchange)) await sendChunks(exchange, 200, { ...headers, "content-encoding": "gzip" }, document.gzipped);
  else await sendChunks(exchange, 200, headers, await decompress(document.gzipped));
  return true;
}
