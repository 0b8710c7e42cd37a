// Parts of objects under their own path: status and its like, scale, and actions such as binding and eviction.
import { type KubernetesObject, newMethodNotSupported, type Subresource } from "@lenj/apimachinery";
import { actOn } from "../handlers/act.js";
import { decodeBody } from "../handlers/body.js";
import { groupResourceOf } from "../handlers/call.js";
import { getObject } from "../handlers/get.js";
import type { ResourceRequest } from "../handlers/handler-context.js";
import { getScale, patchScale, type Scale, scaleTable, updateScale } from "../handlers/scale.js";
import { replaceObject } from "../handlers/update.js";

import { readObjectBody, writeOptions } from "./request-body.js";
import { representationFor, sendDocument, sendObject, sendState } from "./respond.js";
import { readPatch, servePatch } from "./serve-patch.js";

export async function serveSubresource(resource: ResourceRequest): Promise<void> {
  const { call } = resource;
  const subresource = call.endpoint.subresource as Subresource;
  const proxy = resource.context.proxies.get(
    `${call.endpoint.declaration.gvk.group}/${call.endpoint.declaration.plural}/${subresource.name}`,
  );
  if (proxy !== undefined) return proxy(resource);
  if (subresource.scale !== undefined) return serveScale(resource);
  if (subresource.strategy !== undefined) return serveParent(resource);
  return serveAction(resource, subresource);
}

/** Endpoints that read and write the whole object under rules of their own. */
async function serveParent(resource: ResourceRequest): Promise<void> {
  const { context, call, request, exchange, answer } = resource;
  const { declaration } = call.endpoint;
  if (request.verb === "patch") return servePatch(resource);
  const representation = representationFor(answer, declaration.gvk, true);
  if (request.verb === "get")
    return sendState(answer, 200, declaration, await getObject(context, call, exchange.query.get("resourceVersion") ?? ""), representation);
  const options = writeOptions(exchange, "UpdateOptions", call);
  const object = decodeBody(call, await readObjectBody(context, exchange), declaration.gvk, options);
  const { state, isNew } = await replaceObject(context, call, object, options);
  await sendState(answer, isNew ? 201 : 200, declaration, state, representation);
}

async function serveScale({ context, call, request, exchange, answer }: ResourceRequest): Promise<void> {
  const kind = (call.endpoint.subresource as Subresource).gvk;
  const representation = representationFor(answer, kind, true);
  const send = (scale: Scale): Promise<void> =>
    sendObject(answer, 200, { gvk: kind, table: scaleTable }, scale as KubernetesObject, representation);
  if (request.verb === "get") return send(await getScale(context, call));
  if (request.verb === "update") {
    const options = writeOptions(exchange, "UpdateOptions", call);
    const scale = decodeBody(call, await readObjectBody(context, exchange), kind, options);
    return send(await updateScale(context, call, scale, options));
  }
  await send(await patchScale(context, call, await readPatch({ context, call, exchange })));
}

/** POSTs that do something to the object rather than write it. */
async function serveAction({ context, call, request, exchange, answer }: ResourceRequest, subresource: Subresource): Promise<void> {
  if (request.verb !== "create") throw newMethodNotSupported(groupResourceOf(call), request.verb);
  const representation = representationFor(answer, subresource.gvk, false);
  const body = await readObjectBody(context, exchange);
  const options = writeOptions(exchange, "CreateOptions", call);
  const object = decodeBody(call, body, subresource.gvk, options);
  await sendDocument(answer, 201, await actOn(context, call, object, options), representation);
}
