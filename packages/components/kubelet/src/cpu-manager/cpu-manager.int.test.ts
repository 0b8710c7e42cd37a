// Processors and memory of one's own, as containers on the embedded runtime see them.
import { availableParallelism } from "node:os";
import { describeNeeding } from "@lenj/base/testing";
import { ContainerConfig } from "@lenj/proto/cri";
import type { corev1 } from "@lenj/proto/k8s";
import { embeddedTestImage } from "../testing/embedded-node.js";
import { NodeSandbox, nodeNeeds } from "../testing/node-sandbox.js";

jest.setTimeout(180_000);

// The first is everybody's.
describeNeeding([...nodeNeeds("lenj"), "twoCPUs"], "the static CPU and memory manager policies", () => {
  let node: NodeSandbox;
  const flags = [
    ...["--cpu-manager-policy=static", "--reserved-cpus=0", "--cpu-manager-reconcile-period=200ms"],
    ...["--memory-manager-policy=Static", "--kube-reserved=memory=28Mi", "--reserved-memory=0:memory=128Mi"],
  ];
  beforeAll(async () => {
    node = await NodeSandbox.start({ runtime: "lenj", flags });
  });
  afterAll(() => node?.close());

  const create = (name: string, resources: corev1.ResourceRequirements): Promise<unknown> => {
    const tell = "grep Cpus_allowed_list /proc/self/status > /told/now; mv /told/now /told/cpus";
    const volumes = [{ name: "told", hostPath: { path: `${node.directory}/${name}`, type: "DirectoryOrCreate" as const } }];
    const script = `trap 'exit 0' TERM; while :; do ${tell}; sleep 0.1; done`;
    const containers = [
      {
        name: "c",
        image: embeddedTestImage,
        command: ["sh", "-c", script],
        resources,
        volumeMounts: [{ name: "told", mountPath: "/told" }],
      },
    ];
    return node.create<corev1.Pod>("pods", {
      metadata: { name, namespace: "default", uid: `uid-${name}` },
      spec: { nodeName: "n1", containers, volumes },
      status: {},
    });
  };
  /** What the pod's processes may run on, as the kernel tells them. */
  const seen = async (name: string): Promise<string> =>
    (await node.run("cat", `${node.directory}/${name}/cpus`)).text.split(":").at(-1)?.trim() ?? "";

  it("gives a Guaranteed pod a processor that nobody else has, across a restart and until it is gone", async () => {
    const last = availableParallelism() - 1;
    await create("shared", {});
    const all = `0-${last}`;
    await node.until(
      () => seen("shared"),
      (cpus) => cpus === all,
      60_000,
    );
    const whole = { cpu: "1", memory: "32Mi" };
    await create("own", { requests: whole, limits: whole });
    const own = await node.until(
      () => seen("own"),
      (cpus) => /^\d+$/.test(cpus),
      60_000,
    );
    expect(own).not.toBe("0");
    await node.until(
      () => seen("shared"),
      (cpus) => cpus !== all && !cpus.split(/[-,]/).includes(own),
      60_000,
    );
    const { text } = await node.run("find", node.directory, "-name", "memory_manager_state", "-exec", "cat", "{}", ";");
    expect(JSON.parse(text)).toMatchObject({
      policyName: "Static",
      machineState: { 0: { numberOfAssignments: 1, memoryMap: { memory: { systemReserved: 128 * 2 ** 20, reserved: 32 * 2 ** 20 } } } },
      entries: { "uid-own": { c: [{ numaAffinity: [0], type: "memory", size: 32 * 2 ** 20 }] } },
    });
    // The runtime was told so for this container alone.
    const records = await node.run("find", node.directory, "-name", "container.json", "-exec", "cat", "{}", ";");
    const told = [...records.text.matchAll(/"config":"([^"]*)"/g)].map(([, config = ""]) => {
      const { linux, labels } = ContainerConfig.decode(Buffer.from(config, "base64"));
      return [labels["io.kubernetes.pod.name"], linux?.resources?.cpusetMems];
    });
    expect(Object.fromEntries(told)).toEqual({ shared: "", own: "0" });
    await node.call("restart", ...flags);
    await create("later", {});
    const later = await node.until(
      () => seen("later"),
      (cpus) => /^[\d,-]+$/.test(cpus),
      60_000,
    );
    expect([await seen("own"), later]).toEqual([own, await seen("shared")]);
    await node.call("delete", "pods", "default", "own");
    await node.until(
      () => seen("shared"),
      (cpus) => cpus === all,
      60_000,
    );
  });
});
