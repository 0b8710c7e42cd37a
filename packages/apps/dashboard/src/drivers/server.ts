// The dashboard's web server: the page's files, and the data interface on a WebSocket. It listens on 127.0.0.1 only.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import type { AddressInfo } from "node:net";
import { attempt } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import { requestURL } from "@lenj/component-base";
import { WebSocketServer } from "ws";
import { type AccessFacts, cookieName, cookieValue, decideAccess } from "../model/access.js";
import { serviceRestart } from "../protocol/calls.js";
import type { Handler } from "../protocol/dispatcher.js";
import { serveSocket } from "./socket.js";

/** A larger message closes the WebSocket. An edit carries its object twice. */
const requestBytesMax = 16 * 1024 * 1024;

const files = new Map([
  ["/", { name: "index.html", type: "text/html" }],
  ["/index.html", { name: "index.html", type: "text/html" }],
  ["/page/main.js", { name: "main.js", type: "text/javascript" }],
  ["/style.css", { name: "style.css", type: "text/css" }],
  ["/icon.svg", { name: "icon.svg", type: "image/svg+xml" }],
]);

const headers = {
  // Nothing from other origins, and no inline scripts. xterm.js writes <style> elements.
  "content-security-policy":
    "default-src 'self'; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cache-control": "no-store",
};

export interface DashboardServer {
  /** The address to open, which has the token. */
  readonly url: string;
  /** Makes each page forget what it knows and connect again, to the current handlers. */
  readonly resetPages: () => void;
  readonly close: () => Promise<void>;
}

export async function serveDashboard(handlers: () => readonly Handler[], port: number): Promise<DashboardServer> {
  const secret = randomBytes(24).toString("base64url");
  let ownPort = port;
  const server = createServer((request, response) => {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    const url = requestURL(request);
    const access = decideAccess(factsOf(request, url, ownPort), secret);
    if (access === "enters") {
      const cookie = `${cookieName(ownPort)}=${cookieValue(secret)}; HttpOnly; SameSite=Strict; Path=/`;
      response.writeHead(303, { "set-cookie": cookie, location: `/?socketToken=${secret}` }).end();
    } else if (access !== "allowed") response.writeHead(access.code, { "content-type": "text/plain" }).end(`${access.reason}\n`);
    else sendFile(response, url.pathname);
  });
  const sockets = new WebSocketServer({ noServer: true, path: "/socket", maxPayload: requestBytesMax });
  server.on("upgrade", (request, connection, head) => {
    connection.on("error", () => connection.destroy());
    const access = decideAccess({ ...factsOf(request, requestURL(request), ownPort), isUpgrade: true }, secret);
    if (access === "allowed") return sockets.handleUpgrade(request, connection, head, (socket) => serveSocket(socket, handlers()));
    const code = access === "enters" ? 401 : access.code;
    connection.end(`HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`, () => connection.destroy());
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", ({ code, message }: NodeJS.ErrnoException) =>
      reject(
        new Error(`Cannot serve the dashboard: ${code === "EADDRINUSE" ? `port ${port} is in use` : message}. Choose another with --port.`),
      ),
    );
    server.listen(port, "127.0.0.1", resolve);
  });
  ownPort = (server.address() as AddressInfo).port;
  return {
    url: `http://127.0.0.1:${ownPort}/?token=${secret}`,
    resetPages: () => {
      for (const socket of sockets.clients) socket.close(serviceRestart);
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets.clients) socket.terminate();
        server.closeAllConnections();
      }),
  };
}

const factsOf = ({ headers: { host, origin, cookie } }: IncomingMessage, url: URL, port: number): AccessFacts => ({
  host,
  origin,
  cookie,
  port,
  token: url.searchParams.get("token"),
});

function sendFile(response: ServerResponse, path: string): void {
  const file = files.get(path);
  const content = file && attempt(() => readFileSync(lenjPath(`dist/dashboard/${file.name}`)));
  if (file === undefined || content === undefined) response.writeHead(404, { "content-type": "text/plain" }).end("There is no such page\n");
  else response.writeHead(200, { "content-type": `${file.type}; charset=utf-8` }).end(content);
}
