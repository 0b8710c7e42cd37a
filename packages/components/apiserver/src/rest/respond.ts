// Answers of the REST front: content negotiation done, headers that every answer carries, compression, Status errors.

import {
  type GroupVersionKind,
  isStatusError,
  type KubernetesObject,
  newBadRequest,
  newInternalError,
  newNotAcceptable,
  newPlainError,
  newServiceUnavailable,
  newTimeout,
  parseAPIVersion,
  type ResourceDeclaration,
  type Status,
  StatusError,
} from "@lenj/apimachinery";
import { compress } from "#gzip";
import type { AuditNotes } from "../audit/notes.js";
import type { CachedObject } from "../core/cached-object.js";
import type { ObjectCodec } from "../core/codec.js";
import { acceptedMediaTypes, jsonObject, negotiate, type Representation } from "../core/media-type.js";
import { isStorageError } from "../core/storage.js";
import {
  contentTypeOf,
  encodeDocument,
  type IncludeObject,
  partialMetadata,
  stateJSON,
  stateProtobuf,
  tableOf,
  withKind,
} from "./encode.js";
import type { Exchange } from "./exchange.js";

/** Smaller answers are not worth the work. Source: responsewriters defaultGzipThresholdBytes. */
const gzipThresholdBytes = 128 * 1024;

export interface Answer {
  readonly exchange: Exchange;
  readonly codec: ObjectCodec;
  readonly nowMs: () => number;
  readonly audit: AuditNotes;
  readonly responseCompression?: boolean | undefined;
}

/** What the client accepts of what the kind has. Throws StatusError NotAcceptable. */
export function representationFor(answer: Answer, kind: GroupVersionKind, hasTransforms: boolean): Representation {
  const offer = { protobuf: answer.codec.hasProtobuf(kind), transforms: hasTransforms };
  const representation = negotiate(answer.exchange.header("accept"), offer);
  if (representation === undefined) throw newNotAcceptable(acceptedMediaTypes(offer));
  return representation;
}

/** Answers with a stored object. */
export async function sendState(
  answer: Answer,
  code: number,
  declaration: ResourceDeclaration,
  state: CachedObject,
  representation: Representation,
): Promise<void> {
  const { encoding, transform } = representation;
  if (transform.as === "object") {
    answer.audit.responseObject(() => withKind(declaration.gvk, state.object));
    // The bytes lie with the state, made once.
    if (encoding === "json" && !isPretty(answer.exchange)) return sendBytes(answer, code, representation, [stateJSON(declaration, state)]);
    if (encoding === "protobuf") return sendBytes(answer, code, representation, [stateProtobuf(answer.codec, declaration, state)]);
  }
  return sendObject(answer, code, declaration, state.object, representation);
}

/** Answers with any object, or with a Table or the metadata of it. */
export async function sendObject(
  answer: Answer,
  code: number,
  shape: Pick<ResourceDeclaration, "gvk" | "table" | "definition">,
  object: KubernetesObject,
  representation: Representation,
): Promise<void> {
  const { transform } = representation;
  switch (transform.as) {
    case "object":
      return sendDocument(answer, code, withKind(shape.gvk, object), representation);
    case "Table": {
      const options = { apiVersion: transform.apiVersion, includeObject: includeObjectOf(answer.exchange), nowMs: answer.nowMs() };
      const meta = { resourceVersion: object.metadata?.resourceVersion ?? "" };
      return sendDocument(answer, code, tableOf(shape, [object], meta, options), representation);
    }
    case "PartialObjectMetadataList":
      throw newWrongForm(transform.as, shape);
    default:
      return sendDocument(answer, code, partialMetadata(shape, object, transform.apiVersion), representation);
  }
}

/** For the metadata of a list where the response is one object, or the reverse. A write has happened by then. */
export function newWrongForm(form: string, { gvk, definition }: Pick<ResourceDeclaration, "gvk" | "definition">): StatusError {
  const isList = form === "PartialObjectMetadata";
  if (definition && !isList) return newPlainError("content is not a list");
  const type = definition ? "unstructured.Unstructured" : `${gvk.group.replace(/\..*/, "").replace(/^(events)?$/, "core")}.${gvk.kind}`;
  const message = `you requested ${form}, but the requested object is ${isList ? `a list (*${type}List)` : `not a list (*${type})`}`;
  return new StatusError({ ...newNotAcceptable([]).status, message });
}

/** Answers with a document that names its kind. Kinds without a protobuf form (tables) come as JSON. */
export async function sendDocument(
  answer: Answer,
  code: number,
  document: object,
  representation: Representation = jsonObject,
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  const object = document as KubernetesObject;
  answer.audit.responseObject(() => document);
  if (object.kind === "Status" && object.apiVersion === "v1") answer.audit.responseStatus(document as Status);
  if (representation.encoding === "protobuf") {
    const gvk = { ...parseAPIVersion(object.apiVersion ?? ""), kind: object.kind ?? "" };
    if (answer.codec.hasProtobuf(gvk)) return sendBytes(answer, code, representation, [answer.codec.encodeProtobuf(object, gvk)], headers);
  }
  const encoding = representation.encoding === "protobuf" ? "json" : representation.encoding;
  const body = await encodeDocument(document, { encoding }, isPretty(answer.exchange));
  await sendBytes(answer, code, { ...representation, encoding }, [body], headers);
}

