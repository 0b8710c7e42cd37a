// A lab whose components share processes.
import { describeLab, eventually, type Lab, repository } from "./lab.js";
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

  it("gains and loses nodes, and goes on with separate processes", async () => {
    for (const count of ["2", "1", "2"]) await lab.mustLenj("scale", "nodes", count);
    await lab.mustLenj("power", "off", "node-2", "--graceful");
    expect(await lab.mustLenj("logs", "node-2/proxy")).toContain("another component of this process has exited");
    await lab.mustLenj("down");
    await lab.mustLenj("up", "--no-compact");
    expect((await pidsOf(agents)).size).toBe(3);
    await untilServed();
  }, 240_000);
});
