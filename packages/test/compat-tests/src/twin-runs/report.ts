import { isRecord } from "@lenj/base";
import { changedPaths } from "./compare.js";
import { formatOperation } from "./scenario.js";
import type { Finding } from "./twins.js";

const valueLengthMax = 600;

/** A watch is shown as what each event changed, and a response as its message. */
function summaryOf(value: unknown): unknown {
  if (!isRecord(value)) return value;
  const { types, objects, code, body } = value;
  if (isRecord(body) && "message" in body) return `${code} ${body["reason"]}: ${body["message"]}`;
  if (typeof types !== "string" || !Array.isArray(objects)) return value;
  return types
    .split(" ")
    .map((type, index) => [type, ...new Set(changedPaths(objects[index - 1] ?? objects[0], objects[index]))].join(" "));
}

export function formatFinding({ scenario, difference, count }: Finding): string {
  const show = (value: unknown): string => (JSON.stringify(summaryOf(value)) ?? "absent").slice(0, valueLengthMax);
  const lines = [
    ...scenario.setup.map((request) => `setup: ${request.method} ${request.path}`),
    ...scenario.operations.map(formatOperation),
    `at:       ${difference.path.join(" > ")}`,
    `upstream: ${show(difference.upstream)}`,
    `Lenj:     ${show(difference.lenj)}`,
  ];
  return `## ${difference.kind} (${count} times; from ${scenario.name})\n${lines.map((line) => `    ${line}\n`).join("")}\n`;
}
