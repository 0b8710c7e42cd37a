// A collector in a pod reads the nodes as Prometheus and metrics-server do: by its service account's token, at the kubelet's port.
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";

const namespace = "monitoring";

describeLab("the kubelet's port", () => {
  let lab: Lab;

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
    await lab.must(["create", "clusterrole", "lenj-test-scraper", "--verb=get", "--resource=nodes/metrics,nodes/stats"]);
    await lab.must([
      "create",
      "clusterrolebinding",
      "lenj-test-scraper",
      "--clusterrole=lenj-test-scraper",
      `--serviceaccount=${namespace}:default`,
    ]);
    await lab.must(["-n", namespace, "run", "scraper", "--image=lenj.local/web:1"]);
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/scraper", "--timeout=90s"]);
  }, 180_000);

  afterAll(async () => {
    await lab?.must(["delete", "clusterrole,clusterrolebinding", "lenj-test-scraper", "--ignore-not-found"]);
    await lab?.must(["delete", "namespace", namespace, "--wait=false"]);
  }, 60_000);

  it("answers a token with the right role, and says what is missing for the rest", async () => {
    const address = await lab.must(["get", "node", "node-1", "-o", "jsonpath={.status.addresses[0].address}"]);
    const script = `
      process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
      const token = require("fs").readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token", "utf8");
      const ask = async (path, headers) => {
        const answer = await fetch("https://${address}:10250" + path, { headers });
        return [answer.status, await answer.text()];
      };
      (async () => {
        const headers = { authorization: "Bearer " + token };
        const found = {};
        for (const path of ["/metrics", "/metrics/cadvisor", "/metrics/resource", "/stats/summary", "/configz"]) found[path] = await ask(path, headers);
        found.nobody = await ask("/metrics", {});
        console.log(JSON.stringify(found));
      })();`;
    const output = await lab.must(["-n", namespace, "exec", "scraper", "--", "node", "--no-warnings", "-e", script]);
    const found = JSON.parse(output) as Record<string, [number, string]>;
    expect(found["/metrics"]).toEqual([200, expect.stringContaining('kubelet_node_name{node="node-1"} 1')]);
    expect(found["/metrics/cadvisor"]).toEqual([200, expect.stringContaining("container_cpu_usage_seconds_total{")]);
    expect(found["/metrics/resource"]).toEqual([200, expect.stringContaining("resource_scrape_error 0")]);
    expect(found["/stats/summary"]?.[0]).toBe(200);
    expect(found["/configz"]).toEqual([
      403,
      `Forbidden (user=system:serviceaccount:${namespace}:default, verb=get, resource=nodes, subresource(s)=[configz proxy])`,
    ]);
    expect(found["nobody"]).toEqual([401, "Unauthorized"]);
  }, 60_000);

  it("has the series that kube-prometheus reads from a node", async () => {
    const node = await lab.must(["-n", namespace, "get", "pod", "scraper", "-o", "jsonpath={.spec.nodeName}"]);
    const text = await lab.must(["get", "--raw", `/api/v1/nodes/${node}/proxy/metrics`]);
    expect(text).toMatch(/^kubelet_pod_start_duration_seconds_count [1-9]/m);
    expect(text).toMatch(/^storage_operation_duration_seconds_count\{.*kubernetes.io\/projected.*"success".*\} [1-9]/m);
    expect(text).toMatch(/^volume_manager_total_volumes\{plugin_name="kubernetes.io\/projected",state="actual_state_of_world"\} [1-9]/m);
    expect(text).toMatch(/^rest_client_requests_total\{code="200",method="PATCH",host="10.200.0.21:6443"\} [1-9]/m);
  }, 60_000);

  it("has the series that kube-prometheus reads from the api-server", async () => {
    const name = "v1.monitoring.lenj.dev";
    const spec = { group: "monitoring.lenj.dev", version: "v1", groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true };
    const service = { namespace, name: "absent" };
    await lab.apply(
      JSON.stringify({ apiVersion: "apiregistration.k8s.io/v1", kind: "APIService", metadata: { name }, spec: { ...spec, service } }),
    );
    const scrape = (): Promise<string> => lab.must(["get", "--raw", "/metrics"]);
    try {
      await eventually("the gauge", async () => (await scrape()).includes(`aggregator_unavailable_apiservice{name="${name}"} 1`));
    } finally {
      await lab.must(["delete", "apiservice", name]);
    }
    const text = await scrape();
    expect(text).toContain(`aggregator_unavailable_apiservice_total{name="${name}",reason="ServiceNotFound"} 1`);
    expect(text).toContain('aggregator_unavailable_apiservice{name="v1.apps"} 0');
    expect(text).toMatch(/^apiserver_request_sli_duration_seconds_bucket\{le="1",verb="POST".*resource="pods".*\} \d/m);
    // The lab's certificates last a year. Earlier tests of a shared lab may have used shorter ones.
    const later = await scrape();
    const growthOf = (suffix: string): number => {
      const series = new RegExp(`^apiserver_client_certificate_expiration_seconds_${suffix} (\\d+)$`, "m");
      return Number(series.exec(later)?.[1]) - Number(series.exec(text)?.[1]);
    };
    expect(growthOf('bucket\\{le="604800"\\}')).toBe(0);
    expect(growthOf("count")).toBeGreaterThan(0);
  }, 90_000);
});
