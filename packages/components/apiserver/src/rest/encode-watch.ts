// Watch events as bytes. The frame of a live event is made once, however many watchers get it.

import type { KubernetesObject, ResourceDeclaration, Status } from "@lenj/apimachinery";
import { stringifyExactJSON } from "@lenj/apimachinery/schema";
import { allocBytes, allocUninitialized, type Bytes, concatBytes, encodeUTF8, writeUint32 } from "@lenj/base/bytes";
import { sizeOfField, writeField } from "@lenj/base/wire";
import type { CachedObject } from "../core/cached-object.js";
import type { ObjectCodec } from "../core/codec.js";
import type { Representation } from "../core/media-type.js";
import type { WatchItem } from "../core/watch-cache.js";
import { type IncludeObject, partialMetadata, stateJSON, stateProtobuf, tableOf, withKind } from "./encode.js";

export interface WatchEncoder {
  readonly contentType: string;
  /** Bytes at the head of each event that tell its length, where the stream needs them. */
  readonly lengthBytes: number;
  event(item: WatchItem): Uint8Array;
  error(status: Status): Uint8Array;
}

export interface WatchEncoding {
  readonly declaration: ResourceDeclaration;
  readonly representation: Representation;
  readonly includeObject: IncludeObject;
  readonly codec: ObjectCodec;
  readonly nowMs: () => number;
}

export function createWatchEncoder(encoding: WatchEncoding): WatchEncoder {
  if (encoding.representation.encoding === "protobuf") return protobufEncoder(encoding);
  const toDocument = documentMaker(encoding);
  return {
    contentType: "application/json",
    lengthBytes: 0,
    event: (item) => {
      if (encoding.representation.transform.as === "object" && item.type !== "BOOKMARK") return jsonEvent(encoding, item);
      return frameOf(item.type, stringifyExactJSON(toDocument(item)));
    },
    error: (status) => frameOf("ERROR", JSON.stringify(status)),
  };
}

function frameOf(type: string, object: string): Bytes {
  return encodeUTF8(`{"type":"${type}","object":${object}}\n`);
}

const frameTail = encodeUTF8("}\n");

type ObjectEvent = Exclude<WatchItem, { type: "BOOKMARK" }>;

/** Remembers the last frame: a change goes to all of its watchers one after the other. */
function sharingLast(make: (encoding: WatchEncoding, item: ObjectEvent) => Uint8Array): typeof make {
  let last:
    | { readonly state: CachedObject; readonly type: string; readonly of: ResourceDeclaration; readonly frame: Uint8Array }
    | undefined;
  return (encoding, item) => {
    const { state, type } = item;
    if (last?.state !== state || last.type !== type || last.of !== encoding.declaration)
      last = { state, type, of: encoding.declaration, frame: make(encoding, item) };
    return last.frame;
  };
}

const jsonEvent = sharingLast(({ declaration }, { state, type, event }) => {
  const make = (): Bytes => concatBytes([encodeUTF8(`{"type":"${type}","object":`), stateJSON(declaration, state), frameTail]);
  // Initial events are of one watcher only: keeping their frames would double the cache.
  return event === undefined ? make() : state.encoded(`frame/${type}/${declaration.gvk.version}/${declaration.gvk.group}`, make);
});

const protobufEvent = sharingLast(({ codec, declaration }, { state, type }) =>
  protobufFrame(type, stateProtobuf(codec, declaration, state)),
);

/** An empty object of the kind, with the fields that are always shown. */
export function blankObject(
  codec: ObjectCodec,
  { gvk, definition, blank }: ResourceDeclaration,
  metadata?: KubernetesObject["metadata"],
): KubernetesObject {
  if (definition !== undefined) return withKind(gvk, metadata ? { metadata } : {});
  const annotations = { ...blank?.metadata?.annotations, ...metadata?.annotations };
  return withKind(gvk, codec.settle({ ...blank, metadata: { ...metadata, annotations } }, gvk));
}

export function bookmarkObject(
  codec: ObjectCodec,
  declaration: ResourceDeclaration,
  { revision, endsInitialEvents }: Extract<WatchItem, { type: "BOOKMARK" }>,
): KubernetesObject {
  const mark = endsInitialEvents && { annotations: { "k8s.io/initial-events-end": "true" } };
  return blankObject(codec, declaration, { resourceVersion: String(revision), ...mark });
}

/** Turns an item into the Table or metadata-only document the client asked for. */
function documentMaker({ declaration, codec, representation, includeObject, nowMs }: WatchEncoding): (item: WatchItem) => object {
  const { transform } = representation;
  let isFirst = true;
  return (item) => {
    const object = item.type === "BOOKMARK" ? bookmarkObject(codec, declaration, item) : item.state.object;
    switch (transform.as) {
      case "Table": {
        const omitColumns = !isFirst;
        isFirst = false;
        // The end of the initial events is told by an annotation, which a Table can carry only on a row's object.
        const included = includeObject === "None" && item.type === "BOOKMARK" && item.endsInitialEvents ? "Metadata" : includeObject;
        const options = { apiVersion: transform.apiVersion, includeObject: included, nowMs: nowMs(), omitColumns };
        return tableOf(declaration, [object], { resourceVersion: object.metadata?.resourceVersion ?? "" }, options);
      }
      case "object":
        return object;
      default:
        return partialMetadata(declaration, object, transform.apiVersion);
    }
  };
}

/** Frames of a four byte length each, holding a metav1.WatchEvent. Source: serializer/protobuf, framer.NewLengthDelimitedFrameWriter. */
function protobufEncoder(encoding: WatchEncoding): WatchEncoder {
  const { declaration, codec, representation } = encoding;
  const { transform } = representation;
  const encodeItem = (item: WatchItem): Uint8Array => {
    const object = item.type === "BOOKMARK" ? bookmarkObject(codec, declaration, item) : item.state.object;
    if (transform.as !== "object")
      return codec.encodeProtobuf(partialMetadata(declaration, object, transform.apiVersion) as KubernetesObject, {
        group: "meta.k8s.io",
        version: transform.apiVersion.slice("meta.k8s.io/".length),
        kind: "PartialObjectMetadata",
      });
    return codec.encodeProtobuf(object, declaration.gvk);
  };
  return {
    contentType: "application/vnd.kubernetes.protobuf;stream=watch",
    lengthBytes: 4,
    event: (item) =>
      transform.as === "object" && item.type !== "BOOKMARK" ? protobufEvent(encoding, item) : protobufFrame(item.type, encodeItem(item)),
    error: (status) =>
      protobufFrame("ERROR", codec.encodeProtobuf(status as unknown as KubernetesObject, { group: "", version: "v1", kind: "Status" })),
  };
}

function protobufFrame(type: string, object: Uint8Array): Bytes {
  const raw = lengthDelimited(1, object);
  const event = concatBytes([lengthDelimited(1, encodeUTF8(type)), lengthDelimited(2, raw)]);
  const length = allocBytes(4);
  writeUint32(length, event.length);
  return concatBytes([length, event]);
}

function lengthDelimited(fieldNumber: number, bytes: Uint8Array): Bytes {
  const field = allocUninitialized(sizeOfField(bytes.length));
  field.set(bytes, writeField(field, 0, (fieldNumber << 3) | 2, bytes.length));
  return field;
}
