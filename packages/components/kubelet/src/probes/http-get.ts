// One GET as probes and hooks make it. Upstream: pkg/probe/http.
import { startDeadline } from "@lenj/base";
import type { corev1, IntOrString } from "@lenj/proto/k8s";
import { type Header, requestHeaders, requestTarget, type Sender } from "./core/http-request.js";
import type { ProbeNetwork, ProbeReply } from "./prober.js";

/** The most that is read of a response body, which may be endless. */
export const bodyBytesMax = 10 * 1024;
const redirectsMax = 10;
const redirectCodes = new Set([301, 302, 303, 307, 308]);

/** The number of a port given as such or by the name the container gave it. */
export function resolvePort(port: IntOrString, container: corev1.Container): number {
  if (typeof port === "number") return port;
  const named = (container.ports ?? []).find((candidate) => candidate.name === port);
  if (named !== undefined) return named.containerPort;
  // The API accepts only names with a letter, so upstream's attempt to read one as a number fails.
  throw new Error(`strconv.Atoi: parsing ${JSON.stringify(port)}: invalid syntax`);
}

export interface GetTarget {
  readonly container: corev1.Container;
  readonly podIP: string;
}

/** Throws for an unknown port, and for a host that no URL can have, such as one with a scheme or a port. */
export function originOf({ scheme = "HTTP", host, port }: corev1.HTTPGetAction, { podIP, container }: GetTarget): string {
  const origin = `${scheme.toLowerCase()}://${formatHost(host || podIP)}:${resolvePort(port, container)}`;
  if (host && (host.includes("/") || !URL.canParse(origin))) throw new Error(`parse ${JSON.stringify(origin)}: invalid host`);
  return origin;
}

/**
 * The status code and the start of the body; rejects in Go's words. Redirects are followed on the same host; one that leads
 * elsewhere is the final response, because a pod must not redirect the node's requests to other hosts.
 */
export async function getHTTP(
  network: ProbeNetwork,
  action: corev1.HTTPGetAction,
  target: GetTarget,
  options: { timeoutMs: number; sender: Sender; signal?: AbortSignal | undefined },
): Promise<ProbeReply> {
  const first = { origin: originOf(action, target), path: requestTarget(action.path ?? "") };
  const headers = requestHeaders(action.httpHeaders ?? [], options.sender);
  const deadline = options.timeoutMs === 0 ? undefined : startDeadline(network.clock, options.timeoutMs, options.signal);
  const signal = deadline?.signal ?? options.signal ?? new AbortController().signal;
  return await follow({ ...first, headers }, (hop) => getOnce(network, hop, options.sender, signal)).finally(() => deadline?.cancel());
}

/** An HTTPS request reached a server that speaks plain HTTP. */
export class PlainHTTPError extends Error {
  override readonly name = "PlainHTTPError";
}

/** One request of a chain of redirects. The path is apart from the origin, because a URL would normalize it. */
interface Hop {
  readonly origin: string;
  readonly path: string;
  readonly headers: readonly Header[];
}

async function follow(first: Hop, get: (hop: Hop) => Promise<ProbeReply>): Promise<ProbeReply> {
  let hop = first;
  for (let redirects = 0; ; redirects += 1) {
    const reply = await get(hop);
    const next = redirectOf(hop.origin + hop.path, reply);
    if (next === undefined || next.hostname !== new URL(first.origin).hostname) return reply;
    if (redirects + 1 >= redirectsMax) throw new Error(`Get ${JSON.stringify(reply.location)}: stopped after ${redirectsMax} redirects`);
    // Only a relative redirect keeps a custom Host.
    const isAbsolute = URL.canParse(reply.location ?? "");
    const headers = hop.headers.filter(([name]) => name !== "Referer" && !(isAbsolute && name === "Host"));
    const isDowngrade = hop.origin.startsWith("https:") && next.protocol === "http:";
    const own = first.headers.find(([name]) => name === "Referer");
    if (own !== undefined || !isDowngrade) headers.push(own ?? ["Referer", hop.origin + hop.path]);
    hop = { origin: next.origin, path: next.pathname + next.search, headers };
  }
}

function redirectOf(url: string, reply: ProbeReply): URL | undefined {
  if (!redirectCodes.has(reply.code) || reply.location === undefined || reply.location === "") return undefined;
  const invalid = /^[^?#]*?(%(?![0-9a-f]{2})[^?#]{0,2})/i.exec(reply.location)?.[1];
  const problem = `Get ${JSON.stringify(url)}: failed to parse Location header ${JSON.stringify(reply.location)}`;
  if (invalid !== undefined)
    throw new Error(`${problem}: parse ${JSON.stringify(reply.location)}: invalid URL escape ${JSON.stringify(invalid)}`);
  try {
    const next = new URL(reply.location, url);
    return next.protocol === "http:" || next.protocol === "https:" ? next : undefined;
  } catch {
    throw new Error(problem);
  }
}

/** How OpenSSL reports a response that is no TLS record. */
const notTLS = ["ERR_SSL_WRONG_VERSION_NUMBER", "ERR_SSL_PACKET_LENGTH_TOO_LONG", "ERR_SSL_RECORD_LAYER_FAILURE"];

async function getOnce(
  network: ProbeNetwork,
  { origin, path, headers: own }: Hop,
  sender: Sender,
  signal: AbortSignal,
): Promise<ProbeReply> {
  const { protocol, hostname, port: given } = new URL(origin);
  const host = hostname.replace(/^\[|\]$/g, "");
  const port = given === "" ? (protocol === "https:" ? 443 : 80) : Number(given);
  const headers: readonly Header[] = own[0]?.[0] === "Host" ? own : [["Host", origin.slice(`${protocol}//`.length)], ...own];
  try {
    const invalid = headers.find(([, value]) => /[^\t -~\x80-\uffff]/.test(value));
    if (invalid !== undefined) throw new Error(`net/http: invalid header field value for "${invalid[0]}"`);
    return await network.get({ protocol, host, port, path, headers, sender, signal });
  } catch (error) {
    const request = `Get ${JSON.stringify(origin + path)}`;
    if (notTLS.includes((error as NodeJS.ErrnoException).code ?? ""))
      throw new PlainHTTPError(`${request}: http: server gave HTTP response to HTTPS client`, { cause: error });
    const why = signal.aborted
      ? "context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
      : describeConnectError(error as Error, host, port);
    throw new Error(`${request}: ${why}`, { cause: error });
  }
}

const goWords: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connect: connection refused",
  EHOSTUNREACH: "connect: no route to host",
  ENETUNREACH: "connect: network is unreachable",
  ETIMEDOUT: "i/o timeout",
};

export function describeConnectError(error: NodeJS.ErrnoException, host: string, port: number): string {
  const words = goWords[error.code ?? ""];
  if (words !== undefined) return `dial tcp ${formatHost(host)}:${port}: ${words}`;
  if (error.code === "ENOTFOUND") return `dial tcp: lookup ${host}: no such host`;
  if (error.code === "ECONNRESET") return "EOF";
  return error.message;
}

export function formatHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}
