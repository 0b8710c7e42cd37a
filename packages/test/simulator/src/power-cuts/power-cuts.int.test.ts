// A few cuts; `npm run test:durability:store` makes 100, some of them during snapshots.
import { spawn } from "node:child_process";
import { outcomeOf } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import { describeNeeding } from "@lenj/base/testing";
import type { Figures } from "./drivers/power-cuts.js";

jest.setTimeout(300_000);

async function cut(...args: string[]): Promise<Figures> {
  const program = lenjPath("packages/test/simulator/dist/power-cuts/main.js");
  const { stdout, stderr } = await outcomeOf(spawn(process.execPath, [program, ...args], { timeout: 280_000 }), "");
  if (stdout === "") throw new Error(stderr);
  return JSON.parse(stdout);
}

describeNeeding(["namespaces", "fuse"], "three members that lose power at once", () => {
  it("start again with every acknowledged write, although writes were torn", async () => {
    const { failure, counts } = await cut("--cuts=3");
    expect(failure).toBeUndefined();
    expect(counts["cuts that tore data"]).toBeGreaterThan(0);
    expect(counts["acknowledged writes"]).toBeGreaterThan(0);
  });

  it("fail the check if they do not call fsync", async () => {
    const { failure, counts } = await cut("--cuts=10", "--no-fsync");
    expect(failure).toMatch(/lost \d+ acknowledged writes|did not start again/);
    expect(counts["bytes dropped from log"]).toBeGreaterThan(0);
  });
});
