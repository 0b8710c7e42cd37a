// What a request is about, read from its method, path and query alone.
// Source: k8s.io/apiserver pkg/endpoints/request/requestinfo.go.

import { nameIsPathSegment, parseFieldSelector, queryBoolean } from "@lenj/apimachinery";
import { attempt, succeeds } from "@lenj/base";
import { parseListOptions, parseSelectors } from "./list-options.js";

export interface RequestInfo {
  readonly isResourceRequest: boolean;
  /** The path as sent, without the query. */
  readonly path: string;
  /** get, list, watch, create, update, patch, delete, deletecollection; the lower-case method for non-resource requests. */
  readonly verb: string;
  /** The old forms /api/v1/watch/... and /api/v1/proxy/... */
  readonly isVerbInPath?: boolean;
  readonly apiPrefix: string;
  readonly apiGroup: string;
  readonly apiVersion: string;
  readonly namespace: string;
  readonly resource: string;
  readonly subresource: string;
  readonly name: string;
  /** Segments after the API version, namespace scoping removed. */
  readonly parts: readonly string[];
}

const verbOfMethod: Readonly<Record<string, string>> = {
  POST: "create",
  GET: "get",
  HEAD: "get",
  PUT: "update",
  PATCH: "patch",
  DELETE: "delete",
};
/** `namespaces/<name>/<these>` are parts of the namespace object, not resources inside it. */
const namespaceSubresources = new Set(["status", "finalize"]);

const selectingVerbs = new Set(["list", "watch", "deletecollection"]);

/** Whether selectors narrow what the request is about. The old forms heed them in part only. */
export function isSelecting({ verb, isVerbInPath = false }: RequestInfo): boolean {
  return selectingVerbs.has(verb) && !isVerbInPath;
}

export function parseRequestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
  const segments = path
    .split("/")
    .flatMap((segment) => percentDecode(segment).split("/"))
    .filter((segment) => segment !== "");
  const nonResource: RequestInfo = {
    isResourceRequest: false,
    path,
    verb: method.toLowerCase(),
    apiPrefix: "",
    apiGroup: "",
    apiVersion: "",
    namespace: "",
    resource: "",
    subresource: "",
    name: "",
    parts: [],
  };
  const apiPrefix = segments[0];
  if ((apiPrefix !== "api" && apiPrefix !== "apis") || segments.length < 3) return nonResource;
  let rest = segments.slice(1);
  let apiGroup = "";
  if (apiPrefix === "apis") {
    if (rest.length < 3) return nonResource;
    apiGroup = rest[0] as string;
    rest = rest.slice(1);
  }
  const apiVersion = rest[0] as string;
  rest = rest.slice(1);

  let verb = verbOfMethod[method] ?? "";
  const isVerbInPath = rest[0] === "watch" || rest[0] === "proxy";
  if (isVerbInPath) {
    if (rest.length < 2) return nonResource;
    verb = rest[0] as string;
    rest = rest.slice(1);
  }

  let namespace = "";
  if (rest[0] === "namespaces" && rest.length > 1) {
    namespace = rest[1] as string;
    if (rest.length > 2 && !namespaceSubresources.has(rest[2] as string)) rest = rest.slice(2);
  }
  const parts = rest;
  const resource = parts[0] ?? "";
  let name = parts[1] ?? "";
  const subresource = parts[2] ?? "";

  if (name === "" && verb === "get") {
    verb = queryBoolean(query, "watch") ? "watch" : "list";
    // Options that cannot be read select nothing.
    const pinned = nameInFieldSelector(query.get("fieldSelector") ?? "");
    if (pinned !== "" && succeeds(() => parseSelectors(parseListOptions(query)))) name = pinned;
  }
  if (name === "" && verb === "delete") verb = "deletecollection";
  return {
    isResourceRequest: true,
    path,
    verb,
    isVerbInPath,
    apiPrefix,
    apiGroup,
    apiVersion,
    namespace,
    resource,
    subresource,
    name,
    parts,
  };
}

/** A selector that pins one name is authorised like access to that name. Returns that name, or "". */
export function nameInFieldSelector(selector: string): string {
  const terms = attempt(() => parseFieldSelector(selector));
  const name = terms?.find(({ field, operator }) => field === "metadata.name" && operator === "=")?.value ?? "";
  return nameIsPathSegment(name, false).length === 0 ? name : "";
}

/** Text with an invalid escape is returned unchanged. */
export function percentDecode(segment: string): string {
  return attempt(() => decodeURIComponent(segment)) ?? segment;
}
