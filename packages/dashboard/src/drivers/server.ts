// The dashboard's web server: its page, what the page is told, and what its buttons do. Listens on 127.0.0.1 only.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import type { ApiClient } from "@lenj/client";
import { requestURL } from "@lenj/component-base";
import type { LabClient } from "@lenj/lab/api/lab-client";
import type { Lab } from "@lenj/lab/state/drivers/lab-state";
import { type AccessFacts, cookieName, decideAccess } from "../model/access.js";
import { demonstrate } from "./demonstrate.js";
import type { DashboardFeed } from "./feed.js";
import { changeLab } from "./lab-routes.js";
import { traceWrite } from "./trace-write.js";

/** What a page that does not keep up may have waiting; then it is cut off, and asks anew. */
const backlogBytesMax = 16 * 1024 * 1024;

const folder = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const types: Readonly<Record<string, string>> = { html: "text/html", css: "text/css", js: "text/javascript", svg: "image/svg+xml" };

const headers = {
  // Nothing from anywhere else, and no script but the files that are served here.
  "content-security-policy": "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cache-control": "no-store",
};

export interface DashboardParts {
  readonly feed: DashboardFeed;
  readonly lab: LabClient;
  readonly stored: Lab;
  readonly client: ApiClient;
}

/** Resolves with the address to open, which has the token. */
export async function serveDashboard(parts: DashboardParts, port: number): Promise<{ url: string; close: () => Promise<void> }> {
  const secret = randomBytes(24).toString("base64url");
  let ownPort = port;
  const server = createServer((request, response) => {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    const url = requestURL(request);
    const access = decideAccess(factsOf(request, url, ownPort), secret);
    if (access === "enters") {
      const cookie = `${cookieName(ownPort)}=${secret}; HttpOnly; SameSite=Strict; Path=/`;
      response.writeHead(303, { "set-cookie": cookie, location: "/" }).end();
    } else if (access !== "allowed") response.writeHead(access.code, { "content-type": "text/plain" }).end(`${access.reason}\n`);
    else
      answer(parts, request, response, url).catch((error: unknown) => {
        if (response.headersSent) response.destroy();
        else sendJSON(response, 409, { error: error instanceof Error ? error.message : String(error) });
      });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, "127.0.0.1", resolve);
  });
  ownPort = (server.address() as AddressInfo).port;
  return {
    url: `http://127.0.0.1:${ownPort}/?token=${secret}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

const factsOf = ({ method = "GET", headers: { host, origin, cookie } }: IncomingMessage, url: URL, port: number): AccessFacts => ({
  method,
  host,
  origin,
  cookie,
  port,
  token: url.searchParams.get("token"),
});

async function answer(parts: DashboardParts, request: IncomingMessage, response: ServerResponse, url: URL): Promise<void> {
  request.resume();
  if (request.method === "POST") {
    if (url.pathname === "/write") sendJSON(response, 200, await traceWrite(parts.stored, parts.lab, parts.client));
    else {
      const done = (await changeLab(parts.lab, url)) ?? (await demonstrate(parts.client, url.pathname, url.searchParams));
      sendJSON(response, done === undefined ? 404 : 200, done ?? { error: `Unknown request ${url.pathname}` });
    }
    return;
  }
  if (url.pathname === "/messages") sendMessages(parts.feed, response);
  else sendFile(response, url.pathname);
}

function sendMessages(feed: DashboardFeed, response: ServerResponse): void {
  response.writeHead(200, { "content-type": "text/event-stream" });
  const end = feed.subscribe((message) => {
    response.write(`data: ${JSON.stringify(message)}\n\n`);
    if (response.writableLength > backlogBytesMax) response.destroy();
  });
  response.once("close", end);
}

/** The page's own files: compiled ones, and those that need no compiling. */
function sendFile(response: ServerResponse, path: string): void {
  const [, area, name, ending] = /^\/(?:(page|model)\/)?([a-z-]+)\.(html|css|js|svg)$/.exec(path === "/" ? "/index.html" : path) ?? [];
  const file = ending === "js" ? `dist/${area}/${name}.js` : `src/page/${name}.${ending}`;
  const content = ending === undefined ? undefined : readOwn(file);
  if (content === undefined) response.writeHead(404, { "content-type": "text/plain" }).end("There is no such page\n");
  else response.writeHead(200, { "content-type": `${types[ending ?? ""]}; charset=utf-8` }).end(content);
}

function readOwn(file: string): Buffer | undefined {
  try {
    return readFileSync(folder(file));
  } catch {
    return undefined;
  }
}

function sendJSON(response: ServerResponse, code: number, body: unknown): void {
  response.writeHead(code, { "content-type": "application/json" }).end(JSON.stringify(body));
}
