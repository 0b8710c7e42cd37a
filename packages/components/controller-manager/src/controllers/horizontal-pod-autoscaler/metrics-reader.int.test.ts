// What a metrics adapter is asked on the wire for each kind of metric, and what is made of its answer.
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type ApiClient, createApiClient } from "@lenj/client";
import type { autoscalingv2 } from "@lenj/proto/k8s";
import { ResourceCatalog } from "../../core/resource-catalog.js";
import type { Reading } from "./metrics.js";
import { type MetricScope, readMetric } from "./metrics-reader.js";

const timestamp = "2026-01-01T12:00:00Z";
const sample = (value: number, windowMs: number): Reading => ({
  samples: new Map([["a", { value, atMs: Date.parse(timestamp), windowMs }]]),
});
const containers = [
  { name: "main", usage: { cpu: "30m" } },
  { name: "sidecar", usage: { cpu: "5m" } },
];
const answers: Readonly<Record<string, readonly object[]>> = {
  "metrics.k8s.io": [{ metadata: { name: "a" }, timestamp, window: "1m30s", containers }],
  "custom.metrics.k8s.io": [{ describedObject: { name: "a" }, timestamp, value: "1500m" }],
  "external.metrics.k8s.io": [{ value: "2" }, { value: "3" }],
};
const served = [
  { group: "networking.k8s.io", resource: "ingresses", kind: "Ingress" },
  { group: "", resource: "namespaces", kind: "Namespace" },
].map((names) => ({ ...names, version: "v1", namespaced: true, verbs: [], subresources: [] }));
const scopeWith = (...versions: string[]): MetricScope => ({
  namespace: "shop",
  selector: "app=web",
  catalog: new ResourceCatalog({ resources: served, stale: [], groupVersions: versions.map((one) => `custom.metrics.k8s.io/${one}`) }),
  emulation: { release: "1.36", gates: {} },
});
const scope = scopeWith("v1beta2", "v1beta1");

describe("readMetric()", () => {
  let server: Server;
  let client: ApiClient;
  let asked = "";

  beforeAll(async () => {
    server = createServer(({ url = "" }, response) => {
      asked = decodeURIComponent(url);
      if (url.endsWith("/absent")) return void response.writeHead(404).end("404 page not found");
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify({ metadata: {}, items: url.endsWith("/empty") ? [] : answers[url.split("/")[2] ?? ""] }));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    client = await createApiClient({ server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, namespace: "shop" });
  });

  afterAll(async () => {
    await client.close();
    await new Promise((resolve) => server.close(resolve));
  });

  const target = { type: "AverageValue", averageValue: "1" } as const;
  const metric = { name: "requests", selector: { matchLabels: { verb: "GET" } } };
  const pods = "/apis/metrics.k8s.io/v1beta1/namespaces/shop/pods?labelSelector=app=web";
  const custom = "/apis/custom.metrics.k8s.io/v1beta2/namespaces/shop";

  it("reports a selector that does not parse, and not a failure of the adapter", async () => {
    const odd = { name: "jobs", selector: { matchLabels: { queue: "a/b" } } };
    const reading = await readMetric(client, scope, { type: "External", external: { metric: odd, target } }, new AbortController().signal);
    expect(reading).toEqual({ error: expect.stringMatching(/^values\[0\]\[queue\]: Invalid value: "a\/b"/) });
  });

  it.each<[string, autoscalingv2.MetricSpec, string, Reading]>([
    ["a resource", { type: "Resource", resource: { name: "cpu", target } }, pods, sample(35, 90_000)],
    [
      "a container's",
      { type: "ContainerResource", containerResource: { name: "cpu", container: "main", target } },
      pods,
      sample(30, 90_000),
    ],
    [
      "a metric of the target's pods",
      { type: "Pods", pods: { metric, target } },
      `${custom}/pods/*/requests?labelSelector=app=web&metricLabelSelector=verb=GET`,
      sample(1_500, 60_000),
    ],
    [
      "a metric of an object",
      {
        type: "Object",
        object: { metric, target, describedObject: { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name: "door" } },
      },
      `${custom}/ingresses.networking.k8s.io/door/requests?metricLabelSelector=verb=GET`,
      { total: 1_500 },
    ],
    [
      "a metric of its own namespace, whichever is named",
      { type: "Object", object: { metric: { name: "requests" }, target, describedObject: { kind: "Namespace", name: "other" } } },
      `${custom}/metrics/requests`,
      { total: 1_500 },
    ],
    [
      "an external metric, all series together, by its name in lower case",
      { type: "External", external: { metric: { ...metric, name: "Requests" }, target } },
      "/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/requests?labelSelector=verb=GET",
      { total: 5_000 },
    ],
  ])("reads %s", async (_what, spec, url, reading) => {
    expect(await readMetric(client, scope, spec, new AbortController().signal)).toEqual(reading);
    expect(asked).toBe(url);
  });

  const read = (within: MetricScope, spec: autoscalingv2.MetricSpec): Promise<Reading> =>
    readMetric(client, within, spec, new AbortController().signal);

  it("uses the version of the custom metrics API that is registered", async () => {
    await read(scopeWith("v1beta1"), { type: "Pods", pods: { metric, target } });
    expect(asked).toMatch("/apis/custom.metrics.k8s.io/v1beta1/");
  });

  it.each<[autoscalingv2.MetricSpec, MetricScope, string]>([
    [{ type: "Pods", pods: { metric, target } }, scopeWith(), "API: no custom metrics API (custom.metrics.k8s.io) registered"],
    [{ type: "External", external: { metric: { name: "absent" }, target } }, scope, "resource (get absent.external.metrics.k8s.io)"],
    [
      { type: "Object", object: { metric, target, describedObject: { apiVersion: "a.io/v1", kind: "Door", name: "x" } } },
      scope,
      'unable to map kind Door.a.io to resource: no matches for kind "Door" in group "a.io"',
    ],
    [
      { type: "Object", object: { metric: { name: "empty" }, target, describedObject: { kind: "Namespace", name: "shop" } } },
      scope,
      "returned 0 results when we asked for exactly one",
    ],
  ])("says what is not served (%#)", async (spec, within, text) => {
    expect(await read(within, spec)).toEqual({ error: expect.stringContaining(text) });
  });
});
