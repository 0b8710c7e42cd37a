// The name rules of CoreDNS' rewrite plugin. Pure.
//
// Source: https://coredns.io/plugins/rewrite/
import { compilePattern, patternError } from "@lenj/cel/pattern";
import type { WireRecord } from "../encode-message.js";
import { CorefileError, type Directive, normalizeName, type Refuse } from "./syntax.js";

/** Undefined if the name does not match. Names have their final dot. */
type Replace = (name: string) => string | undefined;

interface AnswerRule {
  readonly part: "name" | "value";
  readonly replace: Replace;
}

export interface RewriteRule {
  readonly isLast: boolean;
  readonly replace: Replace;
  /** The rules for the response to a query that went from one name to the other. */
  readonly answerRules: (from: string, to: string) => readonly AnswerRule[];
}

const replaceSuffix = (from: string, to: string): Replace => {
  return (name) => (name.endsWith(from) ? name.slice(0, -from.length) + to : undefined);
};

const matchers: Readonly<Record<string, (from: string, to: string) => Replace>> = {
  exact: (from, to) => (name) => (name === from ? to : undefined),
  prefix: (from, to) => (name) => (name.startsWith(from) ? to + name.slice(from.length) : undefined),
  suffix: replaceSuffix,
  substring: (from, to) => (name) => (name.includes(from) ? name.split(from).join(to) : undefined),
};

function replaceMatch(line: number, pattern: string, template: string): Replace {
  if (patternError(pattern) !== undefined) throw new CorefileError(line, `invalid regular expression ${pattern}`);
  if (new Set(template.match(/\{\d+\}/g)).size > compilePattern(pattern).matcher("").groupCount())
    throw new CorefileError(line, `${template} uses more groups than ${pattern} has`);
  return (name) => {
    const matcher = compilePattern(pattern).matcher(name);
    const group = (_: string, n: string): string => (Number(n) <= matcher.groupCount() ? (matcher.group(Number(n)) ?? "") : "");
    return matcher.find() ? normalizeName(template).replace(/\{(\d+)\}/g, group) : undefined;
  };
}

/** Throws CorefileError. Undefined for a rule that rewrites something other than the name. */
export function parseRewrite(directive: Directive, refuse: Refuse): RewriteRule | undefined {
  const { line } = directive;
  const words = [directive, ...(directive.block ?? [])].flatMap((one) => one.words).slice(1);
  const mode = /^(stop|continue)$/i.test(words[0] ?? "") ? words.shift()?.toLowerCase() : "stop";
  const field = words.shift()?.toLowerCase() ?? "";
  if (["type", "class", "edns0", "ttl", "cname", "rcode"].includes(field))
    return void refuse(directive, `"rewrite ${field}" is not supported`);
  const [type = "", from, to, ...rest] = words.length === 2 ? ["exact", ...words] : words;
  const kind = type.toLowerCase();
  if (field !== "name" || from === undefined || to === undefined || !(kind === "regex" || Object.hasOwn(matchers, kind)))
    throw new CorefileError(line, "expected rewrite [continue|stop] name [exact|prefix|suffix|substring|regex] FROM TO");
  const { isAuto, rules } = parseAnswerRules(line, rest);
  const both = (replace: Replace): AnswerRule[] => [{ part: "name", replace }, { part: "value", replace }, ...rules];
  return {
    isLast: mode === "stop",
    replace: matchers[kind]?.(normalizeName(from), normalizeName(to)) ?? replaceMatch(line, from, to),
    answerRules: (asked, rewritten) => {
      if (!isAuto && kind !== "exact") return rules;
      if (kind === "suffix") return both(replaceSuffix(normalizeName(to), normalizeName(from)));
      return both((name) => replaceSuffix(`.${rewritten}`, `.${asked}`)(`.${name}`)?.slice(1));
    },
  };
}

function parseAnswerRules(line: number, words: string[]): { isAuto: boolean; rules: AnswerRule[] } {
  const invalid = new CorefileError(line, "expected answer auto, answer name REGEX NAME, or answer value REGEX NAME");
  const parsed = { isAuto: false, rules: [] as AnswerRule[] };
  if (words.length > 0 && words[0] !== "answer") throw invalid;
  while (words.length > 0) {
    if (words[0] === "answer") words.shift();
    const part = words.shift();
    const [from, to] = part === "auto" ? [] : words.splice(0, 2);
    if (part === "auto") parsed.isAuto = true;
    else if ((part !== "name" && part !== "value") || from === undefined || to === undefined) throw invalid;
    else parsed.rules.push({ part, replace: replaceMatch(line, from, to) });
  }
  if (parsed.isAuto && parsed.rules.some(({ part }) => part === "name")) throw new CorefileError(line, "answer auto excludes answer name");
  return parsed;
}

/** The name to look up instead, and what to do to each record of its response. Undefined if no rule matches. */
export function applyRewrites(
  rules: readonly RewriteRule[],
  asked: string,
): { readonly name: string; readonly revert: (record: WireRecord) => WireRecord } | undefined {
  let name: string | undefined;
  const answerRules: AnswerRule[] = [];
  for (const rule of rules) {
    const next = rule.replace(name ?? asked);
    if (next === undefined) continue;
    answerRules.push(...rule.answerRules(name ?? asked, next));
    name = next;
    if (rule.isLast) break;
  }
  return name === undefined ? undefined : { name, revert: (record) => answerRules.reduceRight(rewriteRecord, record) };
}

/** Of the record types whose data has a name among other fields. */
const nameFields: Readonly<Record<string, string>> = { SRV: "target", MX: "exchange", SOA: "mname", NAPTR: "replacement" };

function rewriteRecord(record: WireRecord, { part, replace }: AnswerRule): WireRecord {
  const apply = (name: unknown): string => replace(normalizeName(String(name)))?.slice(0, -1) ?? String(name);
  if (part === "name") return { ...record, name: apply(record.name) };
  if (["CNAME", "DNAME", "NS", "PTR"].includes(record.type)) return { ...record, data: apply(record.data) };
  const [field, data] = [nameFields[record.type], record.data as Record<string, unknown>];
  return field === undefined ? record : { ...record, data: { ...data, [field]: apply(data[field]) } };
}
