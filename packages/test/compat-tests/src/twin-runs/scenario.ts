// A scenario is plain data, so that it can be printed, shrunk and played on any cluster.
//
// Paths and bodies may contain placeholders, which the player resolves on each cluster:
//   $ns                   the scenario's namespace; also the prefix of its cluster-scoped objects
//   $uid(PATH), $rv(PATH) the current UID and resourceVersion of an object
//   $pod(N)               the name of a pod, in an order that does not depend on generated names
//   $continue             the continue token of the previous response

export type Fields = Readonly<Record<string, unknown>>;

export interface Request {
  /** EDIT reads the path, merges the body into the result, and sends that with PUT. */
  readonly method: "GET" | "POST" | "PUT" | "EDIT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

/** What a kubelet would report. `reap` removes the pods that are terminating. */
export interface KubeletAction {
  readonly kubelet: "ready" | "unready" | "succeed" | "fail" | "reap";
  /** As in $pod(N). Without it, the action is for every pod. */
  readonly pod?: number;
}

/** On real nodes: waits until `summaryOf` in nodes/pod-view.ts matches this pattern. */
export interface Until {
  readonly until: string;
}

export type Operation = Request | KubeletAction | Until | { readonly waitMs: number };

/** `api` runs without controllers and is compared request by request. The others are compared whenever the cluster is quiescent. */
export type Mode = "api" | "controllers" | "nodes";

export interface Scenario {
  /** FAMILY/SEED, from which the scenario can be generated again. */
  readonly name: string;
  /** Neither compared nor shrunk. */
  readonly setup: readonly Request[];
  readonly operations: readonly Operation[];
}

const patchTypes = {
  merge: "application/merge-patch+json",
  strategic: "application/strategic-merge-patch+json",
  json: "application/json-patch+json",
  apply: "application/apply-patch+yaml",
};

export const get = (path: string): Request => ({ method: "GET", path });
export const post = (path: string, body: unknown): Request => ({ method: "POST", path, body });
export const put = (path: string, body: unknown): Request => ({ method: "PUT", path, body });
export const edit = (path: string, body: unknown): Request => ({ method: "EDIT", path, body });
export const remove = (path: string, body?: Fields): Request => ({ method: "DELETE", path, ...(body !== undefined && { body }) });

export function patch(path: string, body: unknown, type: keyof typeof patchTypes = "merge"): Request {
  return { method: "PATCH", path, body, headers: { "content-type": patchTypes[type] } };
}

export function withQuery(request: Request, query: string): Request {
  return query === "" ? request : { ...request, path: `${request.path}${request.path.includes("?") ? "&" : "?"}${query}` };
}

export function formatOperation(operation: Operation): string {
  if (!("method" in operation)) return JSON.stringify(operation);
  const { method, path, headers = {}, body } = operation;
  return [method, path, ...Object.values(headers).map((value) => `[${value}]`), JSON.stringify(body) ?? ""].join(" ").trimEnd();
}

/** The verb and resource of an operation without names, such as `PATCH deployments/scale`. */
export function subjectOf(operation: Operation): string {
  if (!("method" in operation)) return "kubelet" in operation ? `kubelet ${operation.kubelet}` : "wait";
  const path = operation.path.replace(/\?.*/, "").replace(/^\/(api|apis\/[^/]+)\/[^/]+\/(namespaces\/\$ns\/(?!status|finalize))?/, "");
  const [resource, , subresource] = path.split("/");
  return `${operation.method === "EDIT" ? "PUT" : operation.method} ${resource}${subresource === undefined ? "" : `/${subresource}`}`;
}
