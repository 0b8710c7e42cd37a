import type { GroupNode } from "./config.js";
import { keptNodes, kubeletArgsOf, planGroupNode, realGroupsOf, realGroupsProblem } from "./group-nodes.js";

const groups = realGroupsOf(["work,kind=real,max=2,pods=20,label:disk=ssd,taint:big=yes:NoSchedule", "small,max=5"]);
const node = (n: number, group = "work"): GroupNode => ({ name: `${group}-${n}`, group, address: `10.200.4.${n}` });

describe("real nodes of groups", () => {
  it("get the first address that is free", () => {
    expect(planGroupNode([node(2)], groups, { name: "work-1", group: "work" })).toEqual(node(1));
    expect(planGroupNode([node(1)], groups, { name: "work-2", group: "work" })).toEqual(node(2));
  });

  it("are made only within a real group, and its max", () => {
    expect(() => planGroupNode([], groups, node(1, "small"))).toThrow("is no node of a group with kind=real");
    expect(() => planGroupNode([], groups, { name: "node-1", group: "work" })).toThrow("is no node of a group with kind=real");
    expect(() => planGroupNode([node(1), node(2)], groups, node(3))).toThrow("has its max of 2 already");
  });

  it("are kept for the next start as far as their group has room", () => {
    expect(keptNodes([node(1), node(2), node(3), node(4, "small"), node(5, "gone")], groups)).toEqual([node(1), node(2)]);
  });

  it("register as their group says", () => {
    expect(groups.flatMap(kubeletArgsOf)).toEqual([
      "--node-labels=lenj.dev/node-group=work,disk=ssd",
      "--max-pods=20",
      "--register-with-taints=big=yes:NoSchedule",
    ]);
  });

  it.each([
    ["work,kind=real,cpu=4,memory=8Gi", true, undefined],
    ["work,kind=real", false, "need cgroups"],
    ["node,kind=real", true, "node-1 is the name of one of the lab's own hosts"],
    ["work,kind=real,cpu=5", true, "the host's 4 CPUs"],
    ["work,kind=real,memory=9Gi", true, "the host's 8192Mi of memory"],
    ["work,kind=real,max=251", true, "adds up to 251"],
  ])("need a machine that can have them: %s", (text, hasCgroups, problem) => {
    const found = realGroupsProblem(realGroupsOf([text]), { cpus: 4, memoryBytes: 8 * 2 ** 30, hasCgroups });
    expect(found).toEqual(problem && expect.stringContaining(problem));
  });
});
