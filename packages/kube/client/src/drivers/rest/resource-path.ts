import type { GroupVersionResource } from "../../api-client.js";
import { ApiError } from "../../errors.js";
import { qualifiedResource } from "../../resources.js";

export interface PathParts {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly subresource?: string | undefined;
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
}

/** "/apis/apps/v1/namespaces/default/deployments/web/status?dryRun=All" */
export function resourcePath(gvr: GroupVersionResource, parts: PathParts): string {
  const segments = gvr.group === "" ? ["api", gvr.version] : ["apis", gvr.group, gvr.version];
  if (parts.namespace !== undefined && parts.namespace !== "") segments.push("namespaces", parts.namespace);
  segments.push(gvr.resource);
  if (parts.name !== undefined && parts.name !== "") segments.push(parts.name);
  if (parts.subresource !== undefined && parts.subresource !== "") segments.push(...parts.subresource.split("/"));
  return `/${segments.map(encodeURIComponent).join("/")}${queryOf(parts.query ?? {})}`;
}

/** Without a name, the path would be the collection's, and a DELETE would delete all of it. The error is the one that gRPC gives. */
export function objectPath(gvr: GroupVersionResource, parts: PathParts): string {
  if (parts.name) return resourcePath(gvr, parts);
  throw new ApiError({ status: "Failure", code: 404, reason: "NotFound", message: `${qualifiedResource(gvr)} "" not found` });
}

function queryOf(query: NonNullable<PathParts["query"]>): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== "" && value !== false && value !== 0) search.set(name, String(value));
  }
  const text = search.toString();
  return text === "" ? "" : `?${text}`;
}
