// `npm run test:operators`: builds the operators with planted bugs, and prints what `lenj check-operator` finds in each and in its twin.
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { lenjProgram, repository, run } from "./lab.js";

const builds: Readonly<Record<string, string>> = {
  go: "go build -o operators",
  java: "mvn --quiet package",
  kopf: "python3 -m venv env && env/bin/pip install -r requirements.txt",
  node: "npm install",
  rust: "cargo build",
};
const timeoutMs = 30 * 60_000;
const say = (text: string): boolean => process.stdout.write(`${text}\n`);
const parts = process.argv.slice(2);
const directory = mkdtempSync(`${tmpdir()}/lenj-operators-`);
const exitCodes: [bug: number | null, twin: number | null][] = [];

async function check(name: string, BUG: string): Promise<number | null> {
  const env = { ...process.env, BUG, LENJ_EGRESS: "off", LENJ_PULL_THROUGH: "off" };
  const startMs = performance.now();
  const { code, stdout, stderr } = await run(process.execPath, [lenjProgram, "check-operator", `${name}/check.yaml`], {
    cwd: directory,
    env,
    timeoutMs,
  });
  const lines = stdout.split("\n").filter((line) => /^(Finding| {2}Fault|PASSED|FAILED|INCONCLUSIVE)/.test(line));
  say(`${name}${BUG === "1" ? "" : ", twin"} (${Math.round((performance.now() - startMs) / 1_000)} s)\n  ${lines.join("\n  ") || stderr}`);
  return code;
}

try {
  cpSync(`${repository}packages/test/e2e/testdata/operators`, directory, { recursive: true });
  for (const [library, script] of Object.entries(builds)) {
    const names = readdirSync(`${directory}/${library}`)
      .map((name) => `${library}/${name}`)
      .filter((name) => existsSync(`${directory}/${name}/check.yaml`) && (parts.length === 0 || parts.some((part) => name.includes(part))));
    if (names.length === 0) continue;
    const { code, stderr } = await run("sh", ["-ec", script], { cwd: `${directory}/${library}`, timeoutMs });
    if (code !== 0) throw new Error(`${script} exited with ${code}:\n${stderr}`);
    for (const name of names) exitCodes.push([await check(name, "1"), await check(name, "0")]);
  }
} finally {
  rmSync(directory, { recursive: true, force: true });
}

const [failed, passed] = [exitCodes.filter(([bug]) => bug === 1).length, exitCodes.filter(([, twin]) => twin === 0).length];
say(
  `\nOf ${exitCodes.length} operators, ${failed} failed with their bug, and ${passed} twins passed. Compare the findings with the README.`,
);
// A twin can have a bug of its library, so its findings need a reader.
process.exitCode = exitCodes.length > 0 && failed === exitCodes.length ? 0 : 1;
