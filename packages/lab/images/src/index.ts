// The registry that serves a lab's images to its nodes.
// The store, building, loading and pulling have entries of their own, so that each process loads only what it needs.
export { type PullRequest, PullRequestQueue, type PullResult } from "./drivers/pull-requests.js";
export { serveRegistry } from "./drivers/registry.js";
export { serveLocalRegistry } from "./local-registry/drivers/server.js";
