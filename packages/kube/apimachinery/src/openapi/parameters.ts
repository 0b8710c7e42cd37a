// Query and path parameters of the resource endpoints.

export interface Parameter {
  readonly name: string;
  readonly in: "path" | "query";
  readonly description: string;
  readonly required?: true;
  readonly schema: { readonly type: "string" | "boolean" | "integer"; readonly uniqueItems: true };
}

function query(name: string, type: "string" | "boolean" | "integer", description: string): Parameter {
  return { description, in: "query", name, schema: { type, uniqueItems: true } };
}

function path(name: string, description: string): Parameter {
  return { description, in: "path", name, required: true, schema: { type: "string", uniqueItems: true } };
}

const dryRun = query("dryRun", "string", "If All, nothing is persisted, and the response shows what the result would be.");
const fieldManager = query("fieldManager", "string", "Name of the field manager that makes this change. At most 128 printable characters.");
const fieldValidation = query(
  "fieldValidation",
  "string",
  "How to handle unknown and duplicate fields: Ignore drops them, Warn (the default) drops them with a warning, and Strict rejects the request.",
);
const labelSelector = query("labelSelector", "string", "Selects objects by their labels.");
const fieldSelector = query("fieldSelector", "string", "Selects objects by their fields.");
const resourceVersion = query(
  "resourceVersion",
  "string",
  "The exact or minimum resource version of the response, depending on resourceVersionMatch.",
);
const resourceVersionMatch = query("resourceVersionMatch", "string", "How resourceVersion is interpreted: Exact or NotOlderThan.");
const timeoutSeconds = query("timeoutSeconds", "integer", "Timeout of the request in seconds.");
const limit = query("limit", "integer", "Maximum number of objects to return. If there are more, the response has a continue token.");
const continueToken = query("continue", "string", "The continue token of the previous response, to get the next page of a list.");
const sendInitialEvents = query(
  "sendInitialEvents",
  "boolean",
  "Starts a watch with an event for each existing object, followed by a bookmark.",
);

export const pretty: Parameter = query("pretty", "string", "If true, the response is indented.");
export const namePath = (kind: string): Parameter => path("name", `Name of the ${kind}.`);
export const namespacePath: Parameter = path("namespace", "Namespace of the object, which is also the scope of authorization.");
export const restPath: Parameter = path("path", "The rest of the path, which is forwarded unchanged.");

export const writeParameters: readonly Parameter[] = [dryRun, fieldManager, fieldValidation];
export const patchParameters: readonly Parameter[] = [
  ...writeParameters,
  query("force", "boolean", "Takes ownership of conflicting fields from other field managers. Only for apply patches."),
];
export const deleteParameters: readonly Parameter[] = [
  dryRun,
  query("gracePeriodSeconds", "integer", "Grace period in seconds; 0 deletes the object immediately."),
  query("orphanDependents", "boolean", "Deprecated: use propagationPolicy. If true, dependents are orphaned."),
  query("propagationPolicy", "string", "How dependents are garbage collected: Orphan, Background or Foreground."),
];
export const listParameters: readonly Parameter[] = [
  query("allowWatchBookmarks", "boolean", "Lets the server send bookmarks while watching."),
  continueToken,
  fieldSelector,
  labelSelector,
  limit,
  resourceVersion,
  resourceVersionMatch,
  sendInitialEvents,
  timeoutSeconds,
  query("watch", "boolean", "Watches for changes instead of returning a list."),
];
export const deleteCollectionParameters: readonly Parameter[] = [
  continueToken,
  fieldSelector,
  ...deleteParameters,
  labelSelector,
  limit,
  resourceVersion,
  resourceVersionMatch,
  sendInitialEvents,
  timeoutSeconds,
];
export const logParameters: readonly Parameter[] = [
  query("container", "string", "The container whose log to read; required if the pod has several."),
  query("follow", "boolean", "Streams new log lines."),
  query("limitBytes", "integer", "Maximum number of bytes to return."),
  query("previous", "boolean", "Returns the log of the container's previous instance."),
  query("sinceSeconds", "integer", "Returns only lines that are at most this many seconds old."),
  query("stream", "string", "All, Stdout or Stderr."),
  query("tailLines", "integer", "Number of lines to return from the end of the log."),
  query("timestamps", "boolean", "Prefixes each line with a timestamp."),
];
