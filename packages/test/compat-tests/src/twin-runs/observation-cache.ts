// Upstream's observations on disk, so that a repeated run has to start only Lenj.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Observation } from "./observe.js";
import type { Scenario } from "./scenario.js";

type Play = (scenario: Scenario) => Promise<Observation>;

const digest = (...parts: unknown[]): string => createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 24);

/** A scenario's second play has its own entry, because it shows whether upstream repeats itself. An empty `directory` disables the cache. */
export function withCache(play: Play, directory: string, upstream: string): Play {
  if (directory === "") return play;
  mkdirSync(directory, { recursive: true });
  const { size, mtimeMs } = statSync(join(upstream, "kube-apiserver"));
  const origin = digest(size, mtimeMs, observerCode());
  const plays = new Map<string, number>();
  return async (scenario) => {
    const key = digest(origin, scenario.setup, scenario.operations);
    plays.set(key, (plays.get(key) ?? 0) + 1);
    const file = join(directory, `${key}-${plays.get(key)}.json`);
    if (!existsSync(file)) writeFileSync(file, JSON.stringify(await play(scenario)));
    return JSON.parse(readFileSync(file, "utf8")) as Observation;
  };
}

/** What is observed depends on the code that plays and normalizes. */
function observerCode(): string[] {
  const source = fileURLToPath(new URL("../../src/twin-runs", import.meta.url));
  const names = readdirSync(source, { recursive: true, encoding: "utf8" }).sort();
  return names
    .filter((name) => /^(?!scenarios|accepted|compare|report|run|twins|modes).*(?<!\.test)\.ts$/.test(name))
    .map((name) => readFileSync(join(source, name), "utf8"));
}
