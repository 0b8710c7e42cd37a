import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { lenjPath } from "@lenj/base/installation";

it("refuses all that it cannot honour in one message, and creates nothing", async () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-kind-`);
  const taken = createServer().listen(0, "127.0.0.1");
  await once(taken, "listening");
  const input = `
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking: { kubeProxyMode: ipvs }
nodes:
  - extraMounts: [{ hostPath: ./keep, containerPath: /var/local-path-provisioner }]
    extraPortMappings: [{ containerPort: 80, listenAddress: 127.0.0.1, hostPort: ${(taken.address() as AddressInfo).port} }]`;
  try {
    const env = { ...process.env, XDG_STATE_HOME: `${directory}/state`, KUBECONFIG: `${directory}/config` };
    const args = [lenjPath("scripts/lenj.mjs"), "kind", "create", "cluster", "--config=-"];
    const { status, stderr } = spawnSync(process.execPath, args, { input, env, cwd: directory, encoding: "utf8" });
    expect(stderr).toMatch(/settings:\n {2}networking.kubeProxyMode\n {2}nodes\[0\].extraPortMappings\[0\]: .*already in use\nChange/);
    expect([status, readdirSync(directory)]).toEqual([1, []]);
  } finally {
    taken.close();
    rmSync(directory, { recursive: true });
  }
}, 60_000);
