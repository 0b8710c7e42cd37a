import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { detachLoopDevices } from "./loop-devices.js";

const losetup = (...args: string[]): string => execFileSync("losetup", args, { encoding: "utf8" }).trim();

(process.getuid?.() === 0 ? it : it.skip)("detaches the loop devices of a lab's files, and nobody else's", async () => {
  const folder = mkdtempSync(`${tmpdir()}/lenj-loops-`);
  mkdirSync(`${folder}/lab/node`, { recursive: true });
  const files = [`${folder}/lab/node/disk`, `${folder}/other`];
  const attached = () => files.map((file) => losetup("--noheadings", "--output", "NAME", "--associated", file));
  for (const file of files) writeFileSync(file, Buffer.alloc(4096));
  try {
    const [, other] = files.map((file) => losetup("--find", "--show", file));
    await detachLoopDevices(`${folder}/lab`);
    // The kernel lets go when the last one who looked at the device has.
    for (let tries = 0; attached()[0] !== "" && tries < 100; tries += 1) await new Promise((resolve) => setTimeout(resolve, 50));
    expect(attached()).toEqual(["", other]);
  } finally {
    for (const device of attached()) if (device !== "") losetup("--detach", device);
    rmSync(folder, { recursive: true });
  }
});
