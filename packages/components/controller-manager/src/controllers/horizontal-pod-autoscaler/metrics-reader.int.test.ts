// What a metrics adapter is asked on the wire for each kind of metric, and what is made of its answer.
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { type ApiClient, createApiClient } from "@lenj/client";
import type { autoscalingv2 } from "@lenj/proto/k8s";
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
  "metrics.k8s.io": [{ metadata: { name: "a" }, timestamp, window: "15s", containers }],
  "custom.metrics.k8s.io": [{ describedObject: { name: "a" }, timestamp, value: "1500m" }],
  "external.metrics.k8s.io": [{ value: "2" }, { value: "3" }],
};
const plurals: Readonly<Record<string, string>> = { Ingress: "ingresses.networking.k8s.io", Namespace: "namespaces" };
const scope: MetricScope = { namespace: "shop", selector: "app=web", resourceOf: ({ kind }) => plurals[kind] };

describe("readMetric()", () => {
  let server: Server;
  let client: ApiClient;
  let asked = "";

  beforeAll(async () => {
    server = createServer(({ url = "" }, response) => {
      asked = decodeURIComponent(url);
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify({ metadata: {}, items: answers[url.split("/")[2] ?? ""] }));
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

  it.each<[string, autoscalingv2.MetricSpec, string, Reading]>([
    ["a resource", { type: "Resource", resource: { name: "cpu", target } }, pods, sample(35, 15_000)],
    [
      "a container's",
      { type: "ContainerResource", containerResource: { name: "cpu", container: "main", target } },
      pods,
      sample(30, 15_000),
    ],
    [
      "a metric of the target's pods",
      { type: "Pods", pods: { metric, target } },
      `${custom}/pods/*/requests?labelSelector=app=web&metricLabelSelector=verb=GET`,
      sample(1_500, 60_000),
    ],
    [
      "a metric of an object",
      { type: "Object", object: { metric, target, describedObject: { kind: "Ingress", name: "door" } } },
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
      "an external metric, all series together",
      { type: "External", external: { metric, target } },
      "/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/requests?labelSelector=verb=GET",
      { total: 5_000 },
    ],
  ])("reads %s", async (_what, spec, url, reading) => {
    expect(await readMetric(client, scope, spec, new AbortController().signal)).toEqual(reading);
    expect(asked).toBe(url);
  });
});
