// What a lab comes back from with one command: a process that was paused when it died, a store replica without its disk.
import { rmSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, directoryForLab, Lab } from "./lab.js";
import { Reader } from "./reader.js";

describeLab("a lab recovers", () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.shared();
  }, 120_000);

  it("a node's process that dies while it is paused, and the node when it loses its power then", async () => {
    const name = "node-3/proxy";
    const before = await lab.process(name);
    expect(await lab.mustLenj("pause", name)).toBe(`${name} paused until \`lenj resume ${name}\`\n`);
    expect((await lab.process(name)).state).toBe("paused");
    await lab.mustLenj("kill", name);
    await eventually("another process", async () => {
      const { pid, state } = await lab.process(name);
      return state === "running" && pid !== null && pid !== before.pid;
    });
    await lab.mustLenj("pause", name);
    await lab.mustLenj("power", "off", "node-3");
    await lab.mustLenj("power", "on", "node-3");
    await eventually("the process on the new node", async () => (await lab.process(name)).pid !== null);
    expect(await lab.mustLenj("events")).toMatch(/node-3\/proxy {2,}ended \(SIGKILL, as asked\); starts again in 100 ms\n/);
    await lab.must(["wait", "--for=condition=Ready", "node/node-3", "--timeout=90s"]);
  }, 240_000);

  it("a store replica whose disk is gone, by the command that status names", async () => {
    const follower = await eventually("a follower", async () => (await lab.processes()).find(({ role }) => role === "follower"));
    const { name } = follower;
    await lab.mustLenj("kill", name, "--hold");
    rmSync(`${lab.state}/hosts/${name}/member`, { recursive: true });
    await lab.mustLenj("start", name);
    await eventually("the advice", async () => (await lab.status()).includes(`\`lenj replace ${name}\` replaces it with a new one`));
    const reader = new Reader(lab);
    await reader.type("lenj replace store-2", { "store-2": name });
    await reader.close();
    await eventually("it to follow", async () => (await lab.process(name)).role === "follower");
    expect(await lab.mustLenj("store", "member", "list")).toContain("3 voters, all up");
    const folder = directoryForLab("snapshot");
    try {
      expect(await lab.mustLenj("store", "snapshot", "save", `${folder}/lab.db`)).toContain("Snapshot saved at");
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }, 300_000);
});
