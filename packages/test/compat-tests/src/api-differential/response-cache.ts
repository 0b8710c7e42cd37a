// kube-apiserver's responses on disk, so that a repeated run only has to start Lenj.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Response } from "./compare.js";
import { play, requestsOf, type Send } from "./play.js";
import type { Request, Scenario } from "./scenarios.js";

const digest = (...parts: unknown[]): string => createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 24);
const keyOf = ({ id, url, body }: Request): string => digest(id, url, body);

/** As `play`, but `start` is called only when `directory` lacks a response. An empty `directory` disables the cache. */
export async function playCached(
  scenario: Scenario,
  start: () => Promise<Send>,
  directory: string,
  [binary, ...args]: readonly [string, ...string[]],
): Promise<Map<string, Response>> {
  if (directory === "") return play(scenario, await start());
  const { size, mtimeMs } = statSync(binary);
  const file = join(
    directory,
    `${digest(size, mtimeMs, args, scenario.url, [...scenario.prerequisites, ...scenario.before].map(keyOf))}.json`,
  );
  const cached = (existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {}) as Record<string, Response>;
  const requests = requestsOf(scenario);
  const isMissing = (request: Request): boolean => cached[keyOf(request)] === undefined;
  if (requests.some(isMissing)) {
    const fresh = await play(scenario, await start(), isMissing);
    for (const request of requests) cached[keyOf(request)] = (fresh.get(request.id) ?? cached[keyOf(request)]) as Response;
    mkdirSync(directory, { recursive: true });
    writeFileSync(file, JSON.stringify(cached));
  }
  return new Map(requests.map((request) => [request.id, cached[keyOf(request)] as Response]));
}
