// The registry that users push to: the OCI distribution specification 1.1 over plain HTTP, without credentials.
//
// R1. It serves only what was pushed to it. Images that the lab pulled with the user's credentials are out of its reach.
// R2. Web pages cannot use it: it refuses a request with an Origin, or with a Host that is not this host.
// R3. A connection that `checkClient` refuses can neither read nor write.

import { createWriteStream, existsSync, rmSync, statSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Server, Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { closerOf, closingOnTimeout, serverTimeouts, startTimeouts } from "@lenj/base";
import { requestURL } from "@lenj/component-base";
import { type Descriptor, mediaTypes } from "../../drivers/image-store.js";
import { sendBlob, sendFailure } from "../../drivers/responses.js";
import { checkDigest, DistributionError, isDigest, isRepository, parseManifest } from "../protocol.js";
import { loopbackPortOf } from "./host-names.js";
import { PushedImages } from "./pushed-images.js";

const manifestBytesMax = 8 * 1024 * 1024;

interface Call {
  readonly images: PushedImages;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: URL;
  readonly repository: string;
  /** The last segment of the path: a tag, a digest or an upload's ID. */
  readonly reference: string;
}

export interface LocalRegistryOptions {
  /** For a listener on the lab's network. Pods may also use its own address, and what they push is named localhost:`hostPort`/…. */
  readonly hostPort?: number | undefined;
  /** Resolves with the reason why the client is not the lab's owner, or with undefined. Called once for each connection. */
  readonly checkClient?: (socket: Socket) => Promise<string | undefined>;
}

/** Serves the connections of `listener`. `directory` is that of the lab's ImageStore. Returns the function that closes them all. */
export function serveLocalRegistry(listener: Server, directory: string, { hostPort, checkClient }: LocalRegistryOptions = {}): () => void {
  const images = new PushedImages(directory);
  const refusals = new WeakMap<Socket, Promise<string | undefined> | undefined>();
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { socket, headers } = request;
    if (!refusals.has(socket)) refusals.set(socket, checkClient?.(socket));
    const refusal = await refusals.get(socket);
    if (refusal !== undefined) throw new DistributionError(403, "DENIED", `this registry serves only its lab's owner and root: ${refusal}`);
    const isOwnAddress = hostPort !== undefined && headers.host === `${socket.localAddress}:${socket.localPort}`;
    if (headers.origin !== undefined || (!isOwnAddress && loopbackPortOf(headers.host ?? "") === undefined))
      throw new DistributionError(
        403,
        "DENIED",
        "use this registry as localhost or a name of 127.0.0.1 in /etc/hosts, and not from a web page",
      );
    if (hostPort !== undefined && headers.host?.endsWith(`:${socket.localPort}`)) headers.host = `localhost:${hostPort}`;
    await route(images, request, response);
  };
  const server = createServer(serverTimeouts, (request, response) => {
    serve(request, response).catch((error: unknown) => sendFailure(response, error));
  });
  startTimeouts(closingOnTimeout(server));
  listener.on("connection", (socket) => server.emit("connection", socket.setNoDelay()));
  const close = closerOf(listener);
  return () => {
    server.close();
    void close();
  };
}

const handlers: Readonly<Record<string, (call: Call) => unknown>> = {
  "GET blobs": getBlob,
  "DELETE blobs": deleteBlob,
  "POST blobs/uploads": startUpload,
  "GET blobs/uploads": (call) => sendUploadState(call, 204),
  "PATCH blobs/uploads": (call) => append(call).then(() => sendUploadState(call, 202)),
  "PUT blobs/uploads": finishUpload,
  "DELETE blobs/uploads": cancelUpload,
  "GET manifests": getManifest,
  "PUT manifests": putManifest,
  "DELETE manifests": deleteManifest,
  "GET tags": listTags,
  "GET referrers": listReferrers,
};

export async function route(images: PushedImages, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const url = requestURL(request);
  const [, repository = "", kind, reference = ""] =
    /^\/v2\/(.+)\/(blobs\/uploads|blobs|manifests|tags|referrers)\/([^/]*)$/.exec(url.pathname.replace(/%3a/gi, ":")) ?? [];
  const call = { images, request, response, url, repository, reference };
  response.setHeader("docker-distribution-api-version", "registry/2.0");
  if (/^\/v2\/?$/.test(url.pathname)) return sendJSON(call, {});
  if (url.pathname === "/v2/_catalog") return sendJSON(call, { repositories: pageOf(call, images.repositories()) });
  if (kind === undefined) throw new DistributionError(404, "UNSUPPORTED", "not a path of the OCI distribution API");
  if (!isRepository(repository)) throw new DistributionError(400, "NAME_INVALID", `invalid repository name ${JSON.stringify(repository)}`);
  const handler = handlers[`${request.method === "HEAD" ? "GET" : request.method} ${kind}`];
  if (handler === undefined) throw new DistributionError(405, "UNSUPPORTED", `${request.method} is not supported for ${kind}`);
  await handler(call);
}

async function startUpload(call: Call): Promise<void> {
  const { images, url } = call;
  const mounted = url.searchParams.get("mount") ?? "";
  if (isDigest(mounted) && (await images.hasIntactBlob(mounted))) return sendCreated(call, "blobs", mounted);
  const upload = { ...call, reference: images.startUpload() };
  return url.searchParams.has("digest") ? finishUpload(upload) : sendUploadState(upload, 202);
}

