// A selection of kube-apiserver's responses in a text file, so that tests can hold Lenj to them without the binary.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { isJSONObject } from "@lenj/apimachinery";
import { compareOutcomes, general, type Outcome } from "./compare.js";
import { idleFieldWarning } from "./explained.js";
import type { Request } from "./scenarios.js";

const sortedKeys = (_key: string, value: unknown): unknown => {
  if (typeof value === "bigint") return String(value);
  return isJSONObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
};

const shared = (outcome: Outcome): Outcome => ({ ...outcome, warnings: outcome.warnings.filter((text) => !idleFieldWarning.test(text)) });

/** The status code, and a digest of everything else that is compared. */
export function summaryOf(outcome: Outcome): string {
  const { code, reason, causes, warnings, object } = shared(outcome);
  const text = JSON.stringify([reason, causes, warnings, object], sortedKeys);
  return `${code} ${createHash("sha256").update(text).digest("hex").slice(0, 6)}`;
}

/** Selects the first request for each cause and warning of a kind, each field added to a base, and what is sent with the base itself. */
export class Recording {
  readonly #seen = new Set<string>();
  readonly #lines: string[] = [];
  #heading = "";
  #omitted: ReadonlyMap<string, string> = new Map();

  /** Leaves out the responses that another recording has. */
  omit(summaries: ReadonlyMap<string, string>): void {
    this.#omitted = summaries;
  }

  add({ id }: Request, upstream: Outcome, lenj: Outcome): void {
    if (compareOutcomes(upstream, shared(lenj)).length > 0) return;
    const [kind, base, ...words] = id.split(" ");
    const what = words.join(" ");
    const facts = [...upstream.causes, ...upstream.warnings].map((fact) => `${kind} ${general(fact).slice(0, 200)}`);
    if (/^create \S+ add$/.test(what) && upstream.code < 300) facts.push(`${kind} ${what}`);
    if (/^(get|delete|\S+ (base|metadata$|everything|of |with ))/.test(what)) facts.push(id);
    if (facts.every((fact) => this.#seen.has(fact))) return;
    for (const fact of facts) this.#seen.add(fact);
    if (this.#omitted.get(id) === summaryOf(upstream)) return;
    const heading = `# ${kind} ${base}`;
    if (heading !== this.#heading) this.#lines.push(heading);
    this.#heading = heading;
    this.#lines.push(`${summaryOf(upstream)} ${what}`);
  }

  format(): string {
    return `${this.#lines.join("\n")}\n`;
  }
}

export const readRecording = (release: string): Map<string, string> =>
  parseRecording(readFileSync(new URL(`../../src/api-differential/kube-apiserver-${release}.txt`, import.meta.url), "utf8"));

/** Summaries by request id. */
export function parseRecording(text: string): Map<string, string> {
  const summaries = new Map<string, string>();
  let heading = "";
  for (const line of text.trimEnd().split("\n")) {
    const [code, digest, ...words] = line.split(" ");
    if (code === "#") heading = line.slice(2);
    else summaries.set(`${heading} ${words.join(" ")}`, `${code} ${digest}`);
  }
  return summaries;
}
