import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { itNeeding } from "@lenj/base/testing";
import { Program } from "@lenj/syscalls";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { type DeviceRule, planDeviceRules } from "../../core/cgroup-files.js";
import { emitJoinCgroups } from "../../core/launch/container-program.js";
import { emitDeviceFilter } from "../../core/launch/device-filter.js";

// Devices need no controller: the empty hierarchy of a host with both versions will do.
const unified = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync("/proc/self/mounts", "utf8"))?.[1];

/** What a script prints in a group with these rules, in a directory with the files of devices that no driver has. */
async function outputUnder(rules: readonly DeviceRule[], script: string): Promise<string> {
  const baseDirectory = mkdtempSync(`${tmpdir()}/lenj-devices-`);
  const directory = `${unified}/${basename(baseDirectory)}`;
  mkdirSync(directory);
  try {
    execFileSync("sh", ["-c", "mknod b1 b 4000 1; mknod b2 b 4000 2; mknod c1 c 4000 1"], { cwd: baseDirectory });
    const program = new Program(architecture());
    const failed = program.label();
    program.failure = failed;
    emitDeviceFilter(program, { directory, rules });
    emitJoinCgroups(program, [`${directory}/cgroup.procs`]);
    const argv = program.textArray(["sh", "-c", `exec 2>&1; cd ${baseDirectory}; ${script}`]);
    program.call("execve", [program.text("/bin/sh"), argv, program.textArray(["PATH=/usr/bin:/bin", "LC_ALL=C"])]);
    program.place(failed);
    program.call("exit_group", [125]);
    const child = spawnProgram(program.assemble());
    const [chunks, [code]] = await Promise.all([child.stdout?.toArray(), once(child, "close")]);
    expect(code).toBe(0);
    return Buffer.concat(chunks ?? []).toString();
  } finally {
    rmdirSync(directory);
    rmSync(baseDirectory, { recursive: true });
  }
}

itNeeding(["root", "cgroup2"], "lets a group open the devices of its rules as they say, and no other", async () => {
  const rules = planDeviceRules([{ kind: "block", major: 4000, minor: 1, permissions: "r" }]);
  const attempts = ["< b1", "> b1", "< b2", "< c1"].map((opening) => `(true ${opening}) 2>&1 | sed 's/.*: //'`);
  const text = await outputUnder(rules, `${attempts.join("; ")}; head -c1 /dev/zero > /dev/null && mknod own b 4000 3 && echo done`);
  // The first has passed the filter.
  expect(text.trim().split("\n")).toEqual(["No such device or address", ...Array(3).fill("Operation not permitted"), "done"]);
});
