// HTTP requests to one registry or mirror during one pull: scheme, redirects and authorization. Retries are the caller's.
//
// Owns:  connections and tokens, by origin.
// S1. Credentials go only to the host they are for and to the token service it names, never to the target of a redirect.
// S2. The registry's CAs also count for its token service and for the targets of its redirects, as with containerd.
// Source: OCI distribution specification; docker's token authentication.

import { lookup } from "node:dns";
import { STATUS_CODES } from "node:http";
import { readWhole } from "@lenj/base";
import type { Dispatcher } from "undici";
import { parseChallenges } from "../../core/auth-challenges.js";
import { RuntimeError } from "../../core/errors.js";
import { parseRetryAfter, parseServerMessage, RegistryError } from "../../core/registry-responses.js";
import loadUndici from "./http-library.cjs";
import { readRegistryCertificates } from "./registry-certificates.js";
import { proxyFor, RegistryConnections } from "./registry-connections.js";

export interface RegistryCredentials {
  readonly username: string;
  readonly password: string;
  readonly identityToken: string;
  readonly registryToken: string;
}

export interface RegistryHost {
  /** "https://registry-1.docker.io" */
  readonly base: string;
  readonly isMirror: boolean;
  /** HTTPS is tried without verifying the certificate, then plain HTTP, whatever the scheme of `base`. */
  readonly isInsecure?: boolean;
  /** A mirror that pulls on the node's behalf. It receives the pull's username and password with every request. */
  readonly forwardsCredentials?: boolean;
  /** Such a mirror is asked only for the images that were loaded into it. */
  readonly isForLoaded?: boolean;
  /** Of a host of a hosts.toml, whose `base` includes "/v2" or what replaces it. */
  readonly configured?: { readonly resolves: boolean; readonly ca: string | undefined };
}

export interface RegistryRequest {
  readonly method: "GET" | "HEAD" | "POST";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal: AbortSignal;
}

export type RegistryResponse = Dispatcher.ResponseData;

const redirectsMax = 10;
/** A registry that sends nothing for this long is treated like a broken connection. */
const silenceMsMax = 60_000;
const smallBodyBytesMax = 1024 * 1024;
const brokenConnection = ["ECONNRESET", "EPIPE", "ETIMEDOUT", "UND_ERR_SOCKET"];

export class RegistrySession {
  readonly #connections = new Map<string, RegistryConnections>();
  readonly #authorizations = new Map<string, string>();
  readonly #host: string;
  /** Undefined until an insecure registry has responded with one of the schemes. */
  #base: string | undefined;

  constructor(
    readonly host: RegistryHost,
    private readonly repository: string,
    private readonly credentials: RegistryCredentials | undefined,
    private readonly certificatesDirectory: string | undefined,
  ) {
    // As written: a URL would drop port 80 or 443, which matters for the other scheme and for the certificate directory.
    this.#host = host.base.split("/")[2] ?? "";
    this.#base = host.isInsecure === true ? undefined : host.base.split("/", 3).join("/");
    const basic = basicOf(credentials);
    if (host.forwardsCredentials === true && basic !== undefined) this.#authorizations.set(new URL(host.base).origin, basic);
  }

  /** Resolves with a successful response, whose body the caller must consume. Rejects with RegistryError otherwise. */
  async send(path: string, options: RegistryRequest): Promise<RegistryResponse> {
    const { url, response } = await this.#sendWithScheme(path, options);
    const { statusCode } = response;
    if (statusCode >= 200 && statusCode < 300) return response;
    throw await errorOf(response, (status, message) => {
      // A mirror's message is a complete account of its own pull.
      if (this.host.isMirror && message !== "")
        return statusCode === 404 && !message.includes("not found") ? `not found: ${message}` : message;
      if (statusCode === 404) return `${url}: not found${message && `: ${message}`}`;
      if (statusCode === 401 || statusCode === 403)
        return `pull access denied, repository does not exist or may require authorization: server message: ${message || status}`;
      return `unexpected status from ${options.method} request to ${url}: ${status}${message && `: server message: ${message}`}`;
    });
  }

