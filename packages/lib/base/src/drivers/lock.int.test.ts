import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, chownSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { itNeeding, temporaryDirectory } from "../testing/index.js";
import { withLock } from "./lock.js";

it("admits one holder at a time, also after a failure, and leaves no file", async () => {
  const directory = temporaryDirectory();
  const steps: string[] = [];
  const work = async () => {
    steps.push("enter");
    await sleep(30);
    steps.push("leave");
    throw new Error("failed");
  };
  await Promise.all([1, 2, 3, 4].map(() => expect(withLock(`${directory}/lock`, work)).rejects.toThrow(/^failed$/)));
  expect([steps.join(), readdirSync(directory)]).toEqual([Array(4).fill("enter,leave").join(), []]);
});

async function expectHeldUntilKilled(...prefix: string[]): Promise<void> {
  const path = `${temporaryDirectory()}/lock`;
  const script = `const { withLock } = await import(${JSON.stringify(new URL("../../dist/drivers/lock.js", import.meta.url))});
    await withLock(${JSON.stringify(path)}, () => new Promise(() => { console.log("held"); setInterval(() => {}, 1000); }));`;
  const [program = "", ...args] = [...prefix, process.execPath, "--input-type=module", "-e", script];
  const holder = spawn(program, args);
  await once(holder.stdout, "data");
  let isKilled = false;
  setTimeout(() => (isKilled = holder.kill("SIGKILL")), 200);
  expect(await withLock(path, () => isKilled)).toBe(true);
}

it("is released when its holder is killed", () => expectHeldUntilKilled());

itNeeding(["root"], "holds across namespaces", () => expectHeldUntilKilled("unshare", "--map-root-user", "--net", "--mount"));

itNeeding(["root"], "is not open to other users", async () => {
  const directory = temporaryDirectory();
  const path = `${directory}/lock`;
  expect(await withLock(path, () => statSync(path).mode & 0o777)).toBe(0o600);
  chmodSync(directory, 0o777);
  writeFileSync(path, "");
  chownSync(path, 12_345, 12_345);
  await expect(withLock(path, () => {})).rejects.toThrow(`Cannot lock ${path}: it belongs to user 12345`);
});
