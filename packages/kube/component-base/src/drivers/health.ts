// The small server for health checks and metrics.

import { createServer as createHTTPServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createHTTPSServer } from "node:https";
import { closerOf, closingOnTimeout, listen, serverTimeouts } from "@lenj/base";
import { type JournalReader, journalPath } from "@lenj/base/journal";
import type { Registry } from "prom-client";
import type { HealthChecks, HealthEndpoint } from "../health-checks.js";
import { requestURL } from "./request-url.js";

const healthPath = /^\/(healthz|livez|readyz)(?:\/(.+))?$/;

/**
 * Answers /healthz, /livez, /readyz (with `?verbose`, `?exclude=name`, `?include=name` and `/<check>`), /metrics, /metrics/slis, and what `more` has by path.
 * Returns false, having written nothing, for any other path.
 */
export async function answerHealth(
  request: IncomingMessage,
  response: ServerResponse,
  health: HealthChecks,
  metrics: Registry,
  more: Readonly<Record<string, Registry>> = {},
): Promise<boolean> {
  const url = requestURL(request);
  const registries = new Map(Object.entries({ ...more, "/metrics": metrics, "/metrics/slis": health.results }));
  const registry = registries.get(url.pathname);
  if (registry !== undefined) {
    const body = await registry.metrics();
    response.writeHead(200, { "content-type": registry.contentType }).end(body);
    return true;
  }
  const match = healthPath.exec(url.pathname);
  if (match === null) return false;
  const endpoint = match[1] as HealthEndpoint;
  const only = match[2];
  if (only !== undefined && !health.names(endpoint).includes(only)) return false;
  const [exclude, include] = [url.searchParams.getAll("exclude"), url.searchParams.getAll("include")];
  const report = await health.report(endpoint, { ...(only === undefined ? {} : { only }), exclude, include });
  const text = report.healthy && !url.searchParams.has("verbose") ? "ok" : report.text;
  response
    .writeHead(report.healthy ? 200 : 500, { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" })
    .end(text);
  return true;
}

export interface HealthServerOptions {
  readonly address: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly health: HealthChecks;
  readonly metrics: Registry;
  /** Other metrics by their paths, such as "/metrics/resources". */
  readonly moreMetrics?: Readonly<Record<string, Registry>>;
  /** Served at /debug/journal. */
  readonly journal?: JournalReader;
  /** PEM texts; plain HTTP when absent. `ca` verifies the certificates of clients. */
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca?: string | undefined };
  /** Decides on all requests but health checks. Default: everyone may read everything. */
  readonly access?: { refusal(request: IncomingMessage, path: string): Promise<{ code: number; text: string } | undefined> };
}

export interface HealthServer {
  readonly port: number;
  close(): Promise<void>;
}

/** Serves health and metrics. Rejects with the listen error (EADDRINUSE, ...). */
export async function serveHealth(options: HealthServerOptions): Promise<HealthServer> {
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams } = requestURL(request);
    const sendText = (code: number, text: string): unknown =>
      response.writeHead(code, { "content-type": "text/plain; charset=utf-8" }).end(`${text}\n`);
    const refusal = healthPath.test(pathname) ? undefined : await options.access?.refusal(request, pathname);
    if (refusal !== undefined) return sendText(refusal.code, refusal.text);
    if (await answerHealth(request, response, options.health, options.metrics, options.moreMetrics)) return undefined;
    const page = pathname === journalPath ? options.journal?.read(searchParams.get("cursor")) : undefined;
    if (page === undefined) return sendText(404, "404 page not found");
    return response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(page));
  };
  const onRequest = (request: IncomingMessage, response: ServerResponse): void =>
    void respond(request, response).catch(() => response.destroy());
  const { tls } = options;
  const server =
    tls === undefined
      ? createHTTPServer(serverTimeouts, onRequest)
      : createHTTPSServer({ ...serverTimeouts, ...tls, requestCert: tls.ca !== undefined, rejectUnauthorized: false }, onRequest);
  const close = closerOf(closingOnTimeout(server));
  return { port: await listen(server, options.port, options.address), close };
}
