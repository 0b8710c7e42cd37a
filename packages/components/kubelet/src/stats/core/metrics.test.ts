import { containerMetrics } from "./container-metrics.js";
import { formatMetrics } from "./exposition.js";
import { resourceMetrics } from "./resource-metrics.js";
import { summary } from "./summary.js";
import type { NodeUsage, PodUsage } from "./usage.js";

const atMs = Date.UTC(2026, 0, 1);
const node: NodeUsage = {
  name: "n1",
  bootedAtMs: atMs - 60_000,
  cores: 2,
  memoryBytes: 1024,
  cpu: { atMs, totalNanoSeconds: 5e9, nanoCores: 250 },
  memory: { atMs, workingSetBytes: 512 },
  links: [{ name: "eth0", rxBytes: 10, rxErrors: 0, txBytes: 20, txErrors: 1 }],
  defaultLink: "eth0",
  fs: { atMs, capacityBytes: 100, availableBytes: 40 },
  imageFs: { atMs, capacityBytes: 100, availableBytes: 40 },
  processes: { count: 7, max: 100 },
};
const pod: PodUsage = {
  uid: "u",
  name: "web",
  namespace: "default",
  sandboxID: "s1",
  cgroup: "/kubepods/podu",
  startedAtMs: atMs,
  links: [{ name: "eth0", rxBytes: 1, rxErrors: 0, txBytes: 2, txErrors: 0 }],
  containers: [
    {
      cgroup: "/kubepods/podu/c1",
      id: "c1",
      name: "c",
      image: 'a"b',
      startedAtMs: atMs,
      cpu: { atMs, totalNanoSeconds: 1.5e9 },
      memory: { atMs, workingSetBytes: 64, rssBytes: 32 },
      rootfs: { atMs, usedBytes: 9 },
      group: { throttledPeriods: 3 },
      limits: { milliCPU: 500, memoryBytes: 128 },
    },
  ],
};

describe("containerMetrics()", () => {
  const lines = formatMetrics(containerMetrics(node, [pod], atMs)).split("\n");

  it("labels a container's series as dashboards select them", () => {
    const labels = 'id="/kubepods/podu/c1",name="c1",image="a\\"b",namespace="default",pod="web",container="c"';
    expect(lines).toContain(`container_cpu_usage_seconds_total{${labels},cpu="total"} 1.5`);
    expect(lines).toContain(`container_cpu_cfs_throttled_periods_total{${labels}} 3`);
    expect(lines).toContain(`container_spec_cpu_quota{${labels}} 50000`);
    expect(lines).toContain(`container_memory_rss{${labels}} 32`);
  });

  it("counts network traffic with the pod, and the machine's own use at the root", () => {
    const ofPod = 'id="/kubepods/podu",name="s1",image="",namespace="default",pod="web",container="",interface="eth0"';
    expect(lines).toContain(`container_network_transmit_bytes_total{${ofPod}} 2`);
    expect(lines.some((line) => line.startsWith('container_memory_working_set_bytes{id="/",'))).toBe(true);
  });

  it("leaves out what was not measured, name and type included", () => {
    expect(lines.join("\n")).not.toContain("container_memory_swap");
  });
});

describe("resourceMetrics()", () => {
  it("tells of the node even when the runtime did not answer, and says so", () => {
    const text = formatMetrics(resourceMetrics(node, [], true));
    expect(text).toContain("node_cpu_usage_seconds_total 5\n");
    expect(text).toContain("resource_scrape_error 1\n");
  });

  it("has the start time of containers, by which restarts are seen", () => {
    expect(formatMetrics(resourceMetrics(node, [pod], false))).toContain(
      `container_start_time_seconds{container="c",namespace="default",pod="web"} ${atMs / 1000}\n`,
    );
  });
});

it("summary() has the node's disk, images, network and processes", () => {
  expect(summary(node, [pod])).toMatchObject({
    node: {
      fs: { time: "2026-01-01T00:00:00Z", capacityBytes: 100, availableBytes: 40 },
      runtime: { imageFs: { capacityBytes: 100 } },
      network: { name: "eth0", txBytes: 20, interfaces: [{ name: "eth0" }] },
      rlimit: { maxpid: 100, curproc: 7 },
    },
    pods: [{ podRef: { name: "web" }, startTime: "2026-01-01T00:00:00Z", containers: [{ name: "c", startTime: "2026-01-01T00:00:00Z" }] }],
  });
});

it("summary() tells how full the claims of a pod are", () => {
  const claim = { namespace: "shop", name: "data" };
  const volumes = [{ name: "disk", claim, atMs: 0, capacityBytes: 100, usedBytes: 25 }];
  expect(summary(node, [{ ...pod, volumes }])).toMatchObject({
    pods: [{ volume: [{ time: "1970-01-01T00:00:00Z", name: "disk", pvcRef: claim, capacityBytes: 100, usedBytes: 25 }] }],
  });
});

it("summary() counts emptyDirs, but no claims, as a pod's ephemeral storage", () => {
  const used = (usedBytes: number) => ({ name: "v", atMs: 0, usedBytes });
  const volumes = [{ ...used(1), isEphemeralStorage: true }, used(20), { ...used(10), claim: { namespace: "shop", name: "data" } }];
  const containers = pod.containers.map((container) => ({ ...container, rootfs: used(2), logs: used(4) }));
  expect(summary(node, [{ ...pod, containers, volumes }])).toMatchObject({
    pods: [{ "ephemeral-storage": { usedBytes: 7, capacityBytes: 100 } }],
  });
});

it("gives the node and its system containers every figure that upstream's resource monitor reads", () => {
  const figures = { cpu: { usageNanoCores: expect.any(Number) }, memory: { rssBytes: expect.any(Number) } };
  expect(summary(node, [pod])).toMatchObject({ node: { ...figures, systemContainers: [{ name: "pods", ...figures }] } });
});
