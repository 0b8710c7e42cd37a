// What a request to the kubelet's server asks to do to the node, in the terms of authorization. Source: pkg/kubelet/server/auth.go.

const verbs: Readonly<Record<string, string>> = {
  POST: "create",
  GET: "get",
  PUT: "update",
  PATCH: "patch",
  DELETE: "delete",
  HEAD: "get",
};

export function verbOf(method: string | undefined): string {
  return verbs[method ?? "GET"] ?? "";
}

/** Subresources of `nodes` that allow the request, the narrowest first: one granted is enough. */
export function subresourcesOf(path: string): readonly string[] {
  const isBelow = (root: string): boolean => path === root || path.startsWith(`${root}/`);
  if (isBelow("/stats")) return ["stats"];
  if (isBelow("/metrics")) return ["metrics"];
  if (isBelow("/logs")) return ["log"];
  if (isBelow("/checkpoint")) return ["checkpoint"];
  if (isBelow("/pods") || isBelow("/runningpods")) return ["pods", "proxy"];
  if (isBelow("/healthz")) return ["healthz", "proxy"];
  if (isBelow("/configz")) return ["configz", "proxy"];
  return ["proxy"];
}
