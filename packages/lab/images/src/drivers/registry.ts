// The registry on the lab's network: the read side of the OCI distribution protocol over plain HTTP.
//
// Runtimes use it as a mirror of every registry: the query parameter `ns` says which one they mean, and basic authentication
// carries a pod's credentials for that registry. Kubelets ask /preloaded?image=NAME which images count as present on their node.
// With the parameter `loaded`, a manifest is served only if it is one of those: the node has other hosts for the rest.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { closerOf } from "@lenj/base";
import { requestURL } from "@lenj/component-base";
import { isSha256 } from "@lenj/runtime/core";
import { PushedImages } from "../local-registry/drivers/pushed-images.js";
import { route } from "../local-registry/drivers/server.js";
import { ImageStore } from "./image-store.js";
import { findPreloaded, lookUpManifest, type Pull } from "./manifest-lookup.js";
import type { PodCredentials } from "./pull-requests.js";
import { sendBlob, sendError, sendFailure } from "./responses.js";

export interface RegistryOptions {
  /** May destroy the socket of a client that is not welcome. */
  readonly onConnection?: (socket: Socket) => void;
  readonly address: string;
  readonly port: number;
  readonly folder: string;
  /** The name of the node at a client's address, for the images that only some nodes have. */
  readonly findNode?: (address: string) => string | undefined;
  /** What to do about a missing image that no registry was asked for. */
  readonly advice?: string;
  /** Pulls an image from its own registry. */
  readonly fetch?: Pull;
  /** The registries from which pods without a Secret pull with the host's login. */
  readonly registryLogins?: readonly string[] | undefined;
}

/** Serves the images of a directory. Returns the function that stops the server. */
export async function serveRegistry(options: RegistryOptions): Promise<() => Promise<void>> {
  const server = createServer((request, response) => {
    respond(request, response, options).catch((error: unknown) => sendFailure(response, error));
  });
  if (options.onConnection !== undefined) server.on("connection", options.onConnection);
  const close = closerOf(server);
  await once(server.listen(options.port, options.address), "listening");
  return close;
}

async function respond(request: IncomingMessage, response: ServerResponse, options: RegistryOptions): Promise<void> {
  const node = options.findNode?.(request.socket.remoteAddress ?? "");
  const store = new ImageStore(options.folder, node === undefined ? [] : [node]);
  const url = requestURL(request);
  const pushed = new PushedImages(options.folder);
  const [, repository = "", kind, reference = ""] = /^\/v2\/(.+)\/(manifests|blobs)\/([^/]+)$/.exec(url.pathname) ?? [];
  const host = url.searchParams.get("ns") ?? "";
  // A repository may have both pushed and loaded tags. A push replaces a loaded tag.
  const isOnlyLoaded = (): boolean =>
    isSha256(reference)
      ? store.hasBlob(reference) && !existsSync(pushed.blobPath(reference))
      : store.names()[`${host}/${repository}:${reference}`] !== undefined && pushed.findManifest(repository, reference) === undefined;
  const isPresent = (): boolean =>
    isSha256(reference)
      ? store.manifestsOf(reference) !== undefined
      : findPreloaded(store, `${host}/${repository}:${reference}`) !== undefined;
  if (request.method !== "GET" && request.method !== "HEAD")
    sendError(response, 405, "UNSUPPORTED", "This mirror is read-only. Push to the registry that `lenj up` prints.");
  else if (url.searchParams.has("loaded") && kind === "manifests" && !isPresent())
    sendError(response, 404, "MANIFEST_UNKNOWN", "the image was not loaded");
  else if (pushed.wasPushedTo(host, repository) && !isOnlyLoaded()) await route(pushed, request, response);
  else if (url.pathname === "/v2/" || url.pathname === "/v2")
    response.writeHead(200, { "docker-distribution-api-version": "registry/2.0" }).end();
  else if (url.pathname === "/preloaded") {
    const found = findPreloaded(store, url.searchParams.get("image") ?? "");
    response.writeHead(found === undefined ? 404 : 200, { "content-type": "application/json" }).end(JSON.stringify(found ?? {}));
  } else if (kind === "blobs" && isSha256(reference)) sendBlob(response, store.blobPath(reference), reference);
  else if (kind === "manifests") {
    const path = `${repository}${reference.includes(":") ? "@" : ":"}${reference}`;
    await sendManifest(store, request, response, { path, namespace: url.searchParams.get("ns") }, options);
  } else sendError(response, 404, "NAME_UNKNOWN", "repository name not known to registry");
}

async function sendManifest(
  store: ImageStore,
  request: IncomingMessage,
  response: ServerResponse,
  { path, namespace }: { readonly path: string; readonly namespace: string | null },
  { fetch, advice, registryLogins }: RegistryOptions,
): Promise<void> {
  // Without a registry's name, any stored name with that ending matches, and there is nobody to ask.
  const name =
    namespace === null ? (Object.keys(store.names()).find((known) => `/${known}`.endsWith(`/${path}`)) ?? path) : `${namespace}/${path}`;
  const result = await lookUpManifest(store, { name, login: loginOf(request) }, namespace === null ? undefined : fetch, registryLogins);
  if ("manifest" in result) sendBlob(response, store.blobPath(result.manifest.digest), result.manifest.digest, result.manifest.mediaType);
  else if (result.failure === "disabled")
    sendError(response, 404, "MANIFEST_UNKNOWN", [`${name}: not found`, advice].filter(Boolean).join(": "));
  else if (result.failure === "not-found") sendError(response, 404, "MANIFEST_UNKNOWN", result.message);
  // containerd sends a pod's credentials only when it is challenged.
  else if (result.failure === "denied")
    sendError(response.setHeader("www-authenticate", 'Basic realm="lenj"'), 401, "UNAUTHORIZED", result.message);
  // Runtimes do not retry this status, and the helper has done so already.
  else sendError(response, 502, "UNKNOWN", result.message);
}

function loginOf(request: IncomingMessage): PodCredentials | undefined {
  const encoded = /^Basic (.+)$/i.exec(request.headers.authorization ?? "")?.[1];
  if (encoded === undefined) return undefined;
  const [username = "", ...password] = Buffer.from(encoded, "base64").toString("utf8").split(":");
  return { username, password: password.join(":") };
}
