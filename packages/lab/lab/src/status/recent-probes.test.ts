import { RecentProbes } from "./recent-probes.js";

describe("RecentProbes", () => {
  it("reuses a success only while it is recent and its setting holds, and never a failure", async () => {
    let nowMs = 0;
    const probes = new RecentProbes(() => nowMs);
    const run = (setting: string, reason?: string) => probes.run("node-1", setting, 100, async () => reason);
    expect(await run("a", "down")).toBe("down");
    expect(await run("a")).toBeUndefined();
    nowMs = 99;
    expect(await run("a", "down")).toBeUndefined();
    nowMs = 100;
    expect(await run("a", "down")).toBe("down");
    expect(await run("a")).toBeUndefined();
    expect(await run("b", "down")).toBe("down");
  });

  it("shares a probe that runs, and starts that of another setting after it", async () => {
    const probes = new RecentProbes(() => 0);
    const steps: string[] = [];
    const run = (setting: string) =>
      probes.run("node-1", setting, 100, async () => {
        steps.push(`start ${setting}`);
        await new Promise(setImmediate);
        steps.push(`end ${setting}`);
        throw new Error(setting);
      });
    expect(await Promise.all([run("a"), run("a"), run("b")])).toEqual(["a", "a", "b"]);
    expect(steps).toEqual(["start a", "end a", "start b", "end b"]);
  });
});