export async function sendBytes(
  answer: Answer,
  code: number,
  representation: Representation,
  chunks: readonly Uint8Array[],
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { exchange } = answer;
  const all = { "content-type": contentTypeOf(representation), ...headers };
  if (sizeOf(chunks) > gzipThresholdBytes && shouldCompress(answer)) {
    const compressed = await compress(chunks, { level: 1 });
    return exchange.send(code, { ...all, "content-encoding": "gzip", vary: "Accept-Encoding" }, compressed);
  }
  return sendChunks(exchange, code, all, chunks);
}

/** A longer body is not copied into one buffer. */
const joinedBytesMax = 4 * 1024 * 1024;

const sizeOf = (chunks: readonly Uint8Array[]): number => chunks.reduce((sum, chunk) => sum + chunk.length, 0);

export function sendChunks(
  exchange: Exchange,
  code: number,
  headers: Readonly<Record<string, string>>,
  chunks: readonly Uint8Array[],
): Promise<void> {
  const sizeBytes = sizeOf(chunks);
  if (sizeBytes <= joinedBytesMax || exchange.sendPieces === undefined) return exchange.send(code, headers, chunks);
  return exchange.sendPieces(code, { ...headers, "content-length": String(sizeBytes) }, chunks, false);
}

export async function sendText(
  exchange: Exchange,
  code: number,
  text: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<void> {
  await exchange.send(code, { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff", ...headers }, text);
}

export async function sendStatus(answer: Answer, status: Status): Promise<void> {
  const { exchange } = answer;
  const retryAfter = status.details?.retryAfterSeconds;
  const headers = retryAfter === undefined ? {} : { "retry-after": String(retryAfter) };
  const offered = negotiate(exchange.header("accept"), { protobuf: true, transforms: false });
  // For a client that accepts no form of a Status, upstream writes JSON past the audit log.
  if (offered === undefined) {
    answer.audit.responseStatus({ code: status.code } as Status);
    return sendBytes(answer, status.code, jsonObject, [encodeDocument(status, jsonObject, false)], headers);
  }
  await sendDocument(answer, status.code, status, offered, headers);
}

/** The Status for anything thrown. Only our own errors speak to the client; all others say nothing of their cause. */
export function statusOf(error: unknown): Status {
  if (isStatusError(error)) return error.status;
  if (isStorageError(error)) {
    if (error.code === "UNAVAILABLE")
      return newServiceUnavailable("the server is currently unable to handle the request: the store did not respond").status;
    if (error.code === "TIMEOUT") return newTimeout("the store did not confirm the write, which may still take effect", 0).status;
    // Upstream passes etcd's words on, without a reason.
    if (error.code === "NO_SPACE" || error.code === "TOO_LARGE" || error.code === "REJECTED")
      return { kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message: error.message, code: 500 };
    return newInternalError(error).status;
  }
  if (error instanceof DOMException && error.name === "TimeoutError")
    return newTimeout("request did not complete within the allotted timeout", 0).status;
  return newInternalError(new Error("the request could not be processed")).status;
}

export function isExpected(error: unknown): boolean {
  return error instanceof StatusError || isStorageError(error) || error instanceof DOMException;
}

export function includeObjectOf(exchange: Exchange): IncludeObject {
  const wanted = exchange.query.get("includeObject");
  if (wanted === "None" || wanted === "Object" || wanted === "Metadata") return wanted;
  if (!wanted) return "Metadata";
  const why = `includeObject: Invalid value: ${JSON.stringify(wanted)}: must be 'Metadata', 'Object', 'None', or empty`;
  throw newBadRequest(`Unable to convert to Table as requested: ${why}`);
}

export function isPretty(exchange: Exchange): boolean {
  // Go's strconv.ParseBool, unlike other switches of a query. Source: handlers/negotiation isPrettyPrint.
  const wanted = exchange.query.get("pretty");
  if (wanted) return /^(1|t|T|true|TRUE|True)$/.test(wanted);
  return /^(curl|Wget|Mozilla\/5\.0)/.test(exchange.header("user-agent") ?? "");
}

/** Over loopback, gzip only costs both sides time. */
export const shouldCompress = ({ exchange, responseCompression }: Answer): boolean =>
  (responseCompression ?? !/^(::1$|(::ffff:)?127\.)/.test(exchange.remoteAddress)) && acceptsGzip(exchange);

export function acceptsGzip(exchange: Exchange): boolean {
  return (exchange.header("accept-encoding") ?? "")
    .split(",")
    .some((coding) => /^\s*gzip\s*(;|$)/i.test(coding) && !/;\s*q=0(\.0*)?\s*$/.test(coding));
}
