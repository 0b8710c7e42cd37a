// What a node shares with the host. These tests only create files with new, random names, so even a broken node cannot damage the host.
import { randomUUID } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { describeLab, eventually, Lab, repository } from "./lab.js";
import { Reader } from "./reader.js";

describeLab("a node", () => {
  const name = `lenj-test-${randomUUID()}`;
  const systemFiles = ["/etc", "/usr/local/bin", "/usr/libexec", "/usr/bin", "/opt", "/tmp", "/var/tmp", "/root", ""].map(
    (directory) => `${directory}/${name}`,
  );
  let lab: Lab;
  let reader: Reader;

  beforeAll(async () => {
    lab = await Lab.shared();
    reader = new Reader(lab);
  }, 240_000);

  afterAll(async () => {
    for (const file of [...systemFiles, `${lab.state}/hosts/node-1/manifests/${name}.json`]) rmSync(file, { force: true });
    await reader.close();
  });

  it("has a shell, with the runtime's socket at its usual path", async () => {
    const script = "uname -n; test -S /run/containerd/containerd.sock";
    expect(await reader.type("lenj shell node-1 <<< 'SCRIPT'", { SCRIPT: script })).toBe("node-1\n");
    expect(await reader.type("lenj shell node-1 ip -brief address")).toContain("10.200.1.1/16");
    expect(await lab.mustLenj("shell", "node-1", "cat", "/etc/hostname")).toBe("node-1\n");
    const machineIDs = await Promise.all(
      ["node-1", "node-2"].map((node) => lab.must(["get", "node", node, "-o", "jsonpath={..machineID}"])),
    );
    expect(new Set(machineIDs).size).toBe(2);
    expect(await lab.mustLenj("shell", "node-1", "cat", "/proc/1/environ")).not.toContain("LENJ_EGRESS");
    expect((await lab.lenj("shell", "node-1", "--", "sh", "-c", "exit 7")).code).toBe(7);
    expect((await lab.lenj("shell", "store-1")).stderr).toContain("the lab's real nodes are node-1, node-2");
  }, 120_000);

  it("runs a static pod whose writes stay on the node", async () => {
    const writer = {
      name: "writer",
      image: "lenj.local/web:1",
      command: ["sh", "-ec", 'for file; do echo written > "/host$file"; done', "sh", ...systemFiles],
      volumeMounts: [{ name: "root", mountPath: "/host" }],
    };
    const spec = { restartPolicy: "Never", containers: [writer], volumes: [{ name: "root", hostPath: { path: "/" } }] };
    const pod = JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
    const manifest = `/etc/kubernetes/manifests/${name}.json`;
    await lab.mustLenj("shell", "node-1", "sh", "-c", 'printf %s "$0" > "$1"', pod, manifest);
    await eventually("the pod's last write", async () => (await lab.lenj("shell", "node-1", "test", "-s", `/${name}`)).code === 0, 120_000);
    expect(await lab.mustLenj("shell", "node-1", "cat", ...systemFiles)).toBe("written\n".repeat(systemFiles.length));
    expect((await lab.lenj("shell", "node-2", "cat", ...systemFiles)).stdout).toBe("");
    expect(systemFiles.filter((file) => existsSync(file))).toEqual([]);
    await lab.mustLenj("shell", "node-1", "rm", manifest);
    await eventually("the mirror pod to go", async () => !(await lab.must(["get", "pods"])).includes(name), 90_000);
  }, 240_000);

  it("sees none of the user's files, and only its own part of the lab's state", async () => {
    const markers = ["/tmp", "/opt", "/dev/shm", "/var/lib", lab.state, repository].map((directory) => `${directory}/${name}-marker`);
    const secrets = [
      `/etc/${name}-marker`,
      ...["pki/ca.key", "kubeconfig", "hosts/store-1", "hosts/node-1"].map((path) => `${lab.state}/${path}`),
    ];
    try {
      for (const marker of [...markers, `/etc/${name}-marker`]) writeFileSync(marker, "mine", { mode: 0o600 });
      await lab.mustLenj("power-off", "node-2");
      await lab.mustLenj("power", "on", "node-2");
      const script = 'for file; do ! test -e "$file" || echo "$file"; done';
      expect(await lab.mustLenj("shell", "node-2", "sh", "-c", script, "sh", "/etc/passwd", ...markers, ...secrets)).toBe("/etc/passwd\n");
    } finally {
      for (const marker of [...markers, `/etc/${name}-marker`]) rmSync(marker, { force: true });
      await lab.up();
    }
  }, 240_000);

  it("refuses a mount point that would have to be created on the host", async () => {
    const other = new Lab(`${reader.folder}/other`);
    const { stderr } = await other.lenj("up", "--no-isolate-nodes", "--mount", `${reader.folder}/home:${reader.folder}/missing`);
    await other.down();
    expect(stderr).toContain(`nodes share ${reader.folder} with the host`);
  }, 240_000);
});