  /** Closes all connections, including those of unread bodies. */
  async close(): Promise<void> {
    await Promise.all([...this.#connections.values()].map((connections) => connections.close()));
  }

  async #sendWithScheme(path: string, options: RegistryRequest): Promise<{ url: string; response: RegistryResponse }> {
    const prefix = new URL(this.host.base).pathname.replace(/\/$/, "");
    const sendTo = async (base: string): Promise<{ url: string; response: RegistryResponse }> => ({
      url: `${base}${prefix}${path.split("?")[0]}`,
      response: await this.#follow(new URL(`${base}${prefix}${path}`), options, true),
    });
    try {
      return await sendTo(this.#base ?? `https://${this.#host}`);
    } catch (error) {
      if (this.#base !== undefined || !(error instanceof RegistryError)) throw error;
      // A server that was too slow for TLS says nothing useful to plain HTTP.
      const isSlow = (error.cause as NodeJS.ErrnoException | undefined)?.code === "UND_ERR_CONNECT_TIMEOUT";
      return sendTo(`http://${this.#host}`).catch((plain: unknown) =>
        Promise.reject(isSlow && plain instanceof RegistryError ? error : plain),
      );
    }
  }

  /** Follows redirects. With `authorizes`, it also meets the challenge of each origin, once. */
  async #follow(first: URL, options: RegistryRequest, authorizes: boolean): Promise<RegistryResponse> {
    const challenged = new Set<string>();
    for (let url = first, redirects = 0; redirects <= redirectsMax;) {
      const { authorization: given, ...headers } = options.headers ?? {};
      const authorization = authorizes ? this.#authorizations.get(url.origin) : url.origin === first.origin ? given : undefined;
      const response = await this.#request(url, { ...options, headers: authorization ? { ...headers, authorization } : headers });
      this.#base ??= first.origin;
      const location = [301, 302, 303, 307, 308].includes(response.statusCode) ? headerOf(response, "location") : undefined;
      if (location !== undefined) {
        url = new URL(location, url);
        redirects++;
      } else {
        if (response.statusCode !== 401 || !authorizes || challenged.has(url.origin)) return response;
        challenged.add(url.origin);
        const isOwn = url.host === first.host && (url.protocol === first.protocol || url.protocol === "https:");
        const next = await this.#meetChallenge(response, isOwn ? this.credentials : undefined, options.signal);
        if (next === undefined || next === authorization) return response;
        this.#authorizations.set(url.origin, next);
      }
      await response.body.dump();
    }
    throw new RuntimeError("UNKNOWN", `${first.origin}${first.pathname}: stopped after ${redirectsMax} redirects`);
  }

  async #request(url: URL, { method, headers, body, signal }: RegistryRequest): Promise<RegistryResponse> {
    const { dispatcher } = this.#connectionsTo(url);
    // A pull-through mirror responds when it has the whole image, however long that takes.
    const timeoutMs = this.host.forwardsCredentials === true ? 0 : this.host.isMirror ? 5 * silenceMsMax : silenceMsMax;
    try {
      const response = await loadUndici().request(url, {
        method,
        signal,
        dispatcher,
        body: body ?? null,
        headersTimeout: timeoutMs,
        bodyTimeout: silenceMsMax,
        headers: { "user-agent": "lenj/0.1", ...headers },
      });
      // A reader of the body sees its errors. An unread body must not crash the process.
      response.body.on("error", () => {});
      return response;
    } catch (error) {
      signal.throwIfAborted();
      // The query of a redirect's target is often a signature.
      const what = `${method[0]}${method.slice(1).toLowerCase()} "${url.origin}${url.pathname}"`;
      const isTransient = brokenConnection.includes((error as NodeJS.ErrnoException).code ?? "");
      const proxy = proxyFor(url)?.replace(/\/\/.*@/, "//");
      const route = proxy === undefined ? "" : ` (through the proxy ${proxy})`;
      throw new RegistryError(`failed to do request: ${what}: ${describeNetworkError(error)}${route}`, { isTransient, cause: error });
    }
  }

  /** S2. */
  #connectionsTo(url: URL): RegistryConnections {
    const known = this.#connections.get(url.host);
    if (known !== undefined) return known;
    const own = readRegistryCertificates(this.#host, this.certificatesDirectory);
    const other = url.host === this.#host ? undefined : readRegistryCertificates(url.host, this.certificatesDirectory);
    const authorities = [own.ca, other?.ca, this.host.configured?.ca].filter((ca) => ca !== undefined).join("\n");
    const tls = { client: other?.client ?? own.client, isInsecure: this.host.isInsecure === true };
    // A hosts.toml may name a container, also one below localhost.
    const connections = new RegistryConnections(authorities || undefined, process.env, tls, this.host.configured && lookup);
    this.#connections.set(url.host, connections);
    return connections;
  }

  /** The Authorization header that meets a challenge: a token where one is offered, or else the password. */
  async #meetChallenge(
    response: RegistryResponse,
    credentials: RegistryCredentials | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const challenges = parseChallenges(headerOf(response, "www-authenticate") ?? "");
    const bearer = challenges.find(({ scheme }) => scheme === "bearer");
    if (bearer !== undefined && credentials?.registryToken) return `Bearer ${credentials.registryToken}`;
    const basic = basicOf(credentials);
    const { realm, service = "", scope = `repository:${this.repository}:pull` } = bearer?.parameters ?? {};
    if (realm === undefined) return challenges.some(({ scheme }) => scheme === "basic") ? basic : undefined;
    if (!URL.canParse(realm)) throw new RuntimeError("UNKNOWN", `failed to authorize: invalid token service ${JSON.stringify(realm)}`);

    const url = new URL(realm);
    let options: RegistryRequest = { method: "GET", headers: basic === undefined ? {} : { authorization: basic }, signal };
    if (credentials?.identityToken) {
      const form = { grant_type: "refresh_token", service, client_id: "lenj", scope, refresh_token: credentials.identityToken };
      const headers = { "content-type": "application/x-www-form-urlencoded" };
      options = { method: "POST", headers, body: new URLSearchParams(form).toString(), signal };
    } else {
      if (service !== "") url.searchParams.set("service", service);
      url.searchParams.set("scope", scope);
    }
    return `Bearer ${await readToken(await this.#follow(url, options, false))}`;
  }
}

