// Workloads beyond Deployments, as users run them: examples/statefulset.yaml, volume-snapshot.yaml, job.yaml and autoscaler.yaml.
import { readFileSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab, repository } from "./lab.js";

const example = (name: string): string => readFileSync(`${repository}examples/${name}.yaml`, "utf8");

describeLab("workloads", () => {
  let lab: Lab;
  const namespace = "workloads";
  const must = (...args: string[]): Promise<string> => lab.must(["-n", namespace, ...args]);

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 120_000);

  afterAll(() => lab?.must(["delete", "namespace", namespace, "--wait=true"]), 90_000);

  it("a StatefulSet's pod finds its data again", async () => {
    await lab.apply(example("statefulset"), "-n", namespace);
    await must("rollout", "status", "statefulset/db", "--timeout=90s");
    await must("exec", "db-0", "--", "sh", "-c", "echo kept > /data/file");
    await must("delete", "pod", "db-0");
    await must("rollout", "status", "statefulset/db", "--timeout=90s");
    expect(await must("exec", "db-0", "--", "cat", "/data/file")).toBe("kept\n");
  }, 240_000);

  it("a snapshot of its disk is what another disk begins with", async () => {
    await lab.apply(example("volume-snapshot-api"));
    await lab.must(["wait", "--for=condition=Established", "crd/volumesnapshots.snapshot.storage.k8s.io", "--timeout=30s"]);
    await lab.apply(example("volume-snapshot"), "-n", namespace);
    await must("wait", "--for=jsonpath={.status.readyToUse}=true", "volumesnapshot/before", "--timeout=60s");
    await must("exec", "db-0", "--", "sh", "-c", "echo changed > /data/file");
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "restored" } }];
    const container = { name: "reader", image: "lenj.local/web:1", command: ["cat", "/data/file"] };
    const spec = { volumes, restartPolicy: "Never", containers: [{ ...container, volumeMounts: [{ name: "data", mountPath: "/data" }] }] };
    await lab.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "reader" }, spec }), "-n", namespace);
    await must("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/reader", "--timeout=60s");
    expect(await must("logs", "reader")).toBe("kept\n");
    // They take along what there is of them.
    await lab.must(["delete", "--timeout=60s", "-f", `${repository}examples/volume-snapshot-api.yaml`]);
  }, 240_000);

  it("a quota refuses what is too much, and says how much there may be", async () => {
    await must("create", "quota", "few", "--hard=services=1");
    await must("wait", "--for=jsonpath={.status.hard.services}=1", "quota/few", "--timeout=60s");
    await must("create", "service", "clusterip", "first", "--tcp=80");
    const refused = await lab.kubectl(["-n", namespace, "create", "service", "clusterip", "second", "--tcp=80"]);
    expect(refused.stderr).toContain("exceeded quota: few, requested: services=1, used: services=1, limited: services=1");
    await must("delete", "quota/few", "service/first");
  }, 150_000);

  it("an indexed Job does each piece once", async () => {
    await lab.apply(example("job"), "-n", namespace);
    await must("wait", "--for=condition=Complete", "job/batch", "--timeout=90s");
    expect((await must("logs", "-l", "job-name=batch")).trim().split("\n").sort()).toEqual(["piece 0", "piece 1", "piece 2"]);
  }, 120_000);

  it("an autoscaler gives a web service more pods under load, and takes them back", async () => {
    await lab.apply(example("autoscaler"), "-n", namespace);
    const replicas = (): Promise<string> => must("get", "deployment", "shop", "-o", "jsonpath={.spec.replicas}");
    await eventually("three pods", async () => (await replicas()) === "3", 180_000);
    expect(await must("top", "pods", "-l", "app=shop", "--no-headers")).toMatch(/^shop-\S+ +[1-9]\d*m /m);
    await must("scale", "deployment", "customers", "--replicas=0");
    await eventually("one pod again", async () => (await replicas()) === "1", 180_000);
  }, 400_000);
});
