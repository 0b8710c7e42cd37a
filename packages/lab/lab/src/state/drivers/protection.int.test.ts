// A lab's files are hidden from git and from other users, and one command changes them at a time. No lab is started here.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { temporaryDirectory } from "@lenj/base/testing";
import { withLabLock } from "./lab-lock.js";
import { protectStateDirectory, purgeStateDirectory } from "./state-directory.js";

const earlierLab = fileURLToPath(new URL("../../../testdata/format-1.tgz", import.meta.url));

/** A repository with a lab of an earlier release in `path`, which also has a snapshot and a saved run. */
function repositoryWithLab(path: string) {
  const repository = temporaryDirectory();
  const state = path === "" ? repository : `${repository}/${path}`;
  const git = (...args: string[]) => execFileSync("git", ["-C", repository, ...args], { encoding: "utf8", stdio: "pipe" });
  git("init", "-q");
  for (const directory of ["snapshots/s/hosts", "runs", "logs"]) mkdirSync(`${state}/${directory}`, { recursive: true });
  execFileSync("tar", ["-xzf", earlierLab, "-C", state]);
  const files = ["snapshots/s/store.db", "snapshots/s/snapshot.json", "snapshots/s/hosts/data", "runs/20260101T000000000-1.lenj-run"];
  for (const file of [...files, "logs/events.log"]) writeFileSync(`${state}/${file}`, "secret", { mode: 0o644 });
  const stage = () => git("add", "-A") + git("ls-files");
  return { state, stage };
}

it.each([".lenj", "labs/one"])("hides all of a state directory %s from git", (path) => {
  const { state, stage } = repositoryWithLab(path);
  protectStateDirectory(state);
  expect(stage()).toBe("");
  expect(purgeStateDirectory(state)).toEqual([]);
  expect(existsSync(state)).toBe(false);
});

it.each(["dist\r\n*.o", "dist\n", "caf\xe9\n"])("hides only the lab in a project's directory, and restores the .gitignore %j", (text) => {
  const { state, stage } = repositoryWithLab("");
  writeFileSync(`${state}/.gitignore`, text, "latin1");
  protectStateDirectory(state);
  protectStateDirectory(state);
  for (const file of ["later.txt", "snapshots/ui.png"]) writeFileSync(`${state}/${file}`, "mine");
  expect(stage()).toBe(".gitignore\nlater.txt\nsnapshots/ui.png\n");
  purgeStateDirectory(state);
  expect(readFileSync(`${state}/.gitignore`, "latin1")).toBe(text);
});

it("keeps lines that the user added after Lenj's", () => {
  const { state, stage } = repositoryWithLab("");
  protectStateDirectory(state);
  writeFileSync(`${state}/.gitignore`, "dist\n", { flag: "a" });
  protectStateDirectory(state);
  expect(stage()).toBe(".gitignore\n");
  purgeStateDirectory(state);
  expect(readFileSync(`${state}/.gitignore`, "utf8").trim()).toBe("dist");
});

it("closes the lab's files to other users, and leaves the user's as they are", () => {
  const { state } = repositoryWithLab("");
  writeFileSync(`${state}/logs/app.log`, "mine");
  for (const path of ["", "hosts", "pki", "logs", "logs/app.log", "snapshots/s"]) chmodSync(`${state}/${path}`, 0o755);
  protectStateDirectory(state);
  const isOpen = (path: string) => (statSync(`${state}/${path}`).mode & 0o077) !== 0;
  expect(["hosts", "pki", "lab.json", "logs/events.log", "snapshots/s", "runs/20260101T000000000-1.lenj-run"].filter(isOpen)).toEqual([]);
  expect(["", "logs", "logs/app.log"].every(isOpen)).toBe(true);
});

describe("the lock", () => {
  it("admits one holder at a time, who may take it again", async () => {
    const state = `${temporaryDirectory()}/lab`;
    const steps: string[] = [];
    const work = () =>
      withLabLock(state, async () => {
        steps.push("enter");
        await withLabLock(`${state}/.`, () => new Promise((resolve) => setTimeout(resolve, 60)));
        steps.push("leave");
      });
    await Promise.all([work(), work(), work()]);
    expect(steps.join()).toBe("enter,leave,enter,leave,enter,leave");
  });

  it("is released when its holder is killed", async () => {
    const state = `${temporaryDirectory()}/lab`;
    const script = `const { withLabLock } = await import(${JSON.stringify(new URL("../../../dist/state/drivers/lab-lock.js", import.meta.url))});
      await withLabLock(${JSON.stringify(state)}, () => new Promise(() => { console.log("held"); setInterval(() => {}, 1000); }));`;
    const holder = spawn(process.execPath, ["--input-type=module", "-e", script]);
    await once(holder.stdout, "data");
    let isKilled = false;
    const next = withLabLock(state, () => isKilled);
    setTimeout(() => (isKilled = holder.kill("SIGKILL")), 200);
    expect(await next).toBe(true);
  });
});
