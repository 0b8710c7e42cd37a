import { execFileSync } from "node:child_process";
import { describeNeeding } from "@lenj/base/testing";

const glibc = { what: "glibc", isMet: () => JSON.stringify(process.report.getReport()).includes("glibcVersionRuntime") };

describeNeeding([glibc], "trimHeap", () => {
  it("returns the holes of a fragmented heap, each time, and keeps what is in use", () => {
    const script = `import { trimHeap } from ${JSON.stringify(new URL("trim.js", import.meta.url).href)};
      const kept = [], freed = [];
      for (let round = 0; round < 2; round++) {
        for (const [n, buffer] of Array.from({ length: 3000 }, () => Buffer.alloc(32768, 7)).entries()) if (n % 100 === 99) kept.push(buffer);
        await new Promise((resolve) => setImmediate(resolve));
        gc();
        gc();
        const before = process.memoryUsage.rss();
        trimHeap();
        freed.push(before - process.memoryUsage.rss());
      }
      console.log(JSON.stringify({ freed, isIntact: kept.every((buffer) => buffer.every((byte) => byte === 7)) }));`;
    const flags = ["--expose-gc", "--single-threaded-gc", "--input-type=module"];
    const { freed, isIntact } = JSON.parse(execFileSync(process.execPath, [...flags, "-e", script], { encoding: "utf8" }));
    expect(isIntact).toBe(true);
    expect(freed.map((bytes: number) => bytes > 50e6)).toEqual([true, true]);
  });
});
