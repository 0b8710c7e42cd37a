// `npm run test:judge`: prints how often the verdict on each service of the suite is right, and the output of the other runs.
import { rmSync } from "node:fs";
import { parseArgs } from "node:util";
import { groupBy } from "@lenj/base";
import { judgeCases, runCase, type Variant, variants } from "./judge-suite.js";
import { directoryForLab, Lab } from "./lab.js";

const inconclusiveShareMax = 0.05;
const say = (text: string): boolean => process.stdout.write(`${text}\n`);
const options = { runs: { type: "string", default: "10" }, jobs: { type: "string", default: "3" } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const names = judgeCases().filter((name) => positionals.length === 0 || positionals.some((part) => name.includes(part)));
const round = names.flatMap((name) => (Object.keys(variants) as Variant[]).map((variant) => ({ name, variant })));
const queue = Array.from({ length: Number(values.runs) }, () => round).flat();
const runs: { name: string; variant: Variant; result: string }[] = [];
Object.assign(process.env, { LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" });
const scratch = directoryForLab("judge");
const lab = await Lab.own("--compact", "--nodes", "2");

async function work(): Promise<void> {
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const { result, output } = await runCase(lab, scratch, next.name, next.variant);
    runs.push({ ...next, result });
    if (result !== variants[next.variant]) say(`--- ${next.name}, ${next.variant}: ${result}\n${output}`);
  }
}

try {
  await Promise.all(Array.from({ length: Number(values.jobs) }, work));
} finally {
  await lab.down();
  rmSync(scratch, { recursive: true, force: true });
}

function cellOf(name: string, variant: string): string {
  const own = runs.filter((run) => run.name === name && run.variant === variant);
  return [...groupBy(own, ({ result }) => result)].map(([result, { length }]) => `${length} ${result}`).join(", ");
}

say("| Case | Broken | Sound |\n| --- | --- | --- |");
for (const name of names) say(`| ${name} | ${cellOf(name, "broken")} | ${cellOf(name, "sound")} |`);
const inconclusive = runs.filter(({ result }) => result === "INCONCLUSIVE").length;
const wrong = runs.filter(({ variant, result }) => result !== variants[variant]).length - inconclusive;
say(`\n${runs.length} runs: ${wrong} wrong or without a verdict, ${inconclusive} inconclusive`);
process.exitCode = runs.length > 0 && wrong === 0 && inconclusive <= inconclusiveShareMax * runs.length ? 0 : 1;
