// Which nodes may use a volume: in a lab, one at a time; in a kind cluster, the one that has its directory.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab } from "./lab.js";
import { Reader } from "./reader.js";

const claim = (name: string): string =>
  JSON.stringify({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } },
  });

/** It appends its name to /data/names, as a user other than root. */
function pod(name: string, claimName: string, node: string): string {
  const container = {
    name: "c",
    image: "lenj.local/web:1",
    command: ["sh", "-c", `echo ${name} >> /data/names; touch /tmp/done; sleep 600`],
    readinessProbe: { exec: { command: ["cat", "/tmp/done"] }, periodSeconds: 1 },
    securityContext: { runAsUser: 1000 },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const spec = {
    nodeSelector: { "kubernetes.io/hostname": node },
    tolerations: [{ operator: "Exists" }],
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName } }],
  };
  return JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
}

describeLab("volumes and nodes", () => {
  it("a ReadWriteOnce volume of a lab moves to a second node only after the first has released it", async () => {
    const lab = await Lab.shared();
    const namespace = "volume-modes";
    const k = (...args: string[]) => lab.must(["-n", namespace, ...args]);
    await lab.namespace(namespace);
    try {
      await lab.apply(`${claim("data")}\n---\n${pod("first", "data", "node-1")}`, "-n", namespace);
      await k("wait", "--for=condition=Ready", "pod/first", "--timeout=60s");
      await lab.apply(pod("second", "data", "node-2"), "-n", namespace);
      await eventually("the event", async () => /Waiting for detach .* pod\(s\) first/.test(await k("get", "events")), 60_000);
      await k("exec", "first", "--", "sh", "-c", "echo last >> /data/names");
      await k("delete", "pod", "first");
      await k("wait", "--for=condition=Ready", "pod/second", "--timeout=60s");
      expect(await k("exec", "second", "--", "cat", "/data/names")).toBe("first\nlast\nsecond\n");
    } finally {
      await lab.must(["delete", "namespace", namespace, "--wait=false"]);
    }
  }, 180_000);

  it("a kind cluster keeps a volume on its node, or in the host directory that is mounted there", async () => {
    const reader = new Reader().rootlessIfRequested();
    const kept = `${reader.folder}/kept`;
    try {
      await reader.type("mkdir kept");
      const nodes = [
        { role: "control-plane" },
        { role: "worker", extraMounts: [{ hostPath: kept, containerPath: "/var/local-path-provisioner" }] },
      ];
      writeFileSync(`${reader.folder}/cluster.yaml`, JSON.stringify({ kind: "Cluster", apiVersion: "kind.x-k8s.io/v1alpha4", nodes }));
      const placed = Object.entries({ own: "paths-control-plane", kept: "paths-worker", deleted: "paths-worker" });
      writeFileSync(`${reader.folder}/pods.yaml`, placed.flatMap(([name, node]) => [claim(name), pod(name, name, node)]).join("\n---\n"));
      await reader.type("export KUBECONFIG=$PWD/config");
      await reader.type("lenj kind create cluster --name paths --config cluster.yaml");
      await reader.type("kubectl apply -f pods.yaml; kubectl wait --for=condition=Ready pods --all --timeout=120s");
      expect(await reader.type("lenj --name kind-paths shell paths-control-plane ls /var/local-path-provisioner")).toMatch(
        /^pvc-\S+_default_own\n$/,
      );

      expect(await reader.type("lenj --name kind-paths snapshot save s 2>&1 || true")).toContain(`volumes are in the mounted ${kept}`);

      await reader.type("kubectl delete pod,pvc deleted");
      await eventually("the deleted volume's directory to go", async () => readdirSync(kept).length === 1, 60_000);
      await reader.type("lenj kind delete cluster --name paths");
      const [directory] = readdirSync(kept);
      expect(directory).toMatch(/^pvc-\S+_default_kept$/);
      expect(readFileSync(`${kept}/${directory}/names`, "utf8")).toBe("kept\n");
    } finally {
      await reader.close();
    }
  }, 300_000);
});
