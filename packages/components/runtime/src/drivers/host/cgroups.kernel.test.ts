// Groups on cgroup v2 with its controllers: `npm run test:kernel`.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { LinuxContainerResources } from "@lenj/proto/cri";
import { Cgroups } from "./cgroups.js";

const root = "/sys/fs/cgroup/lenj-runtime-test";
const resources = LinuxContainerResources.fromPartial({ cpuShares: 2n, memoryLimitInBytes: 1n << 26n });
const open = (): Cgroups => new Cgroups(`1 1 0:1 / ${root} rw - cgroup2 cgroup2 rw`);

beforeEach(() => {
  writeFileSync("/sys/fs/cgroup/cgroup.subtree_control", "+cpu +cpuset +memory +pids");
  mkdirSync(root);
});
afterEach(async () => {
  await open().remove("/pod");
  rmdirSync(root);
});

function enter(cgroups: Cgroups): void {
  cgroups.create("/pod/container");
  cgroups.applyLimits("/pod/container", resources);
  execFileSync("sh", ["-c", `echo $$ > ${cgroups.procsFiles("/pod/container")[0]}`]);
}

it("limits groups below parents that nobody has made", () => {
  const cgroups = open();
  enter(cgroups);
  expect([cgroups.hasLimits, readFileSync(`${root}/pod/container/memory.max`, "utf8")]).toEqual([true, "67108864\n"]);
});

it("does without limits below a group with processes, as in a container, and says so", async () => {
  const sleeper = spawn("sleep", ["600"]);
  try {
    writeFileSync(`${root}/cgroup.procs`, String(sleeper.pid));
    const cgroups = open();
    enter(cgroups);
    expect(cgroups.hasLimits).toBe(false);
  } finally {
    sleeper.kill();
    await once(sleeper, "exit");
  }
});
