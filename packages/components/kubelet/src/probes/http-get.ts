// One GET as probes and hooks make it. Upstream: pkg/probe/http.
import { startDeadline } from "@lenj/base";
import type { corev1, IntOrString } from "@lenj/proto/k8s";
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
  const number = Number(port);
  if (!Number.isInteger(number) || number < 1 || number > 65535)
    throw new Error(`couldn't find port: ${JSON.stringify(port)} in container ports`);
  return number;
}

export interface GetTarget {
  readonly container: corev1.Container;
  readonly podIP: string;
}

/**
 * The status code and the start of the body; rejects in Go's words. Redirects are followed on the same host; one that leads
 * elsewhere is the final response, because a pod must not redirect the node's requests to other hosts.
 */
export async function getHTTP(
  network: ProbeNetwork,
  action: corev1.HTTPGetAction,
  target: GetTarget,
  options: { timeoutMs: number; userAgent: string },
): Promise<{ code: number; body: string }> {
  const scheme = (action.scheme ?? "HTTP").toLowerCase();
  const host = action.host === undefined || action.host === "" ? target.podIP : action.host;
  const port = resolvePort(action.port, target.container);
  const path = action.path === undefined || action.path === "" ? "/" : action.path.startsWith("/") ? action.path : `/${action.path}`;
  const first = `${scheme}://${formatHost(host)}:${port}${path}`;
  const headers: Record<string, string> = { "user-agent": options.userAgent, accept: "*/*", connection: "close" };
  for (const header of action.httpHeaders ?? []) {
    if (header.value === "" && ["user-agent", "accept"].includes(header.name.toLowerCase())) delete headers[header.name.toLowerCase()];
    else headers[header.name.toLowerCase()] = header.value;
  }
  const deadline = startDeadline(network.clock, options.timeoutMs);
  return await follow(first, (url) => getOnce(network, url, headers, deadline.signal)).finally(() => deadline.cancel());
}

async function follow(first: string, get: (url: string) => Promise<ProbeReply>): Promise<ProbeReply> {
  let url = first;
  for (let redirects = 0; ; redirects += 1) {
    const reply = await get(url);
    const next = redirectOf(url, reply);
    if (next === undefined || next.hostname !== new URL(first).hostname) return reply;
    if (redirects + 1 >= redirectsMax) throw new Error(`Get ${JSON.stringify(next.href)}: stopped after ${redirectsMax} redirects`);
    url = next.href;
  }
}

function redirectOf(url: string, reply: ProbeReply): URL | undefined {
  if (!redirectCodes.has(reply.code) || reply.location === undefined || reply.location === "") return undefined;
  try {
    const next = new URL(reply.location, url);
    return next.protocol === "http:" || next.protocol === "https:" ? next : undefined;
  } catch {
    throw new Error(`Get ${JSON.stringify(url)}: failed to parse Location header ${JSON.stringify(reply.location)}`);
  }
}

async function getOnce(
  network: ProbeNetwork,
  url: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<ProbeReply> {
  const { protocol, hostname, port: given, pathname, search } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  const port = given === "" ? (protocol === "https:" ? 443 : 80) : Number(given);
  try {
    return await network.get({ protocol, host, port, path: `${pathname}${search}`, headers, signal });
  } catch (error) {
    const why = signal.aborted
      ? "context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
      : describeConnectError(error as Error, host, port);
    throw new Error(`Get ${JSON.stringify(url)}: ${why}`, { cause: error });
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
  if (error.code === "ECONNRESET") return "EOF";
  return error.message;
}

export function formatHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}
