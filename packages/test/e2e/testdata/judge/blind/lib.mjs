// Helpers that the services and clients share.
import http from "node:http";

export { setTimeout as sleep } from "node:timers/promises";
export const broken = process.env.VARIANT === "broken";
export const isBack = process.env.ROLE === "back";
export const port = Number(process.env.LISTEN ?? 8080);
export const back = process.env.BACK_URL ?? "http://back:8080";
export const data = process.env.DATA_DIR ?? "/data";
export const log = (line) => process.stdout.write(`${line}\n`);

// One request on a new connection, with a deadline for the whole exchange.
export function call(url, ms, { transport = http, body, ...options } = {}) {
  return new Promise((resolve, reject) => {
    const request = transport.request(url, { agent: false, signal: AbortSignal.timeout(ms), ...options }, (response) => {
      let text = "";
      response.on("data", (chunk) => (text += chunk));
      response.on("error", reject);
      response.on("end", () => resolve({ status: response.statusCode, text }));
    });
    request.on("error", reject);
    request.end(body);
  });
}

export async function get(url, ms) {
  const { status, text } = await call(url, ms);
  if (status !== 200) throw new Error(`status ${status}`);
  return JSON.parse(text);
}

export const refuse = (status) => Object.assign(new Error(`refused with ${status}`), { status });

// A route gets the query and returns text or a JSON value. An error without a status becomes 503.
export function serve(routes) {
  const all = { "/ready": () => true, ...routes };
  async function answer(request) {
    const url = new URL(request.url, "http://service");
    if (!all[url.pathname]) throw refuse(404);
    const value = await all[url.pathname](Object.fromEntries(url.searchParams));
    return typeof value === "string" ? value : JSON.stringify(value);
  }
  http
    .createServer((request, response) => {
      answer(request).then(
        (text) => response.writeHead(200, { "content-type": "text/plain" }).end(text),
        (error) => response.writeHead(error.status ?? 503).end(error.message),
      );
    })
    .listen(port, process.env.BIND);
}

export async function backIsUp() {
  while (!(await get(`${back}/ready`, 1000).catch(() => false))) await new Promise((resolve) => setTimeout(resolve, 200));
}
