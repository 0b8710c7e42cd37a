// Reads manifests and blobs from OCI and docker registries, mirrors first. Nodes and the lab's pull-through cache both use it.
//
// Owns:  the order of hosts, retries, and resuming.
// H1. Content is accepted only if it has the requested digest.
// H2. A mirror receives no credentials unless it is configured to forward them.
// H3. Transient failures are retried with back-off and Retry-After. A download continues by Range for as long as it makes progress.
import { createHash, type Hash } from "node:crypto";
import { closeSync, constants, createReadStream, existsSync, openSync, rmSync, statSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { publishTree } from "@lenj/base/durable";
import { isRuntimeError, RuntimeError } from "../../core/errors.js";
import { type Descriptor, isSha256, type ResolvedImage, searchImage } from "../../core/image-manifest.js";
import type { ImageReference } from "../../core/image-reference.js";
import { planRetry, RegistryError } from "../../core/registry-responses.js";
import { type HostsFile, readHostsFile } from "./hosts-file.js";
import { readRegistryCertificates } from "./registry-certificates.js";
import { isListed, isLoopback } from "./registry-connections.js";
import {
  chunksOf,
  headerOf,
  type RegistryCredentials,
  type RegistryHost,
  type RegistryRequest,
  type RegistryResponse,
  RegistrySession,
  readBody,
} from "./registry-session.js";
import { shareWork } from "./shared-work.js";

export { RegistryError } from "../../core/registry-responses.js";
export { compressionOf, decompress } from "./decompress.js";
export type { RegistryCredentials, RegistryHost };

export interface FetchedManifest {
  readonly digest: string;
  readonly mediaType: string;
  readonly body: Buffer;
}

export interface RegistrySettings {
  readonly mirrors?: readonly string[];
  /** The mirrors pull on the node's behalf and receive its credentials. */
  readonly mirrorsForwardCredentials?: boolean | undefined;
  /** Tried after `mirrors`, for images of Docker Hub only. They receive no credentials. */
  readonly dockerHubMirrors?: readonly string[] | undefined;
  /** If not empty, only these registries ("host[:port]" or a CIDR) and those on loopback are contacted when the mirrors fail. */
  readonly directRegistries?: readonly string[] | undefined;
  /** Holds a directory of certificates for each registry (registry-certificates.ts). */
  readonly certificatesDirectory?: string | undefined;
  /** Registries ("host[:port]" or a CIDR) that may use plain HTTP or an unverified certificate. */
  readonly insecureRegistries?: readonly string[] | undefined;
}

const accept = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
].join(", ");
const manifestBytesMax = 8 * 1024 * 1024;

/** The "host[:port]" that serves a registry. */
export const serverOf = (registry: string): string => (registry === "docker.io" ? "registry-1.docker.io" : registry);

/** The hosts to ask for images of `registry`, in order. As with docker, one on loopback is insecure unless it `hasCertificates`. */
export function hostsFor(registry: string, mirrors: readonly string[], hasCertificates = false): RegistryHost[] {
  const own = serverOf(registry);
  const isInsecure = !hasCertificates && isLoopback(new URL(`http://${own}`));
  return [
    ...mirrors.map((mirror) => ({ base: mirror.replace(/\/+$/, ""), isMirror: true })),
    isInsecure ? { base: `http://${own}`, isMirror: false, isInsecure } : { base: `https://${own}`, isMirror: false },
  ];
}

/** A mirror that pulls on the node's behalf stands for the registry itself, except for one on the node's own loopback. */
function applyHostsFile(registry: string, { mirrors, server }: HostsFile, usual: readonly RegistryHost[]): RegistryHost[] {
  const loaded = usual.flatMap(({ base, forwardsCredentials }) => (forwardsCredentials ? { base, isMirror: true, isForLoaded: true } : []));
  const isLocal = isLoopback(new URL(`http://${registry}`));
  const isOwn = server === undefined || [registry, serverOf(registry)].some((host) => server.base === `https://${host}/v2`);
  return [...loaded, ...mirrors, ...(isOwn ? usual.filter(({ isMirror }) => !(isMirror && isLocal)) : [server])];
}

/** Like `resolveImage`, where reading a manifest takes a request. */
export async function resolveRemoteImage(
  manifest: string,
  architecture: string,
  read: (entry: Descriptor) => Promise<string>,
): Promise<ResolvedImage> {
  const search = searchImage(manifest, architecture);
  let step = search.next("");
  while (step.done !== true) step = search.next(await read(step.value));
  return step.value;
}

export class RegistryClient {
  readonly #sessions: readonly RegistrySession[];

