// Runs each script of testdata/scripts.txt in this shell and in dash with the host's utilities.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { SystemClock } from "@lenj/base";
import { describeNeeding } from "@lenj/base/testing";
import { standardCommands } from "./commands.js";
import { MemoryFiles } from "./files.js";
import { Shell } from "./shell.js";

const dash = "/usr/bin/dash";
const scripts = readFileSync(new URL("../testdata/scripts.txt", import.meta.url), "utf8").split("\n\n");

describeNeeding([{ what: "dash", isMet: () => existsSync(dash) }], "the shell agrees with dash", () => {
  it.each(scripts)("%j", async (script) => {
    const cwd = mkdtempSync(`${tmpdir()}/lenj-shell-`);
    const expected = spawnSync(dash, ["-c", script], { cwd, env: { PATH: "/usr/bin:/bin", LC_ALL: "C.UTF-8" }, encoding: "utf8" });
    rmSync(cwd, { recursive: true });
    const output: string[] = [];
    const shell = new Shell({ files: new MemoryFiles(), commands: standardCommands, clock: new SystemClock() });
    const status = await shell.run(script, { stdout: (text) => output.push(text), stderr() {}, signal: new AbortController().signal });
    expect({ status, stdout: output.join("") }).toEqual({ status: expected.status, stdout: expected.stdout });
  });
});
