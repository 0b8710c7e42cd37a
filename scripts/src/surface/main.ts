// Compares this checkout's public surface with what was released, and exits with 1 on a break. If nothing is broken:
//   --update   rewrites the report of the public types.
//   --record   also adds today's public names to the record. `npm run release` does that.
import { readFileSync, writeFileSync } from "node:fs";
import { root } from "../checkout.js";
import { findBreaks } from "./compare.js";
import { formatFacts, isPublic, parseFacts, recordSurface } from "./record.js";
import { namesInSource } from "./source-names.js";
import { reportTypes, typeReport } from "./type-report.js";

const read = (path: string): string => readFileSync(`${root}${path}`, "utf8");
const [record, variablesPage] = ["scripts/surface/released.tsv", "docs/reference/environment.md"];
const isRecording = process.argv.includes("--record");

const released = parseFacts(read(record));
for (const kind of ["export", "command", "flags", "names"])
  if (!released.some((fact) => fact[0] === kind)) throw new Error(`${record} has no "${kind}" line, so there would be nothing to compare`);
const all = [...released, ...parseFacts(read("scripts/surface/closed.tsv"))];
const problems = (await findBreaks(all)).map((line) => `${line}. Keep each released name as a deprecated alias.`);

const used = namesInSource().variables.filter(isPublic);
const documented: string[] = read(variablesPage).match(/LENJ_[A-Z\d_]+/g) ?? [];
problems.push(
  ...used.filter((name) => !documented.includes(name)).map((name) => `${variablesPage} lacks ${name}.`),
  ...documented.filter((name) => !used.includes(name)).map((name) => `${variablesPage} has ${name}, which no code uses.`),
);

if (problems.length === 0 && (isRecording || process.argv.includes("--update"))) writeFileSync(`${root}${typeReport}`, reportTypes());
else if (reportTypes() !== read(typeReport))
  problems.push(
    `The public types differ from ${typeReport}. Run npm run docs, and check in its diff that released programs still compile.`,
  );

if (problems.length > 0) process.exitCode = 1;
else if (isRecording) {
  // Hidden flags cannot be listed, so the old record is merged in.
  const merged = new Map(released.map((fact) => [`${fact[0]} ${fact[1]}`, fact]));
  for (const [kind, subject, items] of await recordSurface())
    merged.set(`${kind} ${subject}`, [kind, subject, [...new Set([...(merged.get(`${kind} ${subject}`)?.[2] ?? []), ...items])]]);
  writeFileSync(`${root}${record}`, formatFacts([...merged.values()]));
}
process.stdout.write(`${problems.join("\n") || `All ${all.length} released exports, commands and sets of names are still there.`}\n`);
