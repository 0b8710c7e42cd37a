// Compares this checkout's public surface with the last release's, and exits with 1 on a break. With --record, which is a release step,
// replaces the record instead, provided that nothing is broken. The surface is made of names: argument types and behavior are left to tests.
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { findBreaks } from "./compare.js";
import { formatFacts, parseFacts, recordSurface } from "./record.js";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const file = `${root}scripts/released-surface.tsv`;

const released = parseFacts(readFileSync(file, "utf8"));
for (const kind of ["export", "command", "flags", "names"])
  if (!released.some((fact) => fact[0] === kind)) throw new Error(`${file} has no "${kind}" line, so there would be nothing to compare`);
const breaks = await findBreaks(root, released);
if (breaks.length > 0) {
  process.stdout.write(`${breaks.join("\n")}\nBreaks: ${breaks.length}. Keep each released name as a deprecated alias.\n`);
  process.exitCode = 1;
} else if (process.argv.includes("--record")) {
  // Former package names and hidden flags cannot be listed, so the old record is merged in.
  const merged = new Map(released.map((fact) => [`${fact[0]} ${fact[1]}`, fact]));
  for (const [kind, subject, items] of await recordSurface(root))
    merged.set(`${kind} ${subject}`, [kind, subject, [...new Set([...(merged.get(`${kind} ${subject}`)?.[2] ?? []), ...items])]]);
  writeFileSync(file, formatFacts([...merged.values()]));
} else process.stdout.write(`All ${released.length} released exports, commands and flag sets are still there.\n`);
