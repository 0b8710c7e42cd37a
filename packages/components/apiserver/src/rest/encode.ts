// Objects, lists and watch events as bytes, in the form the client negotiated. JSON of a state is made once and kept with it.
import { formatAPIVersion, type GroupVersionKind, type KubernetesObject, type ResourceDeclaration, withoutKind } from "@lenj/apimachinery";
import { envelopeAround, fieldHead, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { formatYAML } from "@lenj/apimachinery/yaml";
import { attempt, getOrInsert } from "@lenj/base";
import { allocBytes, allocUninitialized, asBytes, type Bytes, concatBytes, encodeUTF8 } from "@lenj/base/bytes";
import type { CachedObject } from "../core/cached-object.js";
import type { ObjectCodec } from "../core/codec.js";
import type { Representation } from "../core/media-type.js";

/** `{"kind":…,"apiVersion":…,` */
function jsonHead(kind: GroupVersionKind): string {
  return `{"kind":${JSON.stringify(kind.kind)},"apiVersion":${JSON.stringify(formatAPIVersion(kind.group, kind.version))}`;
}

const comma = 0x2c;

/** As lists hold it, behind a comma, and made once. Items of built-in kinds go without kind and apiVersion. */
function stateItemJSON(declaration: ResourceDeclaration, state: CachedObject): Uint8Array {
  return state.encoded(formOf("json", declaration), () => `,${stringifyExactJSON(listItemOf(declaration, state.object))}`);
}

export function listItemOf(declaration: ResourceDeclaration, object: KubernetesObject): object {
  return isWhole(declaration) ? withKind(declaration.gvk, object) : withoutKind(object);
}

/** The JSON of a stored state in the declaration's version. */
export function stateJSON(declaration: ResourceDeclaration, state: CachedObject): Bytes {
  const item = stateItemJSON(declaration, state);
  if (isWhole(declaration)) return asBytes(item).subarray(1);
  const head = headOf(declaration);
  const object = allocUninitialized(head.length + item.length - 1);
  object.set(head);
  // In place of the brace that the head has already; an object that has nothing ends at once.
  object[head.length] = comma;
  object.set(item.subarray(2), head.length + 1);
  return item.length > ",{}".length ? object : encodeUTF8(`${jsonHead(declaration.gvk)}}`);
}

const heads = new WeakMap<ResourceDeclaration, Bytes>();

function headOf(declaration: ResourceDeclaration): Bytes {
  return getOrInsert(heads, declaration, () => encodeUTF8(jsonHead(declaration.gvk)));
}

const isWhole = ({ definition }: ResourceDeclaration): boolean => definition !== undefined;

function formOf(encoding: "json" | "protobuf", { gvk: { group, version } }: ResourceDeclaration): string {
  return `${encoding}/${version}/${group}`;
}

export interface ListMeta {
  readonly resourceVersion: string;
  readonly continue?: string | undefined;
  readonly remainingItemCount?: number | undefined;
}

export function listMetaOf(result: { revision: number; continue: string; remainingItemCount: number | undefined }): ListMeta {
  return {
    // Without a revision nothing was read from the store.
    resourceVersion: result.revision === 0 ? "" : String(result.revision),
    ...(result.continue !== "" && { continue: result.continue }),
    ...(result.continue !== "" && result.remainingItemCount !== undefined && { remainingItemCount: result.remainingItemCount }),
  };
}

/** The list in pieces, each made when it is asked for. */
export function* encodeListJSON(declaration: ResourceDeclaration, states: readonly CachedObject[], meta: ListMeta): Generator<Uint8Array> {
  const kind = { ...declaration.gvk, kind: declaration.listKind };
  yield encodeUTF8(`${jsonHead(kind)},"metadata":${JSON.stringify(meta)},"items":[`);
  let isFirst = true;
  for (const state of states) {
    const item = stateItemJSON(declaration, state);
    yield isFirst ? item.subarray(1) : item;
    isFirst = false;
  }
  yield encodeUTF8("]}\n");
}

/** Which object, if any, goes along with a table row. */
export type IncludeObject = "None" | "Metadata" | "Object";

export interface TableOptions {
  readonly apiVersion: string;
  readonly includeObject: IncludeObject;
  readonly nowMs: number;
  /** Only the first table of a watch names its columns. */
  readonly omitColumns?: boolean;
}

export function tableOf(
  declaration: Pick<ResourceDeclaration, "gvk" | "table">,
  objects: readonly KubernetesObject[],
  meta: Partial<ListMeta>,
  options: TableOptions,
): object {
  return {
    kind: "Table",
    apiVersion: options.apiVersion,
    metadata: meta,
    columnDefinitions: options.omitColumns === true ? null : declaration.table.columns,
    rows: objects.map((object) => tableRowOf(declaration, object, options)),
  };
}

type Shown = Pick<ResourceDeclaration, "gvk" | "fieldAnnotations">;

export function tableRowOf(
  declaration: Pick<ResourceDeclaration, "gvk" | "table">,
  object: KubernetesObject,
  options: TableOptions,
): object {
  const conditions = declaration.table.conditions?.(object) ?? [];
  return {
    cells: declaration.table.row(object, options.nowMs),
    ...(conditions.length > 0 && { conditions }),
    object: rowObject(declaration, object, options),
  };
}

function rowObject(declaration: Shown, object: KubernetesObject, options: TableOptions): unknown {
  switch (options.includeObject) {
    case "None":
      return null;
    case "Object":
      return withKind(declaration.gvk, object);
    case "Metadata":
      return partialMetadata(declaration, object, options.apiVersion);
  }
}

export function partialMetadata({ fieldAnnotations }: Shown, { metadata = {} }: KubernetesObject, apiVersion: string): object {
  const partial = { kind: "PartialObjectMetadata", apiVersion, metadata };
  if (fieldAnnotations === undefined) return partial;
  const own = Object.entries(metadata.annotations ?? {}).filter(([name]) => !fieldAnnotations.includes(name));
  return { ...partial, metadata: { ...metadata, annotations: own.length === 0 ? undefined : Object.fromEntries(own) } };
}

export function withKind(kind: GroupVersionKind, object: KubernetesObject): KubernetesObject {
  return { kind: kind.kind, apiVersion: formatAPIVersion(kind.group, kind.version), ...withoutKind(object) };
}

/** A document that is neither a stored state nor a list of them: Status, Scale, reviews, tables. */
export function encodeDocument(document: object, representation: Pick<Representation, "encoding">, isPretty: boolean): Bytes {
  if (representation.encoding === "yaml") return encodeUTF8(formatYAML(document));
  return encodeUTF8(isPretty ? prettyJSON(document) : `${stringifyExactJSON(document)}\n`);
}

/** Numbers that only the exact printer knows are worth more than the indentation. */
export function prettyJSON(document: object): string {
  return attempt(() => JSON.stringify(document, null, 2)) ?? stringifyExactJSON(document);
}

export function contentTypeOf(representation: Representation): string {
  switch (representation.encoding) {
    case "json":
      return "application/json";
    case "yaml":
      return "application/yaml";
    case "protobuf":
      return "application/vnd.kubernetes.protobuf";
  }
}

/** The same in protobuf. The length stands first, so items are encoded before, with an empty piece for each. */
export function encodeListProtobuf(
  codec: ObjectCodec,
  declaration: ResourceDeclaration,
  states: readonly CachedObject[],
  meta: ListMeta,
): Generator<Uint8Array> {
  const kind = { ...declaration.gvk, kind: declaration.listKind };
  return encodeItemsProtobuf(codec, { kind, meta, states }, (state) => stateItem(codec, declaration, state));
}

/** `encodeItem` includes the field's tag and length. */
export function* encodeItemsProtobuf(
  codec: ObjectCodec,
  { kind, meta, states }: { readonly kind: GroupVersionKind; readonly meta: ListMeta; readonly states: readonly CachedObject[] },
  encodeItem: (state: CachedObject) => Uint8Array,
): Generator<Uint8Array> {
  // Metadata is the first field of every list, items the second.
  const chunks: Uint8Array[] = [codec.encodeMessage({ metadata: meta, items: [] } as unknown as KubernetesObject, kind)];
  let sizeBytes = chunks[0]?.length ?? 0;
  for (const state of states) {
    const item = encodeItem(state);
    chunks.push(item);
    sizeBytes += item.length;
    yield nothing;
  }
  const { head, tail } = envelopeAround(kind, sizeBytes);
  yield head;
  yield* chunks;
  yield tail;
}

const nothing = allocBytes(0);

/** As lists hold it, in their second field. Made once for lists, answers and watches. */
function stateItem(codec: ObjectCodec, declaration: ResourceDeclaration, state: CachedObject): Uint8Array {
  return state.encoded(formOf("protobuf", declaration), () => {
    const message = codec.encodeMessage(state.object, declaration.gvk);
    return concatBytes([fieldHead(2, message.length), message]);
  });
}

export function stateMessage(codec: ObjectCodec, declaration: ResourceDeclaration, state: CachedObject): Uint8Array {
  const item = stateItem(codec, declaration, state);
  // Behind the field's number, and a length whose bytes but the last have their highest bit set.
  let start = 1;
  while ((item[start] as number) >= 0x80) start += 1;
  return item.subarray(start + 1);
}

export function stateProtobuf(codec: ObjectCodec, declaration: ResourceDeclaration, state: CachedObject): Uint8Array {
  const message = stateMessage(codec, declaration, state);
  const { head, tail } = envelopeAround(declaration.gvk, message.length);
  return concatBytes([head, message, tail]);
}
