// A lab's node on cgroup v2 with its controllers: `npm run test:kernel`.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { Host } from "../../../../topology/spec.js";
import { createNodeCgroup, detectCgroups, removeCgroups } from "./cgroups.js";
import { NodeSandbox } from "./node-sandbox.js";

it("hands all controllers to the groups of its pods, and leaves no group behind", async () => {
  const state = mkdtempSync(`${tmpdir()}/lenj-sandbox-`);
  const [labID, name, directory] = ["sandbox-test", "lenj-sandbox-test", `${state}/node`];
  mkdirSync(directory);
  execFileSync("ip", ["netns", "add", name]);
  try {
    const sandbox = await NodeSandbox.start({
      labID,
      host: { name } as Host,
      directory,
      cgroups: detectCgroups(),
      limits: {},
      files: { containerRuntime: "embedded" },
    });
    const { program, args } = sandbox.command("sh", ["-c", "cd /sys/fs/cgroup; mkdir pods; cat pods/cgroup.type pods/cgroup.controllers"]);
    const words = execFileSync(program, args, { encoding: "utf8" }).trim().split(/\s/);
    await sandbox.kill();
    expect(words).toEqual(expect.arrayContaining(["domain", "cpu", "cpuset", "memory", "pids", "io"]));
    expect(existsSync(`/sys/fs/cgroup/lenj-${labID}/${name}`)).toBe(false);
  } finally {
    removeCgroups(labID);
    execFileSync("ip", ["netns", "del", name]);
    rmSync(state, { recursive: true });
  }
}, 120_000);

it("makes groups that can be joined below one with processes, as in a container, and says that it cannot limit them", async () => {
  const crowded = "/sys/fs/cgroup/lenj-crowded";
  writeFileSync("/sys/fs/cgroup/cgroup.subtree_control", "+cpu +cpuset +memory +pids");
  mkdirSync(crowded);
  const sleeper = spawn("sleep", ["600"]);
  try {
    writeFileSync(`${crowded}/cgroup.procs`, String(sleeper.pid));
    const layout = { version: 2, hierarchies: [crowded] } as const;
    const [file] = createNodeCgroup(layout, "test", "node-1", {});
    execFileSync("sh", ["-c", `echo $$ > ${file}`]);
    expect(() => createNodeCgroup(layout, "test", "node-2", { cpus: 1 })).toThrow("Cannot limit a node");
  } finally {
    sleeper.kill();
    await once(sleeper, "exit");
    removeCgroups("crowded");
  }
}, 120_000);

it("mounts co-mounted v1 controllers together, with a link for each", async () => {
  const [name, directory] = ["lenj-v1-test", `${mkdtempSync(`${tmpdir()}/lenj-sandbox-`)}/node`];
  // As systemd arranges them. These two do not exist in v2, which the other tests use.
  const arrange = `ip netns add ${name}; mount -t tmpfs tmpfs /sys/fs/cgroup; cd /sys/fs/cgroup; both=net_cls,net_prio
    mkdir $both; mount -t cgroup -o $both cgroup $both; ln -s $both net_cls; ln -s $both net_prio`;
  execFileSync("sh", ["-ec", arrange]);
  try {
    const cgroups = detectCgroups();
    expect(cgroups).toEqual({ version: 1, hierarchies: ["/sys/fs/cgroup/net_cls,net_prio"] });
    const files = { containerRuntime: "embedded" } as const;
    const sandbox = await NodeSandbox.start({ labID: "v1", host: { name } as Host, directory, cgroups, limits: {}, files });
    const { program, args } = sandbox.command("cat", ["/sys/fs/cgroup/net_cls/net_cls.classid"]);
    const classID = execFileSync(program, args, { encoding: "utf8" });
    await sandbox.kill();
    expect(classID).toBe("0\n");
    expect(removeCgroups("v1")).toBe(true);
  } finally {
    execFileSync("sh", ["-c", `umount -l /sys/fs/cgroup; ip netns del ${name}`]);
  }
}, 120_000);
