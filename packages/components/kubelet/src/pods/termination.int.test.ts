// How pods end, and what may start beside them: hooks, grace periods, files of static pods that change.

import { describeNeeding } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { embeddedTestImage as image } from "../testing/embedded-node.js";
import { NodeSandbox, nodeNeeds } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

describeNeeding(nodeNeeds("lenj"), "the end of pods", () => {
  let node: NodeSandbox;
  const manifest = (name: string): string => `${node.directory}/manifests/${name}.yaml`;
  const read = (name: string): Promise<corev1.Pod | undefined> => node.get<corev1.Pod>("pods", "default", name);
  const shell = async (script: string): Promise<string> => (await node.run("sh", "-c", script)).text.trim();
  const write = (path: string, content: unknown): Promise<string> =>
    shell(`cat > ${path}.new <<'END'\n${typeof content === "string" ? content : JSON.stringify(content)}\nEND\nmv ${path}.new ${path}`);
  /** Lines that the pod's programs left, in their order. */
  const story = async (name: string): Promise<string[]> => (await shell(`cat ${node.directory}/story/${name} 2>/dev/null`)).split("\n");

  /** Says that it runs, and needs two seconds to end well after it was told to. */
  const program = (name: string, file: string): corev1.Container => ({
    name,
    image,
    command: [
      "sh",
      "-c",
      `trap 'sleep 2; echo ${name} flushed >> /story/${file}; exit 0' TERM; echo ${name} runs >> /story/${file}; while :; do sleep 0.1; done`,
    ],
    volumeMounts: [{ name: "story", mountPath: "/story" }],
  });
  const says = (file: string, text: string): corev1.LifecycleHandler => ({
    exec: { command: ["sh", "-c", `echo ${text} >> /story/${file}`] },
  });
  const pod = (name: string, containers: corev1.Container[], more: Partial<corev1.PodSpec> = {}): corev1.Pod => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", uid: `uid-${name}` },
    spec: {
      nodeName: "n1",
      terminationGracePeriodSeconds: 20,
      volumes: [{ name: "story", hostPath: { path: `${node.directory}/story` } }],
      containers,
      ...more,
    },
  });
  const staticPod = (name: string, containers: corev1.Container[]): object => {
    const { metadata: _, spec, ...kind } = pod(name, containers);
    return { ...kind, metadata: { name }, spec: { ...spec, nodeName: undefined } };
  };

  beforeAll(async () => {
    node = await NodeSandbox.start({ runtime: "lenj" });
    await shell(`mkdir -m 777 ${node.directory}/story ${node.directory}/manifests`);
    await node.call("restart", `--pod-manifest-path=${node.directory}/manifests`);
  });
  afterAll(async () => {
    await node?.close();
  });

  it("starts an edited static pod when the one before has ended in its own time, with the same port", async () => {
    const generation = (name: string): object =>
      staticPod("db", [{ ...program(name, "db"), ports: [{ containerPort: 80, hostPort: 18080 }] }]);
    await write(manifest("db"), generation("first"));
    await node.until(
      () => read("db-n1"),
      (value) => value?.status?.phase === "Running",
    );
    await write(manifest("db"), generation("second"));
    await node.until(
      () => read("db-n1"),
      (value) => value?.status?.containerStatuses?.[0]?.name === "second" && value.status.phase === "Running",
    );
    expect(await story("db")).toEqual(["first runs", "first flushed", "second runs"]);
    await shell(`rm ${manifest("db")}`);
    await node.until(
      () => read("db-n1"),
      (value) => value === undefined,
    );
    expect(await story("db")).toEqual(["first runs", "first flushed", "second runs", "second flushed"]);
  });

  it("starts a static pod again whose file came back while it stopped", async () => {
    const ran = (times: number): Promise<string[]> =>
      node.until(
        () => story("back"),
        (lines) => lines.filter((line) => line === "c runs").length === times,
      );
    const content = staticPod("back", [{ ...program("c", "back"), lifecycle: { preStop: says("back", "told") } }]);
    await write(manifest("back"), content);
    await ran(1);
    await shell(`rm ${manifest("back")}`);
    await node.until(
      () => story("back"),
      (lines) => lines.includes("told"),
    );
    await write(manifest("back"), content);
    expect(await ran(2)).toEqual(["c runs", "told", "c flushed", "c runs"]);
    await shell(`rm ${manifest("back")}`);
    await node.until(
      () => read("back-n1"),
      (value) => value === undefined,
    );
  });

  it("runs and replaces static pods without an api-server, which may be one of them", async () => {
    await node.create("pods", pod("bound", [program("c", "bound")]));
    await node.until(
      () => story("bound"),
      (lines) => lines[0] === "c runs",
    );
    await node.call("restartAlone", `--pod-manifest-path=${node.directory}/manifests`);
    for (const name of ["first", "second"]) {
      const { spec, ...rest } = staticPod("alone", [program(name, "alone")]) as corev1.Pod;
      await write(manifest("alone"), { ...rest, spec: { ...spec, hostNetwork: true, nodeSelector: { "kubernetes.io/os": "linux" } } });
      await node.until(
        () => story("alone"),
        (lines) => lines.includes(`${name} runs`),
      );
    }
    expect(await story("alone")).toEqual(["first runs", "first flushed", "second runs"]);
    // Nobody has said that it is not wanted.
    expect(await story("bound")).toEqual(["c runs"]);
    await shell(`rm ${manifest("alone")}`);
    await node.call("restart", `--pod-manifest-path=${node.directory}/manifests`);
    await node.call("delete", "pods", "default", "bound", 0);
  });

  it("shows good static pods beside files that it cannot run", async () => {
    await write(manifest("a-broken"), "kind: [Pod");
    await write(manifest("b-refers"), staticPod("refers", [{ name: "c", image, envFrom: [{ secretRef: { name: "x" } }] }]));
    await write(manifest("c-invalid"), staticPod("invalid", [{ name: "Not A Label", image }]));
    await write(manifest("d-good"), staticPod("good", [{ name: "c", image, command: ["sleep", "1000"] }]));
    await node.until(
      () => read("good-n1"),
      (value) => value?.status?.conditions?.find((condition) => condition.type === "Ready")?.status === "True",
    );
    expect((await node.list<corev1.Pod>("pods")).map((each) => each.metadata?.name)).toEqual(["good-n1"]);
    await shell(`rm ${node.directory}/manifests/*`);
  });

  it("gives a force-deleted pod its period", async () => {
    await node.create("pods", pod("forced", [program("c", "forced")]));
    await node.until(
      () => story("forced"),
      (lines) => lines[0] === "c runs",
    );
    await node.call("delete", "pods", "default", "forced", 0);
    await node.until(
      () => story("forced"),
      (lines) => lines.length === 2,
    );
    expect(await story("forced")).toEqual(["c runs", "c flushed"]);
  });

  it("runs all preStop hooks at once, and signals sidecars last", async () => {
    const main = { ...program("main", "order"), lifecycle: { preStop: says("order", "main hook") } };
    const sidecar = { ...program("side", "order"), restartPolicy: "Always", lifecycle: { preStop: says("order", "side hook") } };
    await node.create("pods", pod("order", [main], { initContainers: [sidecar] }));
    await node.until(
      () => story("order"),
      (lines) => lines.length === 2,
    );
    await node.call("delete", "pods", "default", "order");
    await node.until(
      () => read("order"),
      (value) => value === undefined,
    );
    const lines = await story("order");
    expect(lines.slice(0, 2)).toEqual(["side runs", "main runs"]);
    expect(lines.slice(2, 4).sort()).toEqual(["main hook", "side hook"]);
    expect(lines.slice(4)).toEqual(["main flushed", "side flushed"]);
  });

  it("stops a container whose postStart hook failed like any other", async () => {
    const lifecycle = {
      postStart: { exec: { command: ["sh", "-c", "until grep -q runs /story/hook; do sleep 0.1; done; exit 1"] } },
      preStop: says("hook", "hook"),
    };
    await node.create("pods", pod("hook", [{ ...program("c", "hook"), lifecycle }], { restartPolicy: "Never" }));
    await node.until(
      () => read("hook"),
      (value) => value?.status?.phase === "Succeeded",
    );
    expect(await story("hook")).toEqual(["c runs", "hook", "c flushed"]);
  });

  it("evicts a pod that fills a volume beyond its limit", async () => {
    const greedy = pod("greedy", [
      {
        name: "c",
        image,
        command: ["sh", "-c", "dd if=/dev/zero of=/cache/file bs=1024 count=3000; sleep 1000"],
        volumeMounts: [{ name: "cache", mountPath: "/cache" }],
      },
    ]);
    await node.create("pods", {
      ...greedy,
      spec: { ...greedy.spec, volumes: [{ name: "cache", emptyDir: { sizeLimit: "1Mi" } }] },
    } as corev1.Pod);
    const evicted = await node.until(
      () => read("greedy"),
      (value) => value?.status?.phase === "Failed",
    );
    expect(evicted?.status).toMatchObject({ reason: "Evicted", message: 'Usage of EmptyDir volume "cache" exceeds the limit "1Mi". ' });
  });

  it("evicts what runs on a node that is short of processes", async () => {
    await node.create("pods", pod("forks", [{ name: "c", image, command: ["sleep", "1000"] }]));
    await node.until(
      () => read("forks"),
      (value) => value?.status?.phase === "Running",
    );
    await node.call("restart", "--eviction-hard=pid.available<1G");
    const evicted = await node.until(
      () => read("forks"),
      (value) => value?.status?.phase === "Failed",
    );
    expect(evicted?.status).toMatchObject({ reason: "Evicted", message: expect.stringMatching(/^The node was low on resource: pids\./) });
    await node.call("restart");
  });

  it("evicts what runs on a node that is short of memory", async () => {
    await node.create("pods", pod("hungry", [{ name: "c", image, command: ["sleep", "1000"] }]));
    await node.until(
      () => read("hungry"),
      (value) => value?.status?.phase === "Running",
    );
    await node.call("restart", "--eviction-hard=memory.available<900Ti");
    const evicted = await node.until(
      () => read("hungry"),
      (value) => value?.status?.phase === "Failed",
    );
    expect(evicted?.status).toMatchObject({
      reason: "Evicted",
      message: expect.stringMatching(/^The node was low on resource: memory\. .*Container c was using \d+(Ki)?, request is 0, has larger/),
    });
    const pressure = (shown: corev1.Node[]): string | undefined =>
      shown[0]?.status?.conditions?.find(({ type }) => type === "MemoryPressure")?.status;
    await node.until(
      () => node.list<corev1.Node>("nodes"),
      (shown) => pressure(shown) === "True",
    );
  });

  it("comes for critical pods last when the node goes down, which then takes no more", async () => {
    await node.call(
      "restart",
      `--pod-manifest-path=${node.directory}/manifests`,
      ...["--shutdown-grace-period=30s", "--shutdown-grace-period-critical-pods=15s"],
    );
    const names = ["critical", "plain"];
    for (const name of names)
      await node.create("pods", pod(name, [program(name, "shutdown")], name === "critical" ? { priority: 2_000_000_000 } : {}));
    for (const name of names)
      await node.until(
        () => read(name),
        (value) => value?.status?.phase === "Running",
      );
    await node.call("shutDown");
    expect((await story("shutdown")).slice(-2)).toEqual(["plain flushed", "critical flushed"]);
    // Their containers exit with 0, so only the condition tells why they ended.
    const conditions = expect.arrayContaining([expect.objectContaining({ type: "DisruptionTarget", reason: "TerminationByKubelet" })]);
    for (const name of names) expect((await read(name))?.status).toMatchObject({ phase: "Succeeded", conditions });
    await node.create("pods", pod("late", [program("late", "shutdown")]));
    await node.until(
      () => read("late"),
      (value) => value?.status?.reason === "NodeShutdown",
    );
    const shown = await node.until(
      () => node.get<corev1.Node>("nodes", "", "n1"),
      (value) => value?.status?.conditions?.find(({ type }) => type === "Ready")?.status === "False",
    );
    expect(shown?.status?.conditions?.find(({ type }) => type === "Ready")?.message).toBe("node is shutting down");
  });
});
