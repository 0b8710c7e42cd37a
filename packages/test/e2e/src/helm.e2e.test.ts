// A chart with hooks, a disruption budget and a test goes through its whole life, and its budget holds while a node is drained.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { eventually } from "@lenj/base/testing";
import { installHelm } from "./helm.js";
import { describeLab, Lab, repository, run } from "./lab.js";

const namespace = "charts";
const nodes = ["node-1", "node-2", "node-3"];
const chart = `${repository}packages/test/e2e/chart`;

describeLab("helm", () => {
  let lab: Lab;
  let folder: string;

  const sh = async (script: string): Promise<string> => {
    const outcome = await run("sh", ["-c", script], { env: { ...process.env, KUBECONFIG: lab.kubeconfig }, timeoutMs: 240_000 });
    if (outcome.code !== 0) throw new Error(`${script} ended with ${outcome.code}:\n${outcome.stdout}\n${outcome.stderr}`);
    return outcome.stdout;
  };
  const helm = (...args: string[]): Promise<string> => sh(`HOME=${folder} ${folder}/helm/helm --namespace ${namespace} ${args.join(" ")}`);

  beforeAll(async () => {
    folder = mkdtempSync(`${tmpdir()}/lenj-helm-`);
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await installHelm(folder);
  }, 300_000);

  afterAll(async () => {
    rmSync(folder, { recursive: true, force: true });
    await lab?.must(["uncordon", ...nodes]);
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
    await lab?.must(["delete", "crd", "discounts.shop.example.com", "--ignore-not-found", "--wait=false"]);
  }, 60_000);

  it("installs, tests, upgrades, rolls back and uninstalls a chart", async () => {
    const answers = async (version: string): Promise<void> => {
      const web = "deployment/shop";
      await eventually(`version ${version} behind the Service`, async () =>
        (await lab.must(["-n", namespace, "exec", web, "--", "wget", "-qO-", "-T", "3", "http://shop/"])).includes(`version ${version}`),
      );
    };
    await helm("install", "shop", chart, "--wait", "--timeout=120s");
    await helm("test", "shop", "--timeout=60s");
    await answers("1");
    await helm("upgrade", "shop", chart, "--set-string=version=2", "--wait", "--timeout=120s");
    await answers("2");
    await helm("rollback", "shop", "1", "--wait", "--timeout=120s");
    await answers("1");
    expect(await helm("history", "shop", "--output=json")).toContain("Rollback to 1");
  }, 600_000);

  it("keeps the chart's budget while a node is drained", async () => {
    const drain = (node: string, timeout: string) =>
      lab.kubectl(["drain", node, "--pod-selector=app=shop", "--delete-emptydir-data", `--timeout=${timeout}`]);
    const nodesOfPods = async () =>
      (await lab.must(["-n", namespace, "get", "pods", "-l", "app=shop", "-o", "jsonpath={..nodeName}"])).split(" ");
    // With every node cordoned, an evicted pod has no replacement, so the budget must keep the other one.
    await lab.must(["cordon", ...nodes]);
    const outcomes = await Promise.all([...new Set(await nodesOfPods())].map((node) => drain(node, "8s")));
    expect(outcomes.map(({ stderr }) => stderr).join()).toContain("Cannot evict pod as it would violate the pod's disruption budget");
    expect(await lab.must(["-n", namespace, "get", "deployment/shop", "-o", "jsonpath={.status.availableReplicas}"])).toBe("1");
    const [kept = ""] = await nodesOfPods();
    await lab.must(["uncordon", ...nodes.filter((node) => node !== kept)]);
    expect((await drain(kept, "120s")).stdout).toContain(`node/${kept} drained`);
    await lab.must(["-n", namespace, "rollout", "status", "deployment/shop", "--timeout=60s"]);
    await helm("uninstall", "shop", "--wait", "--timeout=60s");
    expect(await lab.must(["-n", namespace, "get", "deployment,service,poddisruptionbudget", "-o", "name"])).toBe("");
  }, 240_000);
}, ["downloads", "python"]);
