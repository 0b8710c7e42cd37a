// HTTP over TCP. Each request has its own connection, and each message is one packet. Lost packets are retransmitted with Linux's timeouts.
import { delay, startDeadline } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { actsOnResponse, type HTTPFaultParameters } from "@lenj/faults";
import { editMessage, type Message, matchesRequest, matchesResponse } from "@lenj/faults/effects/http";
import { untilAborted } from "@lenj/shell/cancellation";
import { type Client, resolveHost } from "./dns.js";
import { type Handler, type HTTPRequest, type HTTPResponse, NetworkError } from "./messages.js";
import type { Host, NetworkNamespace, Route } from "./network.js";
import type { Packet } from "./nft-rule.js";

export interface FetchOptions {
  readonly method?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | undefined;
  /** Default, and for 0: five minutes. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

const defaultTimeoutMs = 300_000;
const synTimeoutsMs = [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 64_000];
const retransmitMsMin = 200;
const retransmitMsMax = 120_000;
const arpTimeoutMs = 3_000;

export function parseURL(text: string): URL {
  const whole = text.includes("://") ? text : `http://${text}`;
  if (!URL.canParse(whole)) throw new NetworkError("EINVAL", `invalid URL ${JSON.stringify(text)}`);
  const url = new URL(whole);
  if (url.protocol !== "http:") throw new NetworkError("EINVAL", `simulated pods support only http: URLs, not ${url.protocol}`);
  return url;
}

/** Rejects with NetworkError, or with the reason of the signal. */
export async function fetchHTTP(client: Client, url: string, options: FetchOptions = {}): Promise<HTTPResponse> {
  const { host, hostname, port, pathname, search } = parseURL(url);
  const { method = "GET", body = "" } = options;
  const deadline = startDeadline(client.clock, options.timeoutMs || defaultTimeoutMs, options.signal);
  const { signal } = deadline;
  try {
    const { route, handler } = await connect(client, hostname, Number(port || 80), signal);
    const exchange: Handler = async (request) => {
      await transmit(client, route, "request", signal);
      const served = intercept(route.server, route.received.port, request, handler).catch(() => undefined);
      const response = await untilAborted(signal, served);
      await transmit(client, route, "reply", signal);
      if (response === undefined) throw new NetworkError("ECONNRESET", host);
      return response;
    };
    const headers = { host, ...headersOf(Object.entries(options.headers ?? {})) };
    const request = { method, url: pathname + search, headers, body, from: route.received.source };
    return await (route.hosts.length === 0
      ? exchange(request)
      : untilAborted(signal, intercept(route.client, route.sent.port, request, exchange)));
  } catch (error) {
    options.signal?.throwIfAborted();
    throw signal.aborted ? new NetworkError("ETIMEDOUT", host) : error;
  } finally {
    deadline.cancel();
  }
}

export async function connect(
  client: Client,
  host: string,
  port: number,
  signal: AbortSignal,
): Promise<{ route: Route; handler: Handler }> {
  const { network } = client.namespace.host;
  const destination = await resolveHost(client, host, signal);
  const tracked = new Map<Host, Packet>();
  for (const timeoutMs of synTimeoutsMs) {
    const route = network.route(client.namespace, { protocol: "tcp", destination, port }, tracked);
    const roundTripMs = route === undefined ? Infinity : network.delayMs(route, "request") + network.delayMs(route, "reply");
    if (route === undefined || roundTripMs === Infinity) {
      await delay(client.clock, timeoutMs, signal);
      continue;
    }
    await delay(client.clock, roundTripMs + (route.error === "EHOSTUNREACH" ? arpTimeoutMs : 0), signal);
    const handler = route.server.listeners.get(route.received.port);
    if (route.error !== undefined || handler === undefined) throw new NetworkError(route.error ?? "ECONNREFUSED", `${destination}:${port}`);
    return { route, handler };
  }
  throw new NetworkError("ETIMEDOUT", `${destination}:${port}`);
}

async function transmit({ clock, namespace }: Client, route: Route, direction: "request" | "reply", signal: AbortSignal): Promise<void> {
  for (let timeoutMs = retransmitMsMin; ; timeoutMs = Math.min(timeoutMs * 2, retransmitMsMax)) {
    const delayMs = namespace.host.network.delayMs(route, direction);
    if (delayMs !== Infinity) return await delay(clock, delayMs, signal);
    await delay(clock, timeoutMs, signal);
  }
}

/** Applies the HTTP faults of a pod, oldest first. */
async function intercept(pod: NetworkNamespace, port: number, request: HTTPRequest, next: Handler): Promise<HTTPResponse> {
  if (pod.faults.size === 0) return await next(request);
  const encode = ({ headers, body }: HTTPRequest | HTTPResponse, code: number): Message => ({
    ...request,
    code,
    headers: Object.entries(headers),
    body: encodeUTF8(body),
  });
  const apply = async (original: Message, faults: readonly HTTPFaultParameters[]) => {
    let message = original;
    for (const fault of faults) {
      if (fault.abort) throw new NetworkError("ECONNRESET", request.headers["host"] ?? "");
      if (fault.delayMs !== undefined) await delay(pod.host.network.clock, fault.delayMs);
      message = editMessage(message, fault);
    }
    return { ...message, headers: headersOf(message.headers), body: decodeUTF8(message.body ?? new Uint8Array()) };
  };
  const sent = encode(request, 0);
  const faults = [...pod.faults].flatMap((fault) =>
    fault.type === "http-fault" && fault.port === port && matchesRequest(fault, sent) ? [fault] : [],
  );
  const forRequest = faults.filter((fault) => !actsOnResponse(fault));
  const response = await next({ ...request, ...(await apply(sent, forRequest)) });
  const received = encode(response, response.status);
  const forResponse = faults.filter((fault) => matchesResponse(fault, received));
  const { code, headers, body } = await apply(received, forResponse);
  return { status: code, headers, body };
}

/** Names are put in lower case, and repeated headers are joined. */
export function headersOf(entries: readonly (readonly [string, unknown])[]): Record<string, string> {
  const headers = new Map<string, string>();
  for (const [given, value] of entries) {
    const name = given.toLowerCase();
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : `${value}`);
  }
  return Object.fromEntries(headers);
}
