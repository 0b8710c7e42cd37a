// Pods as people write them by hand: one file of a ConfigMap, a manifest laid into a node's folder.
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";

interface Pod {
  readonly status: { readonly phase: string };
}

describeLab("pods written by hand", () => {
  let lab: Lab;
  const namespace = "by-hand";

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 120_000);

  afterAll(() => lab?.must(["delete", "namespace", namespace, "--wait=false"]), 30_000);

  it("see one key of a ConfigMap as a file, and can be deleted", async () => {
    await lab.apply(
      `
apiVersion: v1
kind: ConfigMap
metadata: {name: one-file}
data: {app.conf: colour=blue}
---
apiVersion: v1
kind: Pod
metadata: {name: one-file}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: c
    image: lenj.local/web:1
    stdin: true
    volumeMounts: [{name: f, mountPath: /etc/app.conf, subPath: app.conf}]
  volumes: [{name: f, configMap: {name: one-file}}]`,
      "-n",
      namespace,
    );
    await lab.must(["-n", namespace, "wait", "--for=condition=Ready", "pod/one-file", "--timeout=60s"]);
    expect(await lab.must(["-n", namespace, "exec", "one-file", "--", "cat", "/etc/app.conf"])).toBe("colour=blue");
    // It comes back at the end of its input, though the container goes on.
    await lab.must(["-n", namespace, "attach", "-i", "one-file"], { input: "bye\n" });
    const long = "a".repeat(50_000);
    expect(await lab.must(["-n", namespace, "exec", "one-file", "--", "echo", long])).toBe(`${long}\n`);
    await lab.must(["-n", namespace, "delete", "pod", "one-file", "--timeout=60s"]);
  }, 120_000);

  it("run from a node's folder and show what they do", async () => {
    const manifest = `${lab.state}/hosts/node-1/manifests/by-hand.yaml`;
    writeFileSync(
      `${manifest}~`,
      `
apiVersion: v1
kind: Pod
metadata: {name: static, namespace: ${namespace}}
spec:
  terminationGracePeriodSeconds: 1
  containers: [{name: c, image: "lenj.local/web:1"}]`,
    );
    renameSync(`${manifest}~`, manifest);
    try {
      await eventually(
        "the static pod to be shown as running",
        async () => (await lab.get<Pod>("pod", "static-node-1", "-n", namespace)).status.phase === "Running",
      );
    } finally {
      rmSync(manifest);
    }
    await eventually("its end", async () =>
      (await lab.kubectl(["-n", namespace, "get", "pod", "static-node-1"])).stderr.includes("NotFound"),
    );
  }, 120_000);
});
