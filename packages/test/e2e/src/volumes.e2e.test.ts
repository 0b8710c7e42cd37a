// Volumes that are mounts on their node: with a limit, on a disk, made by a container as storage drivers do.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab, repository } from "./lab.js";

describeLab("volumes that are mounted", () => {
  let lab: Lab;
  const namespace = "mounted";
  const k = (...args: string[]) => lab.must(["-n", namespace, ...args]);
  const inPod = (name: string, script: string) => lab.kubectl(["-n", namespace, "exec", name, "--", "sh", "-c", script]);
  const create = (kind: string, name: string, spec: object) =>
    lab.apply(JSON.stringify({ apiVersion: "v1", kind, metadata: { name }, spec }), "-n", namespace);
  const sized = (storage: string) => ({ resources: { requests: { storage } } });
  const accessModes = ["ReadWriteMany"];
  const fill = (megabytes: number) => `dd if=/dev/zero of=/data/large bs=1M count=${megabytes}`;

  async function startPod(name: string, nodeName: string, volumes: object[], more: object = {}): Promise<void> {
    const container = {
      name: "c",
      image: "lenj.local/web:1",
      command: ["sleep", "600"],
      volumeMounts: [{ name: "v", mountPath: "/data" }],
      ...more,
    };
    await create("Pod", name, { nodeName, terminationGracePeriodSeconds: 1, containers: [container], volumes });
    await k("wait", "--for=condition=Ready", `pod/${name}`, "--timeout=60s");
  }
  const claimed = (claimName: string) => [{ name: "v", persistentVolumeClaim: { claimName } }];

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 120_000);

  afterAll(async () => {
    await lab?.must(["delete", `namespace/${namespace}`, "storageclass/limited", "pv/disk", "--ignore-not-found"]);
  }, 90_000);

  it("are full at their capacity, one for all nodes, and can be cloned and grown", async () => {
    await lab.apply(/```yaml\n(apiVersion: storage.*?)```/s.exec(readFileSync(`${repository}docs/how-to/volumes.md`, "utf8"))?.[1] ?? "");
    await create("PersistentVolumeClaim", "small", { storageClassName: "limited", accessModes, ...sized("16Mi") });
    await Promise.all(["node-1", "node-2"].map((node) => startPod(node, node, claimed("small"), { securityContext: { runAsUser: 1000 } })));
    expect((await inPod("node-1", `echo kept > /data/word; ${fill(20)}`)).stderr).toContain("No space left on device");
    expect((await inPod("node-2", "cat /data/word")).stdout).toBe("kept\n");

    await create("PersistentVolumeClaim", "clone", {
      storageClassName: "limited",
      accessModes,
      ...sized("40Mi"),
      dataSource: { kind: "PersistentVolumeClaim", name: "small" },
    });
    await k("patch", "pvc", "small", "-p", JSON.stringify({ spec: sized("40Mi") }));
    await k("delete", "pod", "node-1", "node-2");
    for (const name of ["clone", "small"]) {
      await startPod(name, "node-2", claimed(name));
      expect(await inPod(name, `${fill(20)} && cat /data/word`)).toMatchObject({ code: 0, stdout: "kept\n" });
      expect((await inPod(name, fill(50))).stderr).toContain("No space left on device");
      expect(await k("get", "pvc", name, "-o", "jsonpath={.status.capacity.storage}")).toBe("40Mi");
    }

    const file = `${await k("get", "pvc", "small", "-o", "jsonpath={.spec.volumeName}")}.disk`;
    expect(String(execFileSync("losetup"))).toContain(file);
    await k("delete", "pod,pvc", "small", "clone");
    await eventually(
      "its file and device to be gone",
      async () => !existsSync(`${lab.state}/hosts/volumes/${file}`) && !String(execFileSync("losetup")).includes(file),
    );
  }, 180_000);

  it("are made on a blank disk, once", async () => {
    execFileSync("truncate", ["-s", "16M", `${lab.state}/lenj-disk`]);
    const path = String(execFileSync("losetup", ["--find", "--show", `${lab.state}/lenj-disk`])).trim();
    try {
      const nodeAffinity = {
        required: { nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "Exists" }] }] },
      };
      const local = { path, fsType: "ext4" };
      await create("PersistentVolume", "disk", {
        local,
        mountOptions: ["noatime"],
        capacity: { storage: "16Mi" },
        accessModes,
        nodeAffinity,
      });
      await create("PersistentVolumeClaim", "disk", { storageClassName: "", volumeName: "disk", accessModes, ...sized("16Mi") });
      await startPod("first", "node-1", claimed("disk"));
      expect((await inPod("first", "echo kept > /data/word; grep /data /proc/mounts")).stdout).toContain(`${path} /data ext4 rw,noatime`);
      await k("delete", "pod", "first");
      await startPod("second", "node-1", claimed("disk"));
      expect((await inPod("second", "cat /data/word")).stdout).toBe("kept\n");
    } finally {
      execFileSync("losetup", ["--detach", path]);
    }
  }, 180_000);

  it("travel from a driver's container to its node's other pods, and not to the machine", async () => {
    const volumes = [
      { name: "v", hostPath: { path: "/var/lib/lenj-driver", type: "DirectoryOrCreate" } },
      { name: "registry", hostPath: { path: "/var/lib/kubelet/plugins_registry", type: "Directory" } },
      { name: "busybox", hostPath: { path: "/bin/busybox", type: "File" } },
    ];
    const volumeMounts = (mountPropagation: string) => [
      { name: "v", mountPath: "/data", mountPropagation },
      ...["registry", "busybox"].map((name) => ({ name, mountPath: `/${name}` })),
    ];
    await startPod("user", "node-1", volumes, { volumeMounts: volumeMounts("HostToContainer") });
    await startPod("driver", "node-1", volumes, { volumeMounts: volumeMounts("Bidirectional"), securityContext: { privileged: true } });
    await inPod("driver", "mkdir /data/made && /busybox mount -t tmpfs lenj-made /data/made && echo here > /data/made/word");
    expect((await inPod("user", "cat /data/made/word")).stdout).toBe("here\n");
    expect(readFileSync("/proc/mounts", "utf8")).not.toContain("lenj-made");
    expect(existsSync("/var/lib/lenj-driver")).toBe(false);
  }, 120_000);
});
