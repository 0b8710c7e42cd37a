// List responses. Every representation is encoded item by item, so that a long list does not block other requests.
import { defaultTable, type KubernetesObject, parseAPIVersion } from "@lenj/apimachinery";
import { fieldHead, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { formatYAML } from "@lenj/apimachinery/yaml";
import type { Steps } from "@lenj/base";
import { concatBytes, encodeUTF8 } from "@lenj/base/bytes";
import type { CachedObject } from "../core/cached-object.js";
import type { ListResult } from "../core/list-options.js";
import type { Representation } from "../core/media-type.js";
import { apiVersionOf } from "../handlers/body.js";
import type { ResourceRequest } from "../handlers/handler-context.js";
import {
  contentTypeOf,
  encodeDocument,
  encodeItemsProtobuf,
  encodeListJSON,
  encodeListProtobuf,
  listItemOf,
  listMetaOf,
  partialMetadata,
  prettyJSON,
  tableOf,
  tableRowOf,
} from "./encode.js";
import { includeObjectOf, isPretty, newWrongForm, sendBytes, shouldCompress } from "./respond.js";

/** Shorter lists are encoded before the response begins, so that it has a Content-Length. */
const longListItems = 512;

type ListRequest = Pick<ResourceRequest, "context" | "call" | "answer">;

export async function sendList(request: ListRequest, result: ListResult, wanted: Representation): Promise<void> {
  const { context, call, answer } = request;
  const { exchange } = answer;
  const { gvk } = call.endpoint.declaration;
  if (wanted.transform.as === "PartialObjectMetadata") throw newWrongForm(wanted.transform.as, call.endpoint.declaration);
  answer.audit.responseObject(() => ({
    kind: `${gvk.kind}List`,
    apiVersion: apiVersionOf(gvk),
    metadata: listMetaOf(result),
    items: result.states.map(({ object }) => object),
  }));
  const { encoding, pieces } = encodeList(request, result, wanted);
  const representation = { ...wanted, encoding };
  if (result.states.length < longListItems || exchange.sendPieces === undefined)
    return sendBytes(answer, 200, representation, await context.slicer.run(result.states, collect(pieces), call.signal));
  const isCompressed = shouldCompress(answer);
  const headers = {
    "content-type": contentTypeOf(representation),
    ...(isCompressed && { "content-encoding": "gzip", vary: "Accept-Encoding" }),
  };
  try {
    await exchange.sendPieces(200, headers, pieces, isCompressed);
  } catch (error) {
    // It is too late for a Status.
    exchange.abort?.();
    throw error;
  }
}

function* collect(pieces: Iterable<Uint8Array>): Steps<Uint8Array[]> {
  const all: Uint8Array[] = [];
  for (const piece of pieces) {
    all.push(piece);
    yield;
  }
  return all;
}

interface EncodedList {
  readonly encoding: Representation["encoding"];
  readonly pieces: Iterable<Uint8Array>;
}

function encodeList({ call, answer }: ListRequest, result: ListResult, { encoding, transform }: Representation): EncodedList {
  const { declaration } = call.endpoint;
  const { codec, exchange } = answer;
  const { states } = result;
  // An unstructured list keeps its empty token.
  const isUnstructured = declaration.definition !== undefined && transform.as === "object";
  const metadata = { ...(isUnstructured && { continue: "" }), ...listMetaOf(result) };
  const style = encoding === "yaml" ? "yaml" : isPretty(exchange) ? "indented" : "json";
  // Kinds without a protobuf form come as JSON.
  const asText = (empty: object, itemOf: ItemOf): EncodedList => ({
    encoding: style === "yaml" ? "yaml" : "json",
    pieces: encodeItemsText(style, empty, states, itemOf),
  });
  if (transform.as === "object") {
    if (encoding === "protobuf") return { encoding, pieces: encodeListProtobuf(codec, declaration, states, metadata) };
    if (style === "json") return { encoding, pieces: encodeListJSON(declaration, states, metadata) };
    const empty = { kind: declaration.listKind, apiVersion: apiVersionOf(declaration.gvk), metadata, items: [] };
    return asText(empty, (object) => listItemOf(declaration, object));
  }
  const { apiVersion } = transform;
  if (transform.as === "Table") {
    const options = { apiVersion, includeObject: includeObjectOf(exchange), nowMs: answer.nowMs() };
    const rows = states.length === 0 && declaration.table.columns === defaultTable.columns ? null : [];
    return asText({ ...tableOf(declaration, [], metadata, options), rows }, (object) => tableRowOf(declaration, object, options));
  }
  const kind = { ...parseAPIVersion(apiVersion), kind: "PartialObjectMetadataList" };
  if (encoding !== "protobuf" || !codec.hasProtobuf(kind))
    return asText({ kind: kind.kind, apiVersion, metadata, items: states.length === 0 ? null : [] }, (object) =>
      partialMetadata(declaration, object, apiVersion),
    );
  const itemKind = { ...kind, kind: "PartialObjectMetadata" };
  const encodeItem = ({ object }: CachedObject): Uint8Array => {
    const message = codec.encodeMessage(partialMetadata(declaration, object, apiVersion), itemKind);
    return concatBytes([fieldHead(2, message.length), message]);
  };
  return { encoding, pieces: encodeItemsProtobuf(codec, { kind, meta: metadata, states }, encodeItem) };
}

type ItemOf = (object: KubernetesObject) => object;

/** How each style writes the array that ends a document. `empty` is the end of the document if the array has no items. */
const styles = {
  json: { empty: "[]}\n", open: "[", separator: ",", close: "]}\n", format: stringifyExactJSON },
  indented: {
    empty: "[]\n}",
    open: "[",
    separator: ",",
    close: "\n  ]\n}",
    format: (item: object): string => `\n${prettyJSON(item)}`.replaceAll("\n", "\n    "),
  },
  yaml: { empty: " []\n", open: "\n", separator: "", close: "", format: (item: object): string => formatYAML([item]) },
} as const;

/** The last member of `document` is an empty array, which takes the items. */
function* encodeItemsText(
  style: keyof typeof styles,
  document: object,
  states: readonly CachedObject[],
  itemOf: ItemOf,
): Generator<Uint8Array> {
  const { empty, open, separator, close, format } = styles[style];
  const frame = encodeDocument(document, { encoding: style === "yaml" ? "yaml" : "json" }, style === "indented");
  if (states.length === 0) return yield frame;
  yield frame.subarray(0, -empty.length);
  for (const [i, { object }] of states.entries()) yield encodeUTF8((i === 0 ? open : separator) + format(itemOf(object)));
  yield encodeUTF8(close);
}