async function readToken(response: RegistryResponse): Promise<string> {
  const prefix = "failed to authorize: failed to fetch oauth token";
  if (response.statusCode !== 200)
    throw await errorOf(response, (status, message) => `${prefix}: unexpected status: ${status}${message && `: ${message}`}`);
  const text = (await readBody(response, smallBodyBytesMax)).toString("utf8");
  let token: unknown;
  try {
    const parsed = JSON.parse(text) as { token?: unknown; access_token?: unknown };
    token = parsed.token || parsed.access_token;
  } catch {
    // Reported below, without the text, which may be a secret.
  }
  if (typeof token !== "string") throw new RuntimeError("UNKNOWN", `${prefix}: no token in response`);
  return token;
}

async function errorOf(response: RegistryResponse, format: (status: string, message: string) => string): Promise<RegistryError> {
  const { statusCode: status } = response;
  const body = await readBody(response, smallBodyBytesMax).catch(() => "");
  const retryAfterMs = parseRetryAfter(headerOf(response, "retry-after"), Date.parse(headerOf(response, "date") ?? "") || Date.now());
  const message = format(`${status} ${STATUS_CODES[status] ?? ""}`.trim(), parseServerMessage(body.toString("utf8")));
  return new RegistryError(retryAfterMs ? `${message} (retry after ${Math.ceil(retryAfterMs / 1_000)}s)` : message, {
    status,
    retryAfterMs,
  });
}

/** The chunks of a body. Throws a transient RegistryError if the connection breaks. */
export async function* chunksOf(response: RegistryResponse): AsyncGenerator<Buffer> {
  try {
    yield* response.body;
  } catch (error) {
    throw new RegistryError(`failed to read the registry's response: ${describeNetworkError(error)}`, { isTransient: true, cause: error });
  }
}

export const readBody = (response: RegistryResponse, bytesMax: number): Promise<Buffer> =>
  readWhole(chunksOf(response), bytesMax, () => new RuntimeError("UNKNOWN", `the registry's response is larger than ${bytesMax} bytes`));

export function headerOf(response: RegistryResponse, name: string): string | undefined {
  const value = response.headers[name];
  return Array.isArray(value) ? value.join(", ") : value;
}

function basicOf(credentials: RegistryCredentials | undefined): string | undefined {
  if (credentials === undefined || credentials.username + credentials.password === "") return undefined;
  return `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString("base64")}`;
}

function describeNetworkError(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describeNetworkError).join(", ");
  const { code = "", message, reason } = error as NodeJS.ErrnoException & { reason?: string };
  // Go's words, which people search for. OpenSSL says "wrong version number".
  if (/^(ERR_SSL_|EPROTO)/.test(code) && /wrong version number|packet length too long/.test(message))
    return "http: server gave HTTP response to HTTPS client (to allow that, name the registry in LENJ_INSECURE_REGISTRIES: for pods when you start the lab, for `lenj image pull` when you run it)";
  return (code.startsWith("ERR_SSL_") && reason) || message || code;
}
