// The lint rule in scripts/durable-writes.grit fires on product code, and only there.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { repository, run } from "./lab.js";

const source = `import fs, { cpSync, openSync, promises, renameSync, writeFileSync } from "node:fs";
writeFileSync("a", "");
renameSync("a", "b");
fs.createWriteStream("a");
await promises.appendFile("a", "");
openSync("a", "w");
cpSync("a", "b");
openSync("a", "r");
// biome-ignore lint/plugin: a scratch file
writeFileSync("a", "");
`;

it("lint rejects each way to write a file in product code, except with a reason", async () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-lint-`);
  try {
    for (const path of ["scripts", "packages/lab/lab/src"]) mkdirSync(`${directory}/${path}`, { recursive: true });
    const rules = JSON.parse(readFileSync(`${repository}biome.json`, "utf8")).plugins;
    for (const file of ["biome.json", ...rules]) cpSync(repository + file, `${directory}/${file}`);
    for (const file of ["state.ts", "state.test.ts"]) writeFileSync(`${directory}/packages/lab/lab/src/${file}`, source);
    const biome = `${repository}node_modules/@biomejs/biome/bin/biome`;
    const { code, stdout } = await run(process.execPath, [biome, "lint", "--reporter=github", "packages"], { cwd: directory });
    const found = [...stdout.matchAll(/^::error title=plugin,file=.*\/([\w.]+),line=(\d+)/gm)].map(([, file, line]) => `${file}:${line}`);
    expect([code, found.sort()]).toEqual([1, [2, 3, 4, 5, 6, 7].map((line) => `state.ts:${line}`)]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
