// Converts the bodies of the Kubernetes REST API to those of lenj.api.v1. It needs no schema, so it keeps every field. Pure.
import { parseAPIVersion, type Status } from "@lenj/apimachinery";
import { envelopeAround, isEnvelope, parseExactJSON, readEnvelope, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { type Bytes, concatBytes, decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { Reader, tag, wireType } from "@lenj/base/wire";
import { ContentType, type ListChunk, type WatchEvent, WatchEvent_Type, type Object as WireObject } from "@lenj/proto/lenj";

export const protobufType = "application/vnd.kubernetes.protobuf";
const { CONTENT_TYPE_JSON: json, CONTENT_TYPE_MESSAGE: message } = ContentType;
const noBytes = encodeUTF8("");

/** A custom resource has no protobuf form, and comes as JSON. */
export const acceptHeaderOf = (accept: ContentType): string => (accept === json ? "application/json" : `${protobufType},application/json`);

function inEnvelope(raw: Bytes, apiVersion: string, kind: string): Bytes {
  const { head, tail } = envelopeAround({ ...parseAPIVersion(apiVersion), kind }, raw.length);
  return concatBytes([head, raw, tail]);
}

/** The server takes a missing kind from the path. */
export const encodeBody = ({ contentType, data }: WireObject): { type: string; data: Bytes } =>
  contentType === json
    ? { type: "application/json", data }
    : { type: protobufType, data: contentType === message ? inEnvelope(data, "", "") : data };

export function decodeBody(data: Bytes, accept: ContentType): Pick<WireObject, "contentType" | "data"> {
  if (!isEnvelope(data)) return { contentType: json, data };
  return { contentType: accept, data: accept === message ? readEnvelope(data).raw : data };
}

function fieldsOf(bytes: Bytes, field: number): (Bytes | number)[] {
  const values: (Bytes | number)[] = [];
  const reader = Reader.create(bytes);
  while (reader.pos < reader.len) {
    const key = reader.uint32();
    if (key === tag(field, wireType.bytes)) values.push(reader.bytes() as Bytes);
    else if (key === tag(field, wireType.varint)) values.push(reader.int32());
    else reader.skipType(key & 7);
  }
  return values;
}

const valuesOf = (bytes: Bytes, field: number): Bytes[] => fieldsOf(bytes, field).filter((value) => typeof value !== "number");
const firstOf = (bytes: Bytes, field: number): Bytes => valuesOf(bytes, field)[0] ?? noBytes;
const textOf = (bytes: Bytes, field: number): string => decodeUTF8(firstOf(bytes, field));

interface JSONList {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items: readonly object[] | null;
}

/** The items of a REST list have no kind of their own. */
export function decodeList(data: Bytes, accept: ContentType): Omit<ListChunk, "last"> {
  const itemKindOf = (kind: string): string => kind.replace(/List$/, "");
  if (!isEnvelope(data)) {
    const { apiVersion, kind, metadata, items } = parseExactJSON(decodeUTF8(data)) as JSONList;
    const encoded = (items ?? []).map((item) => encodeUTF8(stringifyExactJSON({ apiVersion, kind: itemKindOf(kind), ...item })));
    return { items: encoded, contentType: json, resourceVersion: metadata.resourceVersion ?? "", continue: metadata.continue ?? "" };
  }
  const { apiVersion, kind, raw } = readEnvelope(data);
  const metadata = firstOf(raw, 1);
  return {
    items: valuesOf(raw, 2).map((item) => (accept === message ? item : inEnvelope(item, apiVersion, itemKindOf(kind)))),
    contentType: accept,
    resourceVersion: textOf(metadata, 2),
    continue: textOf(metadata, 3),
  };
}

const eventTypeOf = (name: string): WatchEvent_Type => WatchEvent_Type[name as keyof typeof WatchEvent_Type];

export function decodeJSONEvent(line: string): WatchEvent {
  const { type, object } = parseExactJSON(line) as { type: string; object: object };
  return { type: eventTypeOf(type), contentType: json, data: encodeUTF8(stringifyExactJSON(object)) };
}

/** `frame` is a meta.v1.WatchEvent. The Status of an error is always JSON. */
export function decodeProtobufEvent(frame: Bytes, accept: ContentType): WatchEvent {
  const [type, object] = [eventTypeOf(textOf(frame, 1)), firstOf(firstOf(frame, 2), 1)];
  if (type !== WatchEvent_Type.ERROR) return { type, ...decodeBody(object, accept) };
  return { type, contentType: json, data: encodeUTF8(JSON.stringify(decodeStatus(object))) };
}

/** Throws Error if `data` is neither JSON nor protobuf. */
export function decodeStatus(data: Bytes): Status {
  if (!isEnvelope(data)) return JSON.parse(decodeUTF8(data)) as Status;
  const { raw } = readEnvelope(data);
  const texts = (bytes: Bytes, fields: Readonly<Record<string, number>>): Record<string, string> =>
    Object.fromEntries(Object.entries(fields).flatMap(([name, field]) => (textOf(bytes, field) ? [[name, textOf(bytes, field)]] : [])));
  const [details] = valuesOf(raw, 5).map((bytes) => ({
    ...texts(bytes, { name: 1, group: 2, kind: 3, uid: 6 }),
    causes: valuesOf(bytes, 4).map((cause) => texts(cause, { reason: 1, message: 2, field: 3 })),
  }));
  const code = fieldsOf(raw, 6).find((value) => typeof value === "number");
  return { kind: "Status", apiVersion: "v1", metadata: {}, ...texts(raw, { status: 2, message: 3, reason: 4 }), details, code } as Status;
}
