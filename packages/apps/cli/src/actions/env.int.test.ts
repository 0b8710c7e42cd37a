// The output of `lenj env`, evaluated by a shell.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { formatEnvironment } from "./env.js";

it("names the api-server, the stores and the gRPC server, also in a directory whose name needs quotes", () => {
  const state = mkdtempSync(`${tmpdir()}/lenj-it's-`);
  try {
    const ports = { apiserver: 6443, grpc: 6444, stores: [2379, 2380] };
    const config = { id: "a", nodes: 1, storeReplicas: 2, ports, containerRuntime: "embedded" };
    writeFileSync(`${state}/lab.json`, JSON.stringify(config));
    const read = (name: string): string =>
      execFileSync("sh", ["-c", `eval "$1"; printf %s "$${name}"`, "sh", formatEnvironment({ state })], { encoding: "utf8" });
    expect(read("KUBECONFIG")).toBe(`${state}/kubeconfig`);
    expect(read("ETCDCTL_ENDPOINTS")).toBe("127.0.0.1:2379,127.0.0.1:2380");
    expect(read("LENJ_GRPC")).toBe("127.0.0.1:6444");
    expect(read("LENJ_CERT")).toBe(`${state}/pki/admin.crt`);
    // Upstream's API server has no gRPC.
    writeFileSync(`${state}/lab.json`, JSON.stringify({ ...config, components: { apiserver: { binary: "/bin/kube-apiserver" } } }));
    expect(formatEnvironment({ state })).not.toContain("LENJ_GRPC");
  } finally {
    rmSync(state, { recursive: true, force: true });
  }
});
