// lenj.api.v1.ResourceService on the handlers that REST uses too: the same identity, rights, admission and rules.
import { type DeleteOptions, isJSONObject, newBadRequest, newDeleteSuccess, type Verb } from "@lenj/apimachinery";
import type { Steps } from "@lenj/base";
import { type Bytes, decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import type { ServerStreamHandler, UnaryHandler } from "@lenj/grpc";
import {
  ContentType,
  type CreateRequest,
  type DeleteCollectionRequest,
  type DeleteRequest,
  type GetRequest,
  type ListChunk,
  type ListRequest,
  type PatchRequest,
  PatchRequest_Type,
  type UpdateRequest,
  type WatchEvent,
  WatchEvent_Type,
  type WatchRequest,
  type Object as WireObject,
  type WriteOptions as WireWriteOptions,
} from "@lenj/proto/lenj";
import type { CachedObject } from "../core/cached-object.js";
import { emptyListOptions, type ListOptions } from "../core/list-options.js";
import type { WatchItem } from "../core/watch-cache.js";
import { actOn } from "../handlers/act.js";
import { type Call, groupResourceOf, type PatchType, type WriteOptions } from "../handlers/call.js";
import { createObject } from "../handlers/create.js";
import { deleteCollection, deleteObject } from "../handlers/delete.js";
import { getObject } from "../handlers/get.js";
import type { HandlerContext } from "../handlers/handler-context.js";
import { listObjects } from "../handlers/list.js";
import { parsePatch, patchObject } from "../handlers/patch.js";
import { getScale, patchScale, updateScale } from "../handlers/scale.js";
import { replaceObject } from "../handlers/update.js";
import { watchObjects } from "../handlers/watch.js";
import { checkWriteOptions } from "../handlers/write-options.js";
import type { Pipeline } from "../request/pipeline.js";
import { listMetaOf } from "../rest/encode.js";
import { bodyLimitBytes } from "../rest/request-body.js";
import { isExpected, statusOf } from "../rest/respond.js";
import { parseConfiguration } from "../rest/serve-patch.js";
import { contentTypeFor, decodeObject, encodeItem, encodeOutcome, encodeState, type Outcome, tooLarge } from "./bodies.js";
import { type Addressing, CallServer } from "./calls.js";

/** A message of a list stays below this, so that no client needs a large message limit. */
const chunkBytes = 1024 * 1024;

/** lenj.api.v1.ResourceService. */
export interface ResourceHandlers {
  readonly get: UnaryHandler<GetRequest, WireObject>;
  readonly list: ServerStreamHandler<ListRequest, ListChunk>;
  readonly watch: ServerStreamHandler<WatchRequest, WatchEvent>;
  readonly create: UnaryHandler<CreateRequest, WireObject>;
  readonly update: UnaryHandler<UpdateRequest, WireObject>;
  readonly patch: UnaryHandler<PatchRequest, WireObject>;
  readonly delete: UnaryHandler<DeleteRequest, WireObject>;
  readonly deleteCollection: UnaryHandler<DeleteCollectionRequest, WireObject>;
}

export function createResourceService(context: HandlerContext, pipeline: Pipeline): ResourceHandlers {
  const server = new CallServer(context, pipeline);
  const unary = <Req extends Addressing>(
    verb: Verb,
    run: (call: Call, request: Req) => Promise<Outcome>,
    accept: (request: Req) => ContentType,
  ): UnaryHandler<Req, WireObject> =>
    server.unary<Req, WireObject>(verb, async (call, request) => encodeOutcome(context, call, await run(call, request), accept(request)));
  const json = (): ContentType => ContentType.CONTENT_TYPE_JSON;
  const asSent = ({ object, accept }: CreateRequest | UpdateRequest): ContentType =>
    accept ?? object?.contentType ?? ContentType.CONTENT_TYPE_JSON;
  return {
    get: unary(
      "get",
      (call, request) => get(context, call, request.resourceVersion),
      ({ accept }) => accept,
    ),
    list: server.streaming("list", (call, request) =>
      list(
        context,
        call,
        {
          ...selectionOf(request),
          resourceVersion: request.resourceVersion,
          resourceVersionMatch: request.resourceVersionMatch,
          limit: request.limit,
          continue: request.continue,
        },
        request.accept,
      ),
    ),
    // As in REST, bad options fail the call. What goes wrong later is an ERROR event.
    watch: server.streaming("watch", (call, request) =>
      encodeEvents(
        context,
        call,
        watchObjects(context, call, {
          ...selectionOf(request),
          watch: true,
          resourceVersion: request.resourceVersion,
          allowWatchBookmarks: request.allowBookmarks,
          ...(request.sendInitialEvents && { sendInitialEvents: true, resourceVersionMatch: "NotOlderThan" }),
          timeoutSeconds: request.timeoutSeconds > 0 ? request.timeoutSeconds : undefined,
        }),
        request.accept,
      ),
    ),
    create: unary<CreateRequest>("create", (call, request) => create(context, call, request), asSent),
    update: unary<UpdateRequest>(
      "update",
      (call, { object, options }) => update(context, call, object, optionsOf(options, "UpdateOptions", call)),
      asSent,
    ),
    patch: unary(
      "patch",
      (call, { type, patch, options, force }) =>
        applyPatch(context, call, { type, bytes: patch, force, options: options ?? emptyWriteOptions }),
      ({ accept }) => accept,
    ),
    delete: unary("delete", (call, request) => remove(context, call, deleteOptionsOf(context, request.options)), json),
    deleteCollection: unary(
      "deletecollection",
      async (call, request) => {
        await deleteCollection(context, call, selectionOf(request), deleteOptionsOf(context, request.options));
        return { document: { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success" }, kind: statusKind };
      },
      json,
    ),
  };
}

const statusKind = { group: "", version: "v1", kind: "Status" } as const;
const emptyWriteOptions: WireWriteOptions = { dryRun: false, fieldManager: "", fieldValidation: "" };

async function get(context: HandlerContext, call: Call, resourceVersion: string): Promise<Outcome> {
  const { subresource } = call.endpoint;
  if (subresource?.scale !== undefined) return { document: await getScale(context, call), kind: subresource.gvk };
  return { state: await getObject(context, call, resourceVersion) };
}

async function create(context: HandlerContext, call: Call, request: CreateRequest & Addressing): Promise<Outcome> {
  const options = optionsOf(request.options, "CreateOptions", call);
  const { declaration, subresource } = call.endpoint;
  const kind = subresource?.gvk ?? declaration.gvk;
  const object = decodeObject(call, request.object, { kind, options });
  if (subresource === undefined && declaration.storage !== undefined) return { state: await createObject(context, call, object, options) };
  const document = await actOn(context, call, object, options);
  if ((document as { kind?: string }).kind !== "Status") return { document, kind };
  // A typed method declares its own kind as the response, so it returns the object that was admitted in place of a Status.
  // That object is not stored, so its fields have no owners.
  delete object.metadata?.managedFields;
  return request.isTyped ? { document: object, kind } : { document, kind: statusKind };
}

async function update(context: HandlerContext, call: Call, body: WireObject | undefined, options: WriteOptions): Promise<Outcome> {
  const { declaration, subresource } = call.endpoint;
  if (subresource?.scale !== undefined) {
    const scale = decodeObject(call, body, { kind: subresource.gvk, options });
    return { document: await updateScale(context, call, scale, options), kind: subresource.gvk };
  }
  const { state } = await replaceObject(context, call, decodeObject(call, body, { kind: declaration.gvk, options }), options);
  return { state };
}

const patchTypes: Readonly<Partial<Record<PatchRequest_Type, PatchType>>> = {
  [PatchRequest_Type.JSON_PATCH]: "json",
  [PatchRequest_Type.MERGE_PATCH]: "merge",
  [PatchRequest_Type.STRATEGIC_MERGE_PATCH]: "strategic",
  [PatchRequest_Type.APPLY_PATCH]: "apply",
};

async function applyPatch(
  context: HandlerContext,
  call: Call,
  wire: { type: PatchRequest_Type; bytes: Bytes; force: boolean; options: WireWriteOptions },
): Promise<Outcome> {
  const type = patchTypes[wire.type];
  if (type === undefined) throw newBadRequest(`unknown patch type ${wire.type}`);
  if (wire.bytes.length > bodyLimitBytes) throw tooLarge();
  const text = decodeUTF8(wire.bytes);
  const isApply = type === "apply";
  const options = checkWriteOptions(
    { ...rawOptions(wire.options), isApply, force: isApply || wire.force ? wire.force : undefined },
    "PatchOptions",
    call.userAgent,
  );
  const read = isApply ? parseConfiguration(wire.bytes, await context.parseLargeYAML?.(wire.bytes, call.signal)) : parsePatch(text);
  // JSON_PATCH is the enum's zero, so it is also what a request without a type has.
  if (type === "json" && !Array.isArray(read.patch))
    throw newBadRequest(
      "a JSON_PATCH, the default type, is a list of operations: set type to MERGE_PATCH, STRATEGIC_MERGE_PATCH or APPLY_PATCH",
    );
  const request = { type, ...read, text, options, force: wire.force };
  const { subresource } = call.endpoint;
  if (subresource?.scale !== undefined) return { document: await patchScale(context, call, request), kind: subresource.gvk };
  return { state: (await patchObject(context, call, request)).state };
}

async function remove(context: HandlerContext, call: Call, options: DeleteOptions): Promise<Outcome> {
  const { state, isGone } = await deleteObject(context, call, options);
  if (!isGone || call.endpoint.declaration.returnsDeletedObject) return { state };
  return { document: newDeleteSuccess(groupResourceOf(call), call.name, state.object.metadata?.uid ?? ""), kind: statusKind };
}

async function* list(context: HandlerContext, call: Call, options: ListOptions, accept: ContentType): AsyncIterable<ListChunk> {
  const result = await listObjects(context, call, options);
  const { resourceVersion, remainingItemCount } = listMetaOf(result);
  const contentType = contentTypeFor(context, call.endpoint.declaration.gvk, accept);
  const { states } = result;
  let next = 0;
  function* encodeChunk(): Steps<Bytes[]> {
    const items: Bytes[] = [];
    for (let sizeBytes = 0; next < states.length; next += 1) {
      const bytes = encodeState(context, call, states[next] as CachedObject, contentType);
      sizeBytes += bytes.length;
      if (items.length > 0 && sizeBytes > chunkBytes) break;
      items.push(bytes);
      yield;
    }
    return items;
  }
  for (let last = false; !last;) {
    const items = await (next === 0
      ? context.slicer.run(states, encodeChunk(), call.signal)
      : context.slicer.enqueue(encodeChunk(), call.signal));
    last = next === states.length;
    yield {
      items,
      contentType,
      resourceVersion,
      continue: last ? result.continue : "",
      remainingItemCount: last ? remainingItemCount : undefined,
      last,
    };
  }
}

async function* encodeEvents(
  context: HandlerContext,
  call: Call,
  items: AsyncIterable<WatchItem>,
  accept: ContentType,
): AsyncIterable<{ type: WatchEvent_Type; contentType: ContentType; data: Bytes }> {
  const contentType = contentTypeFor(context, call.endpoint.declaration.gvk, accept);
  try {
    for await (const item of items) yield { type: eventTypes[item.type], contentType, data: encodeItem(context, call, item, contentType) };
  } catch (error) {
    if (call.signal.aborted) return;
    if (!isExpected(error))
      context.logger.error("Watch failed", { resource: call.endpoint.declaration.plural, auditID: call.auditID, error });
    yield { type: WatchEvent_Type.ERROR, contentType: ContentType.CONTENT_TYPE_JSON, data: encodeUTF8(JSON.stringify(statusOf(error))) };
  }
}

const eventTypes: Readonly<Record<WatchItem["type"], WatchEvent_Type>> = {
  ADDED: WatchEvent_Type.ADDED,
  MODIFIED: WatchEvent_Type.MODIFIED,
  DELETED: WatchEvent_Type.DELETED,
  BOOKMARK: WatchEvent_Type.BOOKMARK,
};

function selectionOf({ labelSelector, fieldSelector }: { labelSelector: string; fieldSelector: string }): ListOptions {
  return { ...emptyListOptions, labelSelector, fieldSelector };
}

function rawOptions(options: WireWriteOptions): { dryRun: string[]; fieldManager: string; fieldValidation: string } {
  return { dryRun: options.dryRun ? ["All"] : [], fieldManager: options.fieldManager, fieldValidation: options.fieldValidation };
}

function optionsOf(options: WireWriteOptions | undefined, kind: "CreateOptions" | "UpdateOptions", call: Call): WriteOptions {
  return checkWriteOptions(rawOptions(options ?? emptyWriteOptions), kind, call.userAgent);
}

function deleteOptionsOf(context: HandlerContext, bytes: Bytes): DeleteOptions {
  if (bytes.length === 0) return {};
  const { object } = context.codec.decode(bytes, "json", { group: "", version: "v1", kind: "DeleteOptions" });
  if (!isJSONObject(object)) throw newBadRequest("options must be an object");
  return object as DeleteOptions;
}
