// A group of real nodes that grows and shrinks with its pods.
import { describeLab, eventually, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

const deployment = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: web, image: "lenj.local/web:1", resources: { requests: { cpu: 100m } } }]
`;

describeLab("a group of real nodes", () => {
  const reader = new Reader();
  let lab: Lab;
  const nodes = (): Promise<string> => lab.must(["get", "nodes", "-o", "jsonpath={.items[*].metadata.name}"]);
  /** By way of the api-server, which needs a route to the node's pods. */
  const untilServedOn = (node: string): Promise<boolean> =>
    eventually(`an answer of a pod on ${node}`, async () => {
      const pod = await lab.must(["get", "pods", `--field-selector=spec.nodeName=${node}`, "-o", "jsonpath={.items[0].metadata.name}"]);
      const path = `/api/v1/namespaces/default/pods/${pod}:8080/proxy/`;
      return (await lab.must(["get", "--raw", path, "--request-timeout=3s"])).startsWith("Hello from ");
    });

  beforeAll(async () => {
    lab = await reader.bringUp(["lenj up --node-group work,kind=real,max=3"], "--compact --nodes 1", { "max=3": "max=3,idle=10s" });
  }, 120_000);

  afterAll(() => reader.close(), 60_000);

  it("gains a node for a pod that fits nowhere, keeps it over a new start, and drains it when there is room elsewhere", async () => {
    expect(await nodes()).toBe("node-1");
    await lab.must(["cordon", "node-1"]);
    await lab.apply(deployment);
    await untilServedOn("work-1");
    expect(await lab.must(["get", "node", "work-1", "-o", "jsonpath={.status.allocatable['cpu','memory']}"])).toBe("1 924Mi");

    await lab.mustLenj("down");
    expect(await lab.mustLenj("up")).toContain("nodes: node-1, work-1 Ready");
    await untilServedOn("work-1");
    expect(await lab.must(["exec", "deployment/web", "--", "echo", "real"])).toBe("real\n");
    expect(await nodes()).toBe("node-1 work-1");

    await lab.must(["uncordon", "node-1"]);
    await eventually("work-1 to go", async () => (await nodes()) === "node-1");
    await untilServedOn("node-1");
    expect(await lab.must(["get", "events", "--field-selector=reason=ScaleDown"])).toContain("deleting pod for node scale down");
    expect((await lab.processes()).filter(({ name }) => name.startsWith("work-"))).toEqual([]);
  }, 360_000);
});