  constructor(
    private readonly reference: ImageReference,
    hosts: readonly RegistryHost[],
    credentials: RegistryCredentials | undefined,
    certificatesDirectory?: string,
  ) {
    this.#sessions = hosts.map((host) => {
      const isTrusted = !host.isMirror || host.forwardsCredentials === true;
      return new RegistrySession(host, reference.repository, isTrusted ? credentials : undefined, certificatesDirectory);
    });
  }

  static open(reference: ImageReference, credentials: RegistryCredentials | undefined, settings: RegistrySettings): RegistryClient {
    const {
      mirrors = [],
      mirrorsForwardCredentials = false,
      certificatesDirectory,
      insecureRegistries = [],
      directRegistries = [],
    } = settings;
    const { registry } = reference;
    const hubMirrors = registry === "docker.io" ? (settings.dockerHubMirrors ?? []) : [];
    const hasCA = readRegistryCertificates(serverOf(registry), certificatesDirectory).ca !== undefined;
    const hosts = hostsFor(registry, [...mirrors, ...hubMirrors], hasCA).map((host, position) => {
      if (host.isMirror) return { ...host, forwardsCredentials: mirrorsForwardCredentials && position < mirrors.length };
      return isListed(registry, insecureRegistries) ? { ...host, isInsecure: true } : host;
    });
    const isDirect = directRegistries.length === 0 || isListed(registry, directRegistries) || isLoopback(new URL(`http://${registry}`));
    const usual = hosts.filter(({ isMirror }) => isMirror || isDirect);
    const file = readHostsFile(registry, certificatesDirectory);
    return new RegistryClient(
      reference,
      file === undefined ? usual : applyHostsFile(registry, file, usual),
      credentials,
      certificatesDirectory,
    );
  }

  /** A client of a registry that serves the images of another, as one of docker's registry-mirrors does. `base` is its URL. */
  static openAt(
    base: string,
    reference: ImageReference,
    credentials: RegistryCredentials | undefined,
    settings: RegistrySettings,
  ): RegistryClient {
    const url = new URL(base);
    const isInsecure = url.protocol === "https:" && isListed(url.host, settings.insecureRegistries ?? []);
    return new RegistryClient(reference, [{ base, isMirror: false, isInsecure }], credentials, settings.certificatesDirectory);
  }

  /** The first host is a mirror, so a download is cheap to repeat. */
  get isNear(): boolean {
    return this.#sessions.find(({ host }) => !host.isForLoaded)?.host.isMirror === true;
  }

  /** Closes all connections, including those of unread bodies. */
  async close(): Promise<void> {
    await Promise.all(this.#sessions.map((session) => session.close()));
  }

  /** The digest of a manifest, by a HEAD request, which does not count against Docker Hub's pull limit. Undefined if none is reported. */
  manifestDigest(tagOrDigest: string, signal: AbortSignal): Promise<string | undefined> {
    return retrying(signal, async () => {
      const response = await this.#send(`manifests/${tagOrDigest}`, { method: "HEAD", headers: { accept }, signal });
      await response.body.dump();
      return headerOf(response, "docker-content-digest");
    });
  }

  /** Throws RuntimeError: NOT_FOUND if no host has it, FAILED_PRECONDITION for a wrong digest, UNKNOWN otherwise. */
  manifest(tagOrDigest: string, signal: AbortSignal): Promise<FetchedManifest> {
    return retrying(signal, async () => {
      if (tagOrDigest.includes(":") && !isSha256(tagOrDigest))
        throw new RuntimeError("UNKNOWN", `unsupported digest ${JSON.stringify(tagOrDigest)}`);
      const response = await this.#send(`manifests/${tagOrDigest}`, { method: "GET", headers: { accept }, signal });
      const body = await readBody(response, manifestBytesMax);
      const digest = digestOf(createHash("sha256").update(body));
      const expected = tagOrDigest.includes(":") ? tagOrDigest : headerOf(response, "docker-content-digest");
      if (expected?.startsWith("sha256:") && expected !== digest)
        throw new RuntimeError("FAILED_PRECONDITION", `manifest digest mismatch: expected ${expected}, got ${digest}`);
      return { digest, mediaType: headerOf(response, "content-type")?.split(";")[0] ?? "", body };
    });
  }

  /** The bytes of a blob. The digest is verified at the end: the bytes count only if the iteration completes. */
  stream(blob: Descriptor, signal: AbortSignal): AsyncGenerator<Buffer> {
    return this.#resume(blob, 0, createHash("sha256"), signal);
  }

  /** Downloads a blob to `file`, which appears when it is complete and verified. Processes that want the same file share the download. */
  download(blob: Descriptor, file: string, signal: AbortSignal): Promise<void> {
    const part = `${file}.part`;
    const work = async (): Promise<void> => {
      if (sizeOf(part) > blob.size) rmSync(part, { force: true });
      const start = sizeOf(part);
      try {
        await this.#append(blob, part, start, signal);
        await publishTree(part, file);
      } catch (error) {
        // Another process took the download over and finished it.
        if (existsSync(file)) return;
        if (!isRuntimeError(error, "FAILED_PRECONDITION")) throw error;
        rmSync(part, { force: true });
        // What an earlier attempt left may have been the damaged part.
        if (start === 0) throw error;
        await work();
      }
    };
    return shareWork(`${file}.work`, { isDone: () => existsSync(file), work, signal });
  }

  /** Writes at explicit positions and never truncates, so that a second writer of the same blob does no harm. */
  async #append(blob: Descriptor, part: string, start: number, signal: AbortSignal): Promise<void> {
    const hash = createHash("sha256");
    const descriptor = openSync(part, constants.O_WRONLY | constants.O_CREAT, 0o644);
    try {
      if (start > 0) for await (const chunk of createReadStream(part, { end: start - 1 })) hash.update(chunk as Buffer);
      let position = start;
      for await (const chunk of this.#resume(blob, start, hash, signal)) {
        for (let at = 0; at < chunk.length;) at += writeSync(descriptor, chunk, at, chunk.length - at, position + at);
        position += chunk.length;
      }
    } finally {
      closeSync(descriptor);
    }
  }

  /** H1, H3. `hash` has seen the bytes before `start`. */
  async *#resume({ digest, size }: Descriptor, start: number, hash: Hash, signal: AbortSignal): AsyncGenerator<Buffer> {
    for (let position = start, failures = 0; position < size;) {
      try {
        const { offset, response } = await this.#openBlob(digest, position, signal);
        let received = offset;
        for await (const chunk of chunksOf(response)) {
          const fresh = chunk.subarray(position - received);
          received += chunk.length;
          if (received > size) throw new RuntimeError("FAILED_PRECONDITION", `blob ${digest} is larger than its ${size} bytes`);
          if (fresh.length === 0) continue;
          hash.update(fresh);
          position = received;
          failures = 0;
          yield fresh;
        }
        if (position < size) throw new RegistryError(`blob ${digest} ended after ${received} of ${size} bytes`, { isTransient: true });
      } catch (error) {
        await backOff(error, ++failures, signal);
      }
    }
    const actual = digestOf(hash);
    if (actual === digest) return;
    const words = `failed commit on ref "layer-${digest}": unexpected commit digest ${actual}, expected ${digest}: failed precondition`;
    throw new RuntimeError("FAILED_PRECONDITION", `failed to copy: ${words}`);
  }

  async #openBlob(digest: string, from: number, signal: AbortSignal): Promise<{ offset: number; response: RegistryResponse }> {
    const response = await this.#send(`blobs/${digest}`, { method: "GET", headers: from > 0 ? { range: `bytes=${from}-` } : {}, signal });
    return { offset: response.statusCode === 206 ? from : 0, response };
  }

  async #send(path: string, options: RegistryRequest): Promise<RegistryResponse> {
    const { registry, repository } = this.reference;
    let failure: unknown = new RuntimeError("UNKNOWN", "no registry host is configured");
    let isVerdict = false;
    for (const session of this.#sessions) {
      const { isMirror, forwardsCredentials = false, isForLoaded = false, configured } = session.host;
      if (configured?.resolves === false && /^manifests\/[^:]+$/.test(path)) continue;
      const query = isMirror || configured ? `?ns=${encodeURIComponent(registry)}${isForLoaded ? "&loaded" : ""}` : "";
      try {
        return await session.send(`${configured ? "" : "/v2"}/${repository}/${path}${query}`, options);
      } catch (error) {
        options.signal.throwIfAborted();
        if (isForLoaded) continue;
        if (hasResponse(error)) {
          // A pull-through mirror has asked the registry, with retries. A lab's node usually cannot reach the registry itself.
          isVerdict = forwardsCredentials;
          failure = isVerdict ? new RegistryError(error.message, { status: error.status, isTransient: false }) : error;
        } else if (!(failure instanceof RegistryError)) failure = error;
        else if (!isVerdict) {
          const isTransient = failure.isTransient || (error instanceof RegistryError && error.isTransient);
          failure = new RegistryError(`${failure.message}; ${(error as Error).message}`, { status: failure.status, isTransient });
        }
      }
    }
    throw failure;
  }
}

const hasResponse = (error: unknown): error is RegistryError & { status: number } =>
  error instanceof RegistryError && error.status !== undefined;

const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

const digestOf = (hash: Hash): string => `sha256:${hash.digest("hex")}`;

async function retrying<T>(signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
  for (let failures = 1; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      await backOff(error, failures, signal);
    }
  }
}

/** Throws `error` if it is not to be retried. */
async function backOff(error: unknown, failures: number, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const delayMs = planRetry(error, failures);
  if (delayMs === undefined) throw error;
  await sleep(delayMs, undefined, { signal });
}
