import { spawnSync } from "node:child_process";
import { readResidentBytes } from "./idle-memory.js";

function run(script: string) {
  const options = { cwd: new URL(".", import.meta.url), encoding: "utf8" } as const;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", script], options);
  expect(stderr).toBe("");
  return JSON.parse(stdout);
}

it("counts the memory that the process has allocated, and on Linux not its mapped files", () => {
  const held = Buffer.alloc(64e6, 1);
  expect(readResidentBytes()).toBeGreaterThan(held.length);
  if (process.platform === "linux") expect(readResidentBytes()).toBeLessThan(process.memoryUsage.rss() - 1e6);
});

it("discards compiled code on request, and the code still runs", () => {
  const script = `
    import { getHeapCodeStatistics } from "node:v8";
    import { codeFlushFlags } from "@lenj/base/v8-flags";
    import { shrinkHeap } from ${JSON.stringify(new URL("./idle-memory.js", import.meta.url).href)};
    const source = Array.from({ length: 2_000 }, (_, n) => \`(x) => { let sum = \${n}; \${"sum += x * sum % 7;".repeat(20)} return sum; }\`);
    const functions = new Function(\`return [\${source}]\`)();
    const run = () => functions.reduce((sum, one) => sum + one(3), 0);
    const alive = setInterval(() => {}, 1_000);
    const [result, sizes] = [run(), []];
    for (const flags of [undefined, codeFlushFlags]) {
      await shrinkHeap(flags);
      sizes.push(getHeapCodeStatistics().bytecode_and_metadata_size);
    }
    clearInterval(alive);
    console.log(JSON.stringify({ sizes, isSame: run() === result }));`;
  const { sizes, isSame } = run(script);
  expect(sizes[1]).toBeLessThan(sizes[0] / 3);
  expect(isSame).toBe(true);
});

it("frees the garbage of a heap that is too large to collect at once", () => {
  const [before, after] = run(`
    import { shrinkHeap } from ${JSON.stringify(new URL("./idle-memory.js", import.meta.url).href)};
    const alive = setInterval(() => {}, 1_000);
    globalThis.held = Array.from({ length: 200 }, (_, n) => new Array(125_000).fill(n));
    await shrinkHeap();
    const before = process.memoryUsage().heapUsed;
    globalThis.held = undefined;
    await shrinkHeap();
    clearInterval(alive);
    console.log(JSON.stringify([before, process.memoryUsage().heapUsed]));`);
  expect(before).toBeGreaterThan(200e6);
  expect(after).toBeLessThan(20e6);
});
