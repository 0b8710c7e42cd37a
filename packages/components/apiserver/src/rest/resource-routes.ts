// Resource requests: from method, path and body to the handlers, and from their results to an answer.

import { type KubernetesObject, newBadRequest, newDeleteSuccess, newMethodNotSupported, queryBoolean } from "@lenj/apimachinery";
import { parseListOptions, validateListOptions } from "../core/list-options.js";
import { actOn } from "../handlers/act.js";
import { decodeBody } from "../handlers/body.js";
import { groupResourceOf } from "../handlers/call.js";
import { createObject } from "../handlers/create.js";
import { deleteCollection, deleteObject } from "../handlers/delete.js";
import { getObject } from "../handlers/get.js";
import type { ResourceRequest } from "../handlers/handler-context.js";
import { listObjects } from "../handlers/list.js";
import { selectionOf } from "../handlers/selection.js";
import { replaceObject } from "../handlers/update.js";
import { storeOf } from "../resources/served-resources.js";
import { blankObject } from "./encode-watch.js";
import { readDeleteOptions, readObjectBody, writeOptions } from "./request-body.js";
import { representationFor, sendDocument, sendObject, sendState } from "./respond.js";
import { sendList } from "./send-list.js";
import { servePatch } from "./serve-patch.js";
import { serveWatch } from "./serve-watch.js";
import { serveSubresource } from "./subresource-routes.js";

export async function serveResource(resource: ResourceRequest): Promise<void> {
  const { call, request } = resource;
  const { declaration, subresource } = call.endpoint;
  if (declaration.deprecationWarning !== undefined) {
    call.warnings.add(declaration.deprecationWarning);
    call.audit.annotate("k8s.io/deprecated", "true");
  }
  if (subresource !== undefined) return serveSubresource(resource);
  switch (request.verb) {
    case "get":
      return serveGet(resource);
    case "list":
      return serveList(resource);
    case "watch":
      return serveWatch(resource);
    case "create":
      return serveCreate(resource);
    case "update":
      return serveUpdate(resource);
    case "patch":
      return servePatch(resource);
    case "delete":
      return serveDelete(resource);
    case "deletecollection":
      return serveDeleteCollection(resource);
    default:
      throw newMethodNotSupported(groupResourceOf(call), request.verb);
  }
}

async function serveGet({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  if (queryBoolean(exchange.query, "export")) throw newBadRequest("the export parameter, deprecated since v1.14, is no longer supported");
  await sendState(answer, 200, declaration, await getObject(context, call, exchange.query.get("resourceVersion") ?? ""), representation);
}

async function serveList({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  await sendList({ context, call, answer }, await listObjects(context, call, parseListOptions(exchange.query)), representation);
}

async function serveCreate({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  // What is answered and not kept has neither columns nor metadata of its own.
  const representation = representationFor(answer, declaration.gvk, declaration.storage !== undefined);
  const body = await readObjectBody(context, exchange);
  const options = writeOptions(exchange, "CreateOptions", call);
  const object = await context.slicer.stage(body, () => decodeBody(call, body, declaration.gvk, options));
  if (declaration.storage === undefined) {
    const result: KubernetesObject = await actOn(context, call, object, options);
    return sendDocument(answer, 201, result.kind === "Status" ? result : context.codec.settle(result, declaration.gvk), representation);
  }
  await sendState(answer, 201, declaration, await createObject(context, call, object, options), representation);
}

async function serveUpdate({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  const options = writeOptions(exchange, "UpdateOptions", call);
  const body = await readObjectBody(context, exchange);
  const object = await context.slicer.stage(body, () => decodeBody(call, body, declaration.gvk, options));
  const { state, isNew } = await replaceObject(context, call, object, options);
  await sendState(answer, isNew ? 201 : 200, declaration, state, representation);
}

async function serveDelete({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  const options = await readDeleteOptions(context, exchange, call);
  const { state, isGone, isBlank } = await deleteObject(context, call, options);
  if (isBlank) return sendObject(answer, 200, declaration, blankObject(context.codec, declaration), representation);
  if (!isGone || declaration.returnsDeletedObject)
    return sendState(answer, !isGone && options.orphanDependents === false ? 202 : 200, declaration, state, representation);
  const document = newDeleteSuccess(groupResourceOf(call), call.name, state.object.metadata?.uid ?? "");
  await sendDocument(answer, 200, document, representation);
}

async function serveDeleteCollection({ context, call, exchange, answer }: ResourceRequest): Promise<void> {
  const { declaration } = call.endpoint;
  const representation = representationFor(answer, declaration.gvk, true);
  const given = parseListOptions(exchange.query);
  // The errors of the selection come before those of the deletion.
  validateListOptions(given);
  selectionOf(call, given, storeOf(call.endpoint.resource));
  const options = await readDeleteOptions(context, exchange, call);
  const select = { ...given, watch: false };
  await sendList({ context, call, answer }, await deleteCollection(context, call, select, options), representation);
}
