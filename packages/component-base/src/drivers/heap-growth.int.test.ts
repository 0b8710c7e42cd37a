import { spawnSync } from "node:child_process";
import { canLimitYoungGeneration } from "./heap-growth.js";

it("stops the growth of the young generation, with flags that this V8 knows", () => {
  const program = `
    import { setImmediate } from "node:timers/promises";
    import { getHeapSpaceStatistics } from "node:v8";
    import { limitHeapGrowth } from "@lenj/component-base";
    limitHeapGrowth();
    const kept = [];
    while (kept.length < 1000) {
      kept.push(new Array(10_000).fill(0));
      await setImmediate();
    }
    console.log(getHeapSpaceStatistics().find((space) => space.space_name === "new_space").space_size / 2 ** 20);`;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], { encoding: "utf8" });
  expect(stderr).toBe("");
  expect(Number.parseFloat(stdout)).toBeLessThan(canLimitYoungGeneration ? 32 : Number.POSITIVE_INFINITY);
});
