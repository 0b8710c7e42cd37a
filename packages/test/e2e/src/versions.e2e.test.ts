// docs/how-to/versions.md: a lab on 1.33 runs a workload, and restarts on 1.34 with its objects.
import { readdirSync, readFileSync } from "node:fs";
import { describeLab, eventually, type Lab } from "./lab.js";
import { Reader } from "./reader.js";

jest.setTimeout(240_000);

describeLab("a lab of another Kubernetes version", () => {
  let reader: Reader;
  let lab: Lab;
  const serverVersion = async (): Promise<string> => JSON.parse(await lab.must(["get", "--raw", "/version"])).gitVersion;
  const deployment = (): Promise<string> => lab.must(["get", "deployment/web", "-o", "jsonpath={.metadata.uid} {.spec}"]);
  const rollOut = (): Promise<string> => lab.must(["rollout", "status", "deployment/web", "--timeout=100s"]);
  const nodesReport = (version: string): Promise<boolean> =>
    eventually(`both nodes to report ${version}`, async () => (await reader.type("kubectl get nodes")).split(version).length === 3);
  const groups = (): Promise<string> => lab.must(["api-versions"]);

  beforeAll(async () => {
    reader = new Reader();
    lab = await reader.bringUp(
      [
        "lenj up --kubernetes-version 1.33",
        "lenj up --component-arg apiserver:--feature-gates=ImageVolume=true",
        "lenj up --component-arg apiserver:--runtime-config=batch/v1=false",
      ],
      "--compact --nodes 1 --fake-nodes 1",
    );
    await reader.type("export KUBECONFIG=$PWD/.lenj/kubeconfig");
  });
  afterAll(() => reader.close());

  it("presents 1.33, and runs a workload under a quota", async () => {
    expect(await serverVersion()).toBe("v1.33.0");
    await nodesReport("v1.33.0");
    expect(await groups()).not.toMatch(/resource\.k8s\.io|batch/);
    await lab.must(["create", "quota", "pods", "--hard=pods=5"]);
    await lab.must(["create", "deployment", "web", "--image=lenj.local/web:1"]);
    await rollOut();
    expect(await reader.type("lenj why deployment/web")).toContain("web");
    await lab.must(["wait", "--for=jsonpath={.status.used.pods}=1", "quota/pods", "--timeout=100s"]);
  });

  it("collects garbage and deletes namespaces, and no component reports a missing resource or field", async () => {
    await lab.must(["create", "namespace", "old"]);
    await lab.must(["create", "deployment", "old", "--namespace=old", "--image=lenj.local/pause:1"]);
    await lab.must(["rollout", "status", "deployment/old", "--namespace=old", "--timeout=100s"]);
    await lab.must(["delete", "deployment/old", "--namespace=old", "--cascade=foreground", "--timeout=100s"]);
    await lab.must(["delete", "namespace", "old", "--timeout=100s"]);
    const logs = `${reader.folder}/.lenj/logs`;
    const lines = readdirSync(logs, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".log"))
      .flatMap((name) => readFileSync(`${logs}/${name}`, "utf8").split("\n"));
    expect(lines.filter((line) => line.includes("Resource is not served"))).not.toEqual([]);
    expect(lines.filter((line) => /could not find the requested resource|unknown field/.test(line))).toEqual([]);
  });

  it("refuses a feature gate by name, and restarts on 1.34 with its objects", async () => {
    // Only 1.33 shows the absent time of a template.
    const absentTime = '"creationTimestamp":null,';
    const before = await deployment();
    expect(before).toContain(absentTime);
    await reader.type("lenj down");
    await expect(reader.type("lenj up --component-arg scheduler:--feature-gates=MemoryQoS=true")).rejects.toThrow(
      "feature gate MemoryQoS=true is not supported",
    );
    await reader.type("lenj up --kubernetes-version 1.34");
    expect([await serverVersion(), await deployment()]).toEqual(["v1.34.0", before.replace(absentTime, "")]);
    expect(await groups()).toContain("resource.k8s.io/v1");
    await nodesReport("v1.34.0");
    await lab.must(["scale", "deployment/web", "--replicas=2"]);
    await rollOut();
  });
});
