// A node whose cgroups systemd makes: systemd itself, containerd with SystemdCgroup, and the kubelet.

import { itNeeding, type Need } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { testImage } from "../testing/containerd-node.js";
import { NodeSandbox, nodeNeeds } from "../testing/node-sandbox.js";

jest.setTimeout(180_000);

const needs: Need[] = [...nodeNeeds("containerd"), "curl", "systemd"];
let node: NodeSandbox;
beforeAll(async () => {
  node = await NodeSandbox.start({
    init: "systemd",
    flags: ["--cgroup-driver=systemd", "--anonymous-auth", "--authorization-mode=AlwaysAllow"],
  });
});
afterAll(() => node?.close());

itNeeding(needs, "runs a pod in a slice that systemd knows with its limits, and removes it with the pod", async () => {
  const amounts = { cpu: "250m", memory: "64Mi" };
  const container = { name: "c", image: testImage, command: ["sleep", "1000"], resources: { requests: amounts, limits: amounts } };
  await node.create<corev1.Pod>("pods", {
    metadata: { name: "web", namespace: "default", uid: "12-ab" },
    spec: { nodeName: "n1", containers: [container], terminationGracePeriodSeconds: 0 },
    status: {},
  });
  await node.until(
    () => node.get<corev1.Pod>("pods", "default", "web"),
    (pod) => pod?.status?.phase === "Running",
    60_000,
  );
  const slice = "kubepods-pod12_ab.slice";
  const { text } = await node.run(
    "systemctl",
    "show",
    slice,
    "--property=ActiveState,CPUQuotaPerSecUSec,MemoryLimit,MemoryMax,ControlGroup",
  );
  expect(text).toContain("ActiveState=active");
  expect(text).toContain("CPUQuotaPerSecUSec=250ms");
  expect(text).toMatch(/^Memory(Limit|Max)=67108864$/m);
  expect(text).toContain(`ControlGroup=/kubepods.slice/${slice}`);
  // The runtime put the container's own group into it, where its counters are read.
  const id = (await node.get<corev1.Pod>("pods", "default", "web"))?.status?.containerStatuses?.[0]?.containerID?.split("//")[1] ?? "";
  const metrics = await node.run("curl", "--silent", "--insecure", "https://127.0.0.1:10250/metrics/cadvisor");
  expect(metrics.text).toMatch(
    new RegExp(`^container_cpu_cfs_periods_total{.*id="/kubepods.slice/${slice}/cri-containerd-${id}.scope"`, "m"),
  );

  await node.call("delete", "pods", "default", "web");
  await node.until(
    async () => (await node.run("systemctl", "show", slice, "--property=ActiveState")).text.trim(),
    (state) => state === "ActiveState=inactive",
    60_000,
  );
  expect((await node.run("find", "/sys/fs/cgroup", "-name", "*pod12_ab*")).text).toBe("");
});
