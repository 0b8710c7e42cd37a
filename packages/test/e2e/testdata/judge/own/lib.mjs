// What the services share. A handler returns its result, or throws: Refusal if the request had no effect.
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { text } from "node:stream/consumers";

export const isBroken = process.env.VARIANT === "broken";
export const isFirst = process.env.HOSTNAME === "db-0";

export class Refusal extends Error {}

export function refuse(error) {
  throw new Refusal(error.message);
}

export function serve(handlers) {
  const handle = async ({ url }) => {
    const [, name, value = "null", id] = url.split("/");
    return JSON.stringify((await handlers[name](JSON.parse(value), id)) ?? null);
  };
  createServer((request, response) => {
    handle(request).then(
      (body) => response.end(body),
      (error) => response.writeHead(error instanceof Refusal ? 503 : 500).end(error.message),
    );
  }).listen(8080);
}

export async function call(address, path, { timeoutMs = 500, ...options } = {}) {
  const [response] = await once(get(`http://${address}${path}`, { ...options, signal: AbortSignal.timeout(timeoutMs) }), "response");
  const body = await text(response);
  if (response.statusCode !== 200) throw new (response.statusCode === 503 ? Refusal : Error)(body);
  return JSON.parse(body);
}

export const append = (value) => appendFileSync("/data/log", `${value}\n`);
export const load = () => readFileSync("/data/log", { encoding: "utf8", flag: "a+" }).split("\n").filter(Boolean).map(Number);