async function append({ images, request, reference }: Call): Promise<void> {
  const file = images.uploadPath(reference);
  const { size } = statSync(file);
  const range = request.headers["content-range"];
  if (range !== undefined && Number(/^(?:bytes )?(\d+)-/.exec(range)?.[1]) !== size)
    throw new DistributionError(416, "BLOB_UPLOAD_INVALID", `the next chunk must start at byte ${size}`);
  await pipeline(request, createWriteStream(file, { flags: "a" }));
}

async function finishUpload(call: Call): Promise<void> {
  const digest = checkDigest(call.url.searchParams.get("digest") ?? "");
  await append(call);
  await call.images.finishUpload(call.reference, digest);
  sendCreated(call, "blobs", digest);
}

function cancelUpload({ images, response, reference }: Call): void {
  rmSync(images.uploadPath(reference));
  response.writeHead(204).end();
}

async function getBlob({ images, request, response, reference }: Call): Promise<void> {
  if (request.method === "HEAD" && !(await images.hasIntactBlob(reference)))
    throw new DistributionError(404, "BLOB_UNKNOWN", "blob unknown to registry");
  sendBlob(response, images.blobPath(reference), reference);
}

function deleteBlob({ images, response, reference }: Call): void {
  if (!existsSync(images.blobPath(reference))) throw new DistributionError(404, "BLOB_UNKNOWN", "blob unknown to registry");
  if (images.usedDigests().has(reference)) throw new DistributionError(405, "UNSUPPORTED", "a manifest still refers to this blob");
  rmSync(images.blobPath(reference));
  response.writeHead(202).end();
}

function requireManifest({ images, repository, reference }: Call): Descriptor {
  const found = images.findManifest(repository, reference);
  if (found === undefined) throw new DistributionError(404, "MANIFEST_UNKNOWN", `manifest unknown: ${repository} has no ${reference}`);
  return found;
}

function getManifest(call: Call): void {
  const { digest, mediaType } = requireManifest(call);
  sendBlob(call.response, call.images.blobPath(digest), digest, mediaType);
}

async function putManifest(call: Call): Promise<void> {
  const { images, request, response, repository, reference } = call;
  const body = await readManifestBody(request);
  const { mediaType = request.headers["content-type"]?.split(";")[0] ?? "", subject } = parseManifest(body.toString());
  if (!/^application\/[\w.+-]*json$/.test(mediaType))
    throw new DistributionError(400, "MANIFEST_INVALID", `${JSON.stringify(mediaType)} is not the media type of a manifest`);
  const digest = await images.putManifest(repository, reference, body, {
    mediaType,
    port: loopbackPortOf(request.headers.host ?? "") ?? "",
  });
  if (subject) response.setHeader("oci-subject", subject.digest);
  sendCreated(call, "manifests", digest);
}

async function readManifestBody(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes <= manifestBytesMax) chunks.push(chunk);
  }
  if (bytes > manifestBytesMax) throw new DistributionError(413, "SIZE_INVALID", `a manifest may have at most ${manifestBytesMax} bytes`);
  return Buffer.concat(chunks);
}

function deleteManifest(call: Call): void {
  requireManifest(call);
  call.images.removeReference(call.repository, call.reference);
  call.response.writeHead(202).end();
}

function listTags(call: Call): void {
  const { images, repository } = call;
  if (images.manifests(repository).length === 0) throw new DistributionError(404, "NAME_UNKNOWN", "repository name not known to registry");
  sendJSON(call, { name: repository, tags: pageOf(call, images.tags(repository)) });
}

function listReferrers(call: Call): void {
  const { images, response, url, repository, reference } = call;
  const wanted = url.searchParams.get("artifactType");
  const all = images.referrers(repository, checkDigest(reference)).map((digest) => {
    const { config, artifactType, annotations } = images.readManifest(digest);
    return { ...images.findManifest(repository, digest), artifactType: artifactType || config?.mediaType, annotations };
  });
  if (wanted !== null) response.setHeader("oci-filters-applied", "artifactType");
  const manifests = all.filter(({ artifactType }) => wanted === null || artifactType === wanted);
  sendJSON(call, { schemaVersion: 2, mediaType: mediaTypes.index, manifests }, mediaTypes.index);
}

/** Applies the parameters `n` and `last` to sorted names, and links to the next page. */
function pageOf({ response, url }: Call, names: readonly string[]): string[] {
  const rest = names.filter((name) => name > (url.searchParams.get("last") ?? ""));
  const page = rest.slice(0, Number(/^\d+$/.exec(url.searchParams.get("n") ?? "")?.[0] ?? rest.length));
  if (page.length > 0 && page.length < rest.length)
    response.setHeader("link", `<${url.pathname}?n=${page.length}&last=${page.at(-1)}>; rel="next"`);
  return page;
}

function sendUploadState({ images, response, repository, reference }: Call, status: number): void {
  const range = `0-${Math.max(statSync(images.uploadPath(reference)).size - 1, 0)}`;
  response.writeHead(status, { location: `/v2/${repository}/blobs/uploads/${reference}`, "docker-upload-uuid": reference, range }).end();
}

function sendCreated({ response, repository }: Call, kind: string, digest: string): void {
  response.writeHead(201, { location: `/v2/${repository}/${kind}/${digest}`, "docker-content-digest": digest }).end();
}

function sendJSON({ response }: Call, value: unknown, mediaType = "application/json"): void {
  response.writeHead(200, { "content-type": mediaType }).end(JSON.stringify(value));
}
