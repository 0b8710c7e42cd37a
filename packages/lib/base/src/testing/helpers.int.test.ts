import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { eventually, freePort, unmetNeeds } from "./index.js";

describe("eventually()", () => {
  it("retries after false, undefined and errors, and returns any other value", async () => {
    const probes = [() => false, () => undefined, () => Promise.reject(new Error("not yet")), () => 0];
    expect(await eventually<unknown>("zero", () => probes.shift()?.())).toBe(0);
  });

  it("names the condition and the last error when it times out", async () => {
    const waiting = eventually("the server", () => Promise.reject(new Error("refused")), 5);
    await expect(waiting).rejects.toThrow("Waited 5 ms for the server: Error: refused");
  });
});

it("freePort() gives concurrent callers different ports, also across blocks", async () => {
  expect(new Set(await Promise.all(Array.from({ length: 120 }, freePort))).size).toBe(120);
});

it("temporaryDirectory() is removed when its process exits", () => {
  const script = `import { temporaryDirectory } from "${new URL("./index.js", import.meta.url)}"; console.log(temporaryDirectory("x"));`;
  const directory = spawnSync(process.execPath, ["--input-type=module", "-e", script], { encoding: "utf8" }).stdout.trim();
  expect(directory).toMatch(/\/lenj-x-\w{6}$/);
  expect(existsSync(directory)).toBe(false);
});

it("unmetNeeds() returns only what is missing", () => {
  const missing = { what: "a second moon", isMet: () => false };
  expect(unmetNeeds([{ what: "nothing", isMet: () => true }, missing])).toEqual([missing]);
});
