// Finds what a recorded public surface has and this checkout lacks.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { root } from "../checkout.js";
import { helpOf, runComponent } from "./command-lines.js";
import { commandFacts, type Fact, nameFacts } from "./record.js";

/** One sentence for each break. */
export async function findBreaks(released: readonly Fact[]): Promise<string[]> {
  const current = [...(await commandFacts()), ...(await nameFacts())];
  const breaks = released.flatMap(([kind, subject, items]) => {
    if (kind === "export") return [];
    if (kind === "flags") return missingFlags(subject, items).map((flag) => `lenj-${subject} ${flag} is gone`);
    const now = current.find((fact) => fact[0] === kind && fact[1] === subject)?.[2];
    return now === undefined
      ? [`${subject} is gone`]
      : items.filter((item) => !now.includes(item)).map((item) => `${subject} ${item} is gone`);
  });
  return [...breaks, ...missingExports(released)];
}

/** A flag that `--help` does not list may be a hidden alias, so the component is asked. */
function missingFlags(component: string, flags: readonly string[]): string[] {
  const listed = new Set(helpOf(component).flags.map(({ name }) => name));
  const isUnknown = (flag: string): boolean =>
    new RegExp(`(?:unknown flag|not defined): -?${flag.slice(1)}$`, "m").test(runComponent(component, [`${flag}=1`, "--no-such-flag"]));
  return flags.filter((flag) => !listed.has(flag) && isUnknown(flag));
}

/** Compiles a program that uses every released name, so that aliases, re-exports and inherited members all count. */
function missingExports(released: readonly Fact[]): string[] {
  const lines = released.flatMap(([kind, subject, items], index) => (kind === "export" ? usesOf(subject, items, `name${index}`) : []));
  mkdirSync(`${root}dist`, { recursive: true });
  const directory = mkdtempSync(`${root}dist/surface-`);
  try {
    writeFileSync(`${directory}/uses.mts`, lines.map(([code]) => code).join("\n"));
    const compilerOptions = { noEmit: true, composite: false, incremental: false, verbatimModuleSyntax: false };
    writeFileSync(`${directory}/tsconfig.json`, JSON.stringify({ extends: `${root}tsconfig.base.json`, compilerOptions }));
    const { status, stdout, stderr } = spawnSync(`${root}node_modules/.bin/tsc`, ["-p", directory, "--pretty", "false"], {
      encoding: "utf8",
    });
    const errors = [...stdout.matchAll(/uses\.mts\((\d+),\d+\): error \w+: (.*)/g)];
    if (status !== 0 && errors.length === 0) throw new Error(`tsc failed: ${stdout}${stderr}`);
    return errors.map(([, line, message]) => `${lines[Number(line) - 1]?.[1]}: ${message}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Lines of code, each with what it uses. */
function usesOf(subject: string, items: readonly string[], local: string): [code: string, used: string][] {
  const [entry, name] = subject.split(" ");
  const count = Number(items.find((item) => item.startsWith("type/"))?.slice(5) ?? 0);
  const type = count === 0 ? local : `${local}<${Array(count).fill("any").join()}>`;
  const uses = items.map((item, index): [string, string] => {
    if (item === "value") return [`${local};`, subject];
    if (item.startsWith("::")) return [`${local}["${item.slice(2)}"];`, `${subject}${item}`];
    if (item.startsWith(".")) return [`type ${local}_${index} = ${type}["${item.slice(1)}"];`, `${subject}${item}`];
    return [`type ${local}_${index} = ${type};`, subject];
  });
  return [[`import { ${name} as ${local} } from "${entry}";`, subject], ...uses];
}
