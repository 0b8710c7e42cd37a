// A lab's node on cgroup v2 with its controllers: `npm run test:kernel`.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import type { Host } from "../core/topology.js";
import { Capsule } from "./capsule.js";
import { detectCgroups, removeCgroups } from "./cgroups.js";

it("hands all controllers to the groups of its pods, and leaves no group behind", async () => {
  const state = mkdtempSync(`${tmpdir()}/lenj-capsule-`);
  const [labID, name, folder] = ["capsule-test", "lenj-capsule-test", `${state}/node`];
  mkdirSync(folder);
  execFileSync("ip", ["netns", "add", name]);
  try {
    const capsule = await Capsule.start({ labID, host: { name } as Host, folder, cgroups: detectCgroups(), limits: {} });
    const { program, args } = capsule.command("sh", ["-c", "cd /sys/fs/cgroup; mkdir pods; cat pods/cgroup.type pods/cgroup.controllers"]);
    const words = execFileSync(program, args, { encoding: "utf8" }).trim().split(/\s/);
    await capsule.kill();
    expect(words).toEqual(expect.arrayContaining(["domain", "cpu", "cpuset", "memory", "pids", "io"]));
    expect(existsSync(`/sys/fs/cgroup/lenj-${labID}/${name}`)).toBe(false);
  } finally {
    removeCgroups(labID);
    execFileSync("ip", ["netns", "del", name]);
    rmSync(state, { recursive: true });
  }
}, 120_000);
