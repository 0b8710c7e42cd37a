// Objects in messages: JSON, the Kubernetes envelope, or the kind's message alone.
import { type GroupVersionKind, type KubernetesObject, newBadRequest, newRequestEntityTooLarge } from "@lenj/apimachinery";
import { envelopeAround, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { asBytes, type Bytes, concatBytes, encodeUTF8 } from "@lenj/base/bytes";
import { ContentType, type Object as WireObject } from "@lenj/proto/lenj";
import type { CachedObject } from "../core/cached-object.js";
import type { WatchItem } from "../core/watch-cache.js";
import { decodeBody } from "../handlers/body.js";
import type { Call, WriteOptions } from "../handlers/call.js";
import type { HandlerContext } from "../handlers/handler-context.js";
import { stateJSON, stateMessage, stateProtobuf } from "../rest/encode.js";
import { bookmarkObject } from "../rest/encode-watch.js";
import { bodyLimitBytes } from "../rest/request-body.js";

/** What a call answers with: a stored state in a served form, or a document made for it. */
export type Outcome = { readonly state: CachedObject } | { readonly document: object; readonly kind: GroupVersionKind };

/** Kinds without a protobuf form come as JSON whatever was asked for; the answer says which. */
export function contentTypeFor(context: HandlerContext, kind: GroupVersionKind, accept: ContentType): ContentType {
  const isBinary = accept === ContentType.CONTENT_TYPE_PROTOBUF || accept === ContentType.CONTENT_TYPE_MESSAGE;
  return isBinary && context.codec.hasProtobuf(kind) ? accept : ContentType.CONTENT_TYPE_JSON;
}

export function encodeState(context: HandlerContext, call: Call, state: CachedObject, contentType: ContentType): Bytes {
  const { declaration } = call.endpoint;
  if (contentType === ContentType.CONTENT_TYPE_PROTOBUF) return asBytes(stateProtobuf(context.codec, declaration, state));
  if (contentType === ContentType.CONTENT_TYPE_MESSAGE) return asBytes(stateMessage(context.codec, declaration, state));
  return stateJSON(declaration, state);
}

export function encodeItem(context: HandlerContext, call: Call, item: WatchItem, contentType: ContentType): Bytes {
  if (item.type !== "BOOKMARK") return encodeState(context, call, item.state, contentType);
  const { declaration } = call.endpoint;
  return encodeDocument(context, bookmarkObject(context.codec, declaration, item), declaration.gvk, contentType);
}

export function encodeOutcome(context: HandlerContext, call: Call, outcome: Outcome, accept: ContentType): WireObject {
  const warnings = [...call.warnings.texts];
  call.audit.responseObject(() => ("state" in outcome ? outcome.state.object : outcome.document));
  if ("state" in outcome) {
    const contentType = contentTypeFor(context, call.endpoint.declaration.gvk, accept);
    return { contentType, data: encodeState(context, call, outcome.state, contentType), warnings };
  }
  const contentType = contentTypeFor(context, outcome.kind, accept);
  return { contentType, data: encodeDocument(context, outcome.document, outcome.kind, contentType), warnings };
}

function encodeDocument(context: HandlerContext, document: object, kind: GroupVersionKind, contentType: ContentType): Bytes {
  const object = document as KubernetesObject;
  if (contentType === ContentType.CONTENT_TYPE_PROTOBUF) return asBytes(context.codec.encodeProtobuf(object, kind));
  if (contentType === ContentType.CONTENT_TYPE_MESSAGE) return asBytes(context.codec.encodeMessage(object, kind));
  return encodeUTF8(stringifyExactJSON(document));
}

/** Throws StatusError. */
export function decodeObject(
  call: Call,
  body: WireObject | undefined,
  about: { kind: GroupVersionKind; options: WriteOptions },
): KubernetesObject {
  if (body === undefined) throw newBadRequest("object must be given");
  if (body.data.length > bodyLimitBytes) throw tooLarge();
  const encoding = body.contentType === ContentType.CONTENT_TYPE_JSON ? "json" : "protobuf";
  const bytes = body.contentType === ContentType.CONTENT_TYPE_MESSAGE ? inEnvelope(body.data, about.kind) : body.data;
  return decodeBody(call, { bytes, encoding }, about.kind, about.options);
}

function inEnvelope(message: Bytes, kind: GroupVersionKind): Bytes {
  const { head, tail } = envelopeAround(kind, message.length);
  return concatBytes([head, message, tail]);
}

export function tooLarge(): Error {
  return newRequestEntityTooLarge(`limit is ${bodyLimitBytes}`);
}
