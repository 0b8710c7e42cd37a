// Kubelet and runtime may end at any time: what runs continues, and nobody is told otherwise.

import { describeNeeding } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { embeddedTestImage as image } from "../testing/embedded-node.js";
import { NodeSandbox, nodeNeeds } from "../testing/node-sandbox.js";

jest.setTimeout(120_000);

type Conditions = readonly { readonly type: string; readonly status: string; readonly lastTransitionTime?: string }[];
const ready = (conditions: Conditions | undefined) => conditions?.find((condition) => condition.type === "Ready");
const killRuntime = 'kill -9 $(pgrep -f "(programs/runtime|runtime/dist/main).js")';

describeNeeding([...nodeNeeds("lenj"), "procps"], "a node whose kubelet or runtime restarts", () => {
  let node: NodeSandbox;
  const readPod = (name: string): Promise<corev1.Pod | undefined> => node.get<corev1.Pod>("pods", "default", name);
  const runPod = async (name: string): Promise<void> => {
    const exec = { command: ["true"] };
    await node.create<corev1.Pod>("pods", {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace: "default", uid: `uid-${name}` },
      spec: {
        nodeName: "n1",
        terminationGracePeriodSeconds: 1,
        containers: [
          { name: "probed", image, command: ["sleep", "1000"], readinessProbe: { exec }, startupProbe: { exec, periodSeconds: 1 } },
          { name: "plain", image, command: ["sleep", "1000"] },
        ],
      },
    });
    await node.until(
      () => readPod(name),
      (pod) => ready(pod?.status?.conditions as Conditions)?.status === "True",
    );
  };
  /** Since when the pod and the node are ready, in the API's whole seconds, and which containers run. */
  const state = async (): Promise<unknown> => {
    const pod = await readPod("web");
    const containers = pod?.status?.containerStatuses?.map(({ containerID, restartCount }) => ({ containerID, restartCount }));
    const object = await node.get<corev1.Node>("nodes", "", "n1");
    return [ready(pod?.status?.conditions as Conditions), ready(object?.status?.conditions as Conditions)?.lastTransitionTime, containers];
  };
  /** A condition that changed after this shows another second. */
  const nextSecond = (): Promise<unknown> => {
    const second = Math.floor(Date.now() / 1000);
    return node.until(
      async () => Math.floor(Date.now() / 1000),
      (now) => now > second,
    );
  };

  beforeAll(async () => {
    node = await NodeSandbox.start({ runtime: "lenj" });
    await runPod("web");
  });
  afterAll(async () => {
    await node?.close();
  });

  it("keeps pods ready across a restart of the kubelet", async () => {
    const before = await state();
    await nextSecond();
    await node.call("restart");
    // The first pod was looked at when a second one runs.
    await runPod("after-kubelet");
    expect(await state()).toEqual(before);
  });

  it.each(["runs", "is down"])(
    "removes the log directory of a pod without a sandbox that is deleted while the kubelet %s",
    async (when) => {
      const logs = async (): Promise<string> => (await node.run("find", node.directory, "-path", "*/log/pods/*", "-prune")).text;
      await node.create<corev1.Pod>("pods", {
        metadata: { name: "never-started", namespace: "default", uid: `uid-${when.replace(" ", "-")}` },
        spec: {
          nodeName: "n1",
          terminationGracePeriodSeconds: 0,
          containers: [{ name: "c", image, volumeMounts: [{ name: "absent", mountPath: "/absent" }] }],
          volumes: [{ name: "absent", configMap: { name: "absent" } }],
        },
      });
      await node.until(logs, (text) => text.includes("never-started"));
      if (when === "is down") await node.call("leave");
      await node.call("delete", "pods", "default", "never-started");
      if (when === "is down") await node.call("restart");
      expect(await node.until(logs, (text) => !text.includes("never-started"))).toContain("default_web_uid-web");
    },
  );

  it("keeps node and pods ready while the runtime comes back, twice in a row", async () => {
    const before = await state();
    await nextSecond();
    const isUp = (): Promise<{ code: number }> => node.run("pgrep", "-f", "(programs/runtime|runtime/dist/main).js");
    for (let round = 0; round < 2; round += 1) {
      await node.run("sh", "-c", killRuntime);
      await node.until(isUp, ({ code }) => code === 0);
    }
    await runPod("after-runtime");
    expect(await state()).toEqual(before);
  });

  it.each(["before", "after"])("keeps node and pods ready when both restart, and the kubelet is back %s the runtime", async (order) => {
    const before = await state();
    await nextSecond();
    await node.call("leave");
    const starts = async (): Promise<string> => (await node.run("grep", "-ci", "serving", `${node.directory}/runtime.log`)).text;
    const earlier = await starts();
    await node.run("sh", "-c", killRuntime);
    if (order === "after") await node.until(starts, (count) => count !== earlier);
    await node.call("restart");
    await runPod(`kubelet-${order}`);
    expect(await state()).toEqual(before);
  });

  it("keeps the volumes in memory that an earlier kubelet mounted one by one, and cleans them up with their pods", async () => {
    const secret = (word: string): corev1.Secret => ({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "key", namespace: "default" },
      data: { word: Buffer.from(word).toString("base64") },
    });
    await node.create("secrets", secret("old"));
    // As that kubelet left it: a file system of the volume's own. One that runs would clean up what is no pod's yet.
    await node.call("leave");
    const { text: found } = await node.run("find", node.directory, "-type", "d", "-name", "pods", "-not", "-path", "*/log/*");
    const directory = `${found.trim()}/uid-upgraded/volumes/kubernetes.io~secret/key`;
    await node.run("mkdir", "-p", directory);
    expect(await node.run("mount", "-t", "tmpfs", "lenj-earlier", directory)).toEqual({ code: 0, text: "" });
    const container = { name: "c", image, command: ["sleep", "1000"], volumeMounts: [{ name: "key", mountPath: "/key" }] };
    await node.create<corev1.Pod>("pods", {
      metadata: { name: "upgraded", namespace: "default", uid: "uid-upgraded" },
      spec: {
        nodeName: "n1",
        terminationGracePeriodSeconds: 0,
        containers: [container],
        volumes: [{ name: "key", secret: { secretName: "key" } }],
      },
    });
    await node.call("restart");
    const running = await node.until(
      () => readPod("upgraded"),
      (pod) => pod?.status?.phase === "Running",
    );
    const mounts = async (): Promise<number> => Number((await node.run("sh", "-c", "grep -c lenj-earlier /proc/self/mountinfo")).text);
    expect(await mounts()).toBe(1);
    await node.call("restart", "--sync-frequency=1s");
    await node.call("update", "secrets", secret("new"));
    // Whoever has the volume mounted sees what the restarted kubelet writes.
    await node.until(
      async () => (await node.run("cat", `${directory}/word`)).text,
      (word) => word === "new",
      30_000,
    );
    expect((await readPod("upgraded"))?.status?.containerStatuses?.[0]).toMatchObject({
      containerID: running?.status?.containerStatuses?.[0]?.containerID,
      restartCount: 0,
    });
    await node.call("delete", "pods", "default", "upgraded");
    await node.until(mounts, (count) => count === 0, 30_000);
    await node.until(
      async () => (await node.run("ls", found.trim())).text,
      (pods) => !pods.includes("uid-upgraded"),
      30_000,
    );
  });
});
