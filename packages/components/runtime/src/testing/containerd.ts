// Debian's containerd in a test's node: what the CRI contract compares with.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pauseImage } from "./contract-images.js";
import { type RuntimeStarter, spawnIn } from "./node-harness.js";

export const startContainerdWith =
  (snapshotter: "native" | "overlayfs"): RuntimeStarter =>
  ({ directory, socket, enter }) => {
    const baseDirectory = join(directory, "containerd");
    mkdirSync(join(baseDirectory, "net.d"), { recursive: true });
    writeFileSync(join(baseDirectory, "net.d", "10-lenj.conflist"), JSON.stringify(network(baseDirectory)));
    writeFileSync(join(baseDirectory, "containerd.toml"), configuration(directory, baseDirectory, socket, snapshotter));
    return spawnIn(enter, ["containerd", "--log-level=fatal", "--config", join(baseDirectory, "containerd.toml")]);
  };

export const startContainerd: RuntimeStarter = startContainerdWith("native");

function configuration(directory: string, baseDirectory: string, socket: string, snapshotter: string): string {
  return `version = 2
root = "${baseDirectory}/root"
state = "${directory}/state/containerd"
disabled_plugins = ["io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.aufs", "io.containerd.internal.v1.opt", "io.containerd.tracing.processor.v1.otlp"]
[grpc]
  address = "${socket}"
[metrics]
  address = ""
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${pauseImage}"
  restrict_oom_score_adj = true
  disable_apparmor = true
  netns_mounts_under_state_dir = true
  stream_server_address = "127.0.0.1"
  stream_server_port = "0"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "${snapshotter}"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
      Root = "${directory}/state/runc"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "${baseDirectory}/net.d"
`;
}

function network(baseDirectory: string): object {
  const ipam = {
    type: "host-local",
    dataDir: join(baseDirectory, "ipam"),
    ranges: [[{ subnet: "10.244.8.0/24" }]],
    routes: [{ dst: "0.0.0.0/0" }],
  };
  return { cniVersion: "0.4.0", name: "lenj", plugins: [{ type: "bridge", bridge: "cni0", isGateway: true, ipMasq: false, ipam }] };
}
