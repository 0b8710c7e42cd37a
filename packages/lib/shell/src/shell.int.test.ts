// Runs each script of testdata/ in this shell and in dash or bash, with the host's utilities.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { SystemClock } from "@lenj/base";
import { describeNeeding, type Need } from "@lenj/base/testing";
import { MemoryFiles } from "./files.js";
import { Shell } from "./shell.js";
import { terminalCommands } from "./terminal-commands.js";

/** The first program is the shell. */
const programsByFile = {
  "scripts.txt": ["dash"],
  "diff.txt": ["dash", "diff"],
  "jq.txt": ["dash", "jq"],
  "awk.txt": ["dash", "awk"],
  "bash.txt": ["bash", "diff", "find"],
};

const needOf = (what: string): Need => ({ what, isMet: () => existsSync(`/usr/bin/${what}`) });

for (const [file, programs] of Object.entries(programsByFile))
  describeNeeding(programs.map(needOf), `the shell agrees with ${programs[0]} on ${file}`, () => {
    const scripts = readFileSync(new URL(`../testdata/${file}`, import.meta.url), "utf8").split("\n\n");
    it.each(scripts)("%j", async (script) => {
      const cwd = mkdtempSync(`${tmpdir()}/lenj-shell-`);
      const expected = spawnSync(`/usr/bin/${programs[0]}`, ["-c", script], {
        cwd,
        env: { PATH: "/usr/bin:/bin", LC_ALL: "C.UTF-8" },
        encoding: "utf8",
      });
      rmSync(cwd, { recursive: true });
      const output: string[] = [];
      const shell = new Shell({ files: new MemoryFiles(), commands: terminalCommands, clock: new SystemClock() });
      const status = await shell.run(script, { stdout: (text) => output.push(text), stderr() {}, signal: new AbortController().signal });
      expect({ status, stdout: output.join("") }).toEqual({ status: expected.status, stdout: expected.stdout });
    });
  });
