// Little memory and a full disk are felt by whom they are meant for, and are over when they are taken back.
import { describeLab, eventually, Lab } from "./lab.js";

describeLab("hardships", () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.shared();
    await eventually("the lab to be well", async () => !(await lab.mustLenj("status")).includes("Not well"));
  }, 180_000);

  it("take memory from a node, as its kubelet tells", async () => {
    const usedMebibytes = async (): Promise<number> => {
      const summary = await lab.must(["get", "--raw", "/api/v1/nodes/node-3/proxy/stats/summary"]);
      return (JSON.parse(summary) as { node: { memory: { workingSetBytes: number } } }).node.memory.workingSetBytes / 2 ** 20;
    };
    const before = await usedMebibytes();
    await lab.mustLenj("press", "node-3", "--memory", "512Mi");
    try {
      // Pods of other tests may be going meanwhile.
      await eventually("the memory to be taken", async () => (await usedMebibytes()) > Math.max(before + 128, 512));
    } finally {
      await lab.mustLenj("press", "node-3");
    }
  }, 120_000);

  it("end a store replica whose disk is full while the others go on; with room it follows again", async () => {
    const { name, restarts } = await eventually("a follower", async () => (await lab.processes()).find(({ role }) => role === "follower"));
    await lab.mustLenj("disk", name, "--full");
    try {
      await eventually("the replica to end", async () => (await lab.process(name)).restarts > restarts);
      await lab.must(["create", "configmap", "despite-a-full-disk"]);
    } finally {
      await lab.mustLenj("disk", name);
    }
    await eventually("it to follow", async () => (await lab.process(name)).role === "follower");
    await lab.must(["delete", "configmap", "despite-a-full-disk"]);
  }, 180_000);
});
