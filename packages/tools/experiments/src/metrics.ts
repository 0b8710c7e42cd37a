// Reads samples from Prometheus' text format and from its query API. Pure.
import { compilePattern } from "@lenj/apimachinery";

/** The page or the query is at fault, so the values are unknown. */
export class UnreadableError extends Error {}

const quotedLengthMax = 100;
const nameLabel = "__name__";

const quoted = String.raw`"(?:[^"\\]|\\.)*"`;
/** A label with its value, or the name of the metric. Since Prometheus 3, names in quotes may have any character. */
const matcher = String.raw`\s*(?:(\w+|${quoted})\s*(=~|!~|!=|=)\s*)?(${quoted})(?:\s*,)?`;
const series = String.raw`^\s*(?<name>[a-zA-Z_:][\w:]*(?![^\s{]))?\s*(?:\{(?<labels>(?:${matcher})*)\s*\})?`;
const [selectorPattern, samplePattern] = [new RegExp(`${series}$`), new RegExp(String.raw`${series}\s*(?<value>[^\s{]+)(?!\S)`)];
const matcherPattern = new RegExp(matcher, "g");

const unquote = (text: string): string =>
  text.replace(/^"|"$/g, "").replace(/\\(.)/g, (_, letter: string) => (letter === "n" ? "\n" : letter));

function matchersOf({ name, labels = "" }: Record<string, string | undefined> = {}): { label: string; operator: string; text: string }[] {
  const all = name === undefined ? labels : `"${name}",${labels}`;
  return Array.from(all.matchAll(matcherPattern), ([, label = nameLabel, operator = "=", text = ""]) => ({
    label: unquote(label),
    operator,
    text: unquote(text),
  }));
}

export const parseSampleValue = (text: string): number => Number(text.replace(/inf(inity)?/i, "Infinity"));

/** `selector` is as in PromQL: `requests_total{code=~"5.."}`. The returned function gives the values of the matching samples. */
export function compileSeriesSelector(selector: string): (exposition: string) => number[] {
  const matchers = matchersOf(selectorPattern.exec(selector.trim())?.groups);
  const name = matchers.find(({ label, operator }) => label === nameLabel && operator === "=")?.text;
  if (!name) throw new Error('it must be a metric name with optional labels, such as requests_total{code="500"}');
  const unknown = selector.match(/\\./g)?.find((sequence) => !/^\\[\\"n]$/.test(sequence));
  if (unknown !== undefined)
    throw new Error(`the escape sequence ${unknown} is not supported: in a regular expression, write \\${unknown}`);
  const tests = matchers.map(({ label, operator, text }) => {
    const pattern = operator.endsWith("~") ? compilePattern(`(?s)${text}`) : undefined;
    const literal = operator === "=" && /^[^"\\\n]+$/.test(text) ? text : "";
    return { label, literal, accepts: (value = "") => (pattern?.matches(value) ?? value === text) !== operator.startsWith("!") };
  });
  return (exposition) =>
    exposition.split("\n").flatMap((line) => {
      if (!tests.every(({ literal }) => line.includes(literal)) || !["", name].includes(/[^\s{]*/.exec(line.trim())?.[0] ?? "")) return [];
      const sample = samplePattern.exec(line)?.groups;
      const found = new Map(matchersOf(sample).map(({ label, text }) => [label, text]));
      if (!found.has(nameLabel)) throw new UnreadableError(`cannot parse the sample \`${line.trim().slice(0, quotedLengthMax)}\``);
      return tests.every(({ label, accepts }) => accepts(found.get(label))) ? [parseSampleValue(sample?.["value"] ?? "")] : [];
    });
}

type Sample = readonly [number, string];
interface QueryResponse {
  readonly error?: string;
  readonly data?: { resultType: "scalar"; result: Sample } | { resultType: "vector"; result: { value?: Sample }[] };
}

export function valuesOfQuery(body: string): number[] {
  const { error, data } = JSON.parse(body) as QueryResponse;
  const samples = data?.resultType === "scalar" ? [data.result] : data?.resultType === "vector" && data.result.map(({ value }) => value);
  if (samples !== false && samples.every((sample) => sample !== undefined)) return samples.map(([, value]) => parseSampleValue(value));
  throw new UnreadableError(error ?? "the query must return a scalar, or an instant vector of numbers");
}
