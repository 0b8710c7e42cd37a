// Which methods a path of a served resource has. Upstream's router answers for built-in kinds, and one handler for all custom resources.
// Source: k8s.io/apiserver pkg/endpoints/installer.go, k8s.io/apiextensions-apiserver pkg/apiserver/customresource_handler.go.

import { newMethodNotSupported, newNotFound, StatusError, type Verb } from "@lenj/apimachinery";
import { acceptedMediaTypes, mediaTypeOf } from "../core/media-type.js";
import type { RequestInfo } from "../core/request-info.js";
import type { Warnings } from "../core/warnings.js";
import { spansNamespaces } from "../handlers/call.js";
import type { Endpoint } from "../resources/served-resources.js";
import type { Exchange } from "./exchange.js";
import { patchTypeOf } from "./serve-patch.js";

/** Throws StatusError for a request that no handler may see. */
export function checkRoute(request: RequestInfo, method: string, endpoint: Endpoint, warnings: Warnings): void {
  const { declaration, subresource } = endpoint;
  const { verb, namespace, parts } = request;
  const name = parts[1] ?? "";
  const isCustom = declaration.definition !== undefined;
  if (declaration.scope === "Namespaced" && namespace === "" && (name !== "" || !spansNamespaces(verb)))
    throw isCustom || name !== "" ? unknownPath() : methodNotAllowed();
  if (isCustom && declaration.deprecationWarning !== undefined) warnings.add(declaration.deprecationWarning);
  // What a server behind a proxy is asked is its own affair: OPTIONS, for one.
  if (subresource?.name === "proxy") return;
  if (!isCustom && (parts.length > 3 || (name !== "" && !declaration.verbs.includes("get")))) throw unknownPath();
  const isMisplaced = subresource === undefined && (name === "" ? verb === "update" || verb === "patch" : verb === "create");
  if (!isCustom && (isMisplaced || method === "HEAD")) throw methodNotAllowed();
  checkVerb(endpoint, verb || method.toLowerCase());
}

/** Throws StatusError MethodNotAllowed. */
export function checkVerb({ declaration, subresource }: Endpoint, verb: string): void {
  if ((subresource ?? declaration).verbs.includes(verb as Verb)) return;
  if (declaration.definition === undefined) throw methodNotAllowed();
  throw newMethodNotSupported({ group: declaration.gvk.group, resource: declaration.plural }, verb);
}

/** A status update of a custom resource without that subresource looks as if the object were gone. */
export function unknownSubresource({ definition, gvk, plural }: Endpoint["declaration"], name: string): StatusError {
  return definition === undefined ? unknownPath() : newNotFound({ group: gvk.group, resource: plural }, name);
}

/** The router of built-in kinds looks at the bare media types before any handler does. Throws StatusError. */
export function checkMediaTypes({ verb }: RequestInfo, exchange: Exchange, { declaration, subresource }: Endpoint): void {
  const isStream = subresource?.verbs.includes("get") === true && !subresource.strategy && !subresource.scale;
  if (declaration.definition !== undefined || isStream) return;
  if (verb === "patch" && patchTypeOf(exchange) === undefined)
    throw routingError(415, "UnsupportedMediaType", "415: Unsupported Media Type");
  const types = acceptedMediaTypes({ protobuf: true, transforms: false });
  const accepted = (exchange.header("accept") || "*/*").split(",").map(mediaTypeOf);
  if (accepted.some((type) => type === "*/*" || types.includes(type))) return;
  if (verb === "list" || verb === "watch") types.push(`${types[0]};stream=watch`, `${types[2]};stream=watch`);
  throw routingError(406, "NotAcceptable", `406: Not Acceptable\n\nAvailable representations: ${types.join(", ")}`);
}

export const unknownPath = (): StatusError => routingError(404, "NotFound", "the server could not find the requested resource");

export const methodNotAllowed = (): StatusError =>
  routingError(405, "MethodNotAllowed", "the server does not allow this method on the requested resource");

function routingError(code: number, reason: StatusError["status"]["reason"] & string, message: string): StatusError {
  return new StatusError({ kind: "Status", apiVersion: "v1", metadata: {}, status: "Failure", message, reason, details: {}, code });
}
