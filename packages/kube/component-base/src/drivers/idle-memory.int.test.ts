import { execFileSync } from "node:child_process";
import { readResidentBytes } from "./idle-memory.js";

it("counts the memory that the process has allocated, and on Linux not its mapped files", () => {
  const held = Buffer.alloc(64e6, 1);
  expect(readResidentBytes()).toBeGreaterThan(held.length);
  if (process.platform === "linux") expect(readResidentBytes()).toBeLessThan(process.memoryUsage.rss() - 1e6);
});

it("discards compiled code on request, and the code still runs", () => {
  const script = `
    import { getHeapCodeStatistics } from "node:v8";
    import { codeFlushFlags } from "@lenj/base/v8-flags";
    import { collectGarbage } from ${JSON.stringify(new URL("./idle-memory.js", import.meta.url).href)};
    const source = Array.from({ length: 2_000 }, (_, n) => \`(x) => { let sum = \${n}; \${"sum += x * sum % 7;".repeat(20)} return sum; }\`);
    const functions = new Function(\`return [\${source}]\`)();
    const run = () => functions.reduce((sum, one) => sum + one(3), 0);
    const alive = setInterval(() => {}, 1_000);
    const [result, sizes] = [run(), []];
    for (const flags of [undefined, codeFlushFlags]) {
      await collectGarbage(flags);
      sizes.push(getHeapCodeStatistics().bytecode_and_metadata_size);
    }
    clearInterval(alive);
    console.log(JSON.stringify({ sizes, isSame: run() === result }));`;
  const options = { cwd: new URL(".", import.meta.url), encoding: "utf8" } as const;
  const { sizes, isSame } = JSON.parse(execFileSync(process.execPath, ["--input-type=module", "-e", script], options));
  expect(sizes[1]).toBeLessThan(sizes[0] / 3);
  expect(isSame).toBe(true);
});
