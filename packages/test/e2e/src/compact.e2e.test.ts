// A lab whose components share processes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connectLab, readLab } from "@lenj/lab/drivers";
import { describeLab, eventually, type Lab, lenjProgram, repository, stop } from "./lab.js";
import { Reader } from "./reader.js";

describeLab("a compact lab", () => {
  const reader = new Reader();
  let lab: Lab;
  const agents = ["node-1/runtime", "node-1/kubelet", "node-1/proxy"];
  const pidsOf = async (names: string[]) => new Set(await Promise.all(names.map(async (name) => (await lab.process(name)).pid)));
  const untilServed = () =>
    eventually("an answer by the Service's name", async () =>
      (await lab.kubectl(["exec", "deployment/web", "--", "wget", "-qO-", "-T", "2", "http://web/"])).stdout.startsWith("Hello from web-"),
    );

  beforeAll(async () => {
    lab = await reader.bringUp(["lenj up --compact"], "--nodes 1");
  }, 120_000);

  afterAll(() => reader.close(), 60_000);

  it("runs pods and Services with three components in a process, each with its own log", async () => {
    await lab.must(["apply", "-f", `${repository}examples/deployment.yaml`, "-f", `${repository}examples/service.yaml`]);
    await lab.must(["rollout", "status", "deployment/web", "--timeout=90s"]);
    await untilServed();
    expect((await pidsOf(agents)).size).toBe(1);
    expect((await pidsOf(["scheduler-1", "controller-manager-1", "dns-1"])).size).toBe(1);
    expect(await lab.mustLenj("logs", "node-1/proxy")).toContain("Synced");
    expect(await lab.mustLenj("logs", "node-1/runtime")).not.toContain("rulesChanged");
  }, 180_000);

  it("starts all three again when one is killed, and touches no container", async () => {
    const containers = () => lab.must(["get", "pods", "-o", "jsonpath={..containerID}"]);
    const before = await containers();
    await lab.mustLenj("kill", "node-1/proxy");
    await eventually("the kubelet to be started again", async () => (await lab.process("node-1/kubelet")).restarts === 1);
    await untilServed();
    expect(await containers()).toBe(before);
  }, 120_000);

  it.each([
    [["pause"], "paused"],
    [["kill", "--hold"], "held"],
  ])(
    "keeps a shared process under %j until the last fault on its components ends",
    async (command, state) => {
      const client = await connectLab(readLab(lab.state));
      for (const name of ["scheduler-1", "dns-1"]) await lab.mustLenj(...command, name);
      const [first = "", second = ""] = (await client.faults().finally(() => client.close())).map(({ id }) => id);
      expect(await lab.mustLenj("clear", second)).toContain(`still affected by fault ${first}`);
      await eventually(`the process to be ${state}`, async () => (await lab.process("scheduler-1")).state === state);
      await lab.mustLenj("clear", first);
      await untilServed();
    },
    180_000,
  );

  it("keeps a node whose drain is interrupted or undone, and names the budget that it waits for", async () => {
    await lab.mustLenj("scale", "nodes", "2");
    await lab.must(["run", "guarded", "--image=lenj.local/pause:1", '--overrides={"spec":{"nodeName":"node-2"}}']);
    await lab.must(["wait", "--for=condition=Ready", "pod/guarded", "--timeout=60s"]);
    await lab.must(["create", "pdb", "guard", "--selector=run=guarded", "--min-available=1"]);
    const startDrain = async () => {
      const child = spawn(process.execPath, [lenjProgram, "--state", lab.state, "scale", "nodes", "1"]);
      const drain = { child, said: "", ended: once(child, "close") };
      for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (drain.said += text));
      await eventually("the reason", () => /node-2 is being drained: .*default\/guarded .*disruption budget guard /.test(drain.said));
      return drain;
    };
    const first = await startDrain();
    // Another command would wait for the first. A client of the lab API is refused.
    const client = await connectLab(readLab(lab.state));
    await expect(client.scale(2).finally(() => client.close())).rejects.toThrow("The lab is being scaled to 1 node");
    await stop(first.child, "SIGINT");
    await eventually("the drain to end", async () => (await lab.mustLenj("events")).includes("its drain was cancelled"));
    expect(await lab.must(["get", "node", "node-2"])).not.toContain("SchedulingDisabled");
    const second = await startDrain();
    await lab.must(["uncordon", "node-2"]);
    expect([(await second.ended)[0], second.said]).toEqual([1, expect.stringContaining("node-2 stays: it was uncordoned")]);
    await lab.mustLenj("power", "off", "node-2");
    await lab.mustLenj("scale", "nodes", "1");
    expect(await lab.must(["get", "nodes", "-o", "name"])).toBe("node/node-1\n");
    await lab.must(["delete", "pod", "guarded", "--force", "--ignore-not-found"]);
  }, 240_000);

  it("runs exec and logs in a new pod while a force-deleted one of that name still stops", async () => {
    for (const generation of ["1", "2"]) {
      await lab.must(["delete", "pod", "twin", "--force", "--ignore-not-found"]);
      const [place, command] = ['--overrides={"spec":{"nodeName":"node-1"}}', ["sh", "-c", "trap '' TERM; echo $GEN; sleep 999"]];
      await lab.must(["run", "twin", "--image=lenj.local/web:1", `--env=GEN=${generation}`, place, "--command", "--", ...command]);
      await lab.must(["wait", "--for=condition=Ready", "pod/twin", "--timeout=60s"]);
    }
    expect(await lab.must(["exec", "twin", "--", "sh", "-c", "echo $GEN"])).toBe("2\n");
    expect(await eventually("the log", async () => (await lab.must(["logs", "twin"])) || undefined)).toBe("2\n");
    await lab.must(["delete", "pod", "twin", "--now"]);
  }, 120_000);

  it("gains and loses nodes, and goes on with separate processes", async () => {
    for (const count of ["2", "1", "2"]) await lab.mustLenj("scale", "nodes", count);
    await reader.type("lenj power-off node-2 --graceful");
    expect(await lab.mustLenj("logs", "node-2/proxy")).toContain("another component of this process has exited");
    await lab.mustLenj("down");
    await lab.mustLenj("up", "--no-compact");
    expect((await pidsOf(agents)).size).toBe(3);
    await untilServed();
  }, 240_000);
});
