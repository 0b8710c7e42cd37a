// The files of a containerd that a test starts for itself.
import { mkdirSync, writeFileSync } from "node:fs";

export interface ContainerdSettings {
  readonly directory: string;
  readonly stateDirectory: string;
  readonly socket: string;
  readonly sandboxImage: string;
  readonly snapshotter: "native" | "overlayfs";
  readonly usesSystemd: boolean;
  readonly subnet: string;
  readonly hasHostPorts: boolean;
}

/** Returns the file for `--config`. */
export function writeContainerdFiles({ directory, stateDirectory, subnet, hasHostPorts, ...settings }: ContainerdSettings): string {
  const ipam = { type: "host-local", dataDir: `${directory}/ipam`, ranges: [[{ subnet }]], routes: [{ dst: "0.0.0.0/0" }] };
  const bridge = { type: "bridge", bridge: "cni0", isGateway: true, ipMasq: false, hairpinMode: hasHostPorts, ipam };
  const plugins = hasHostPorts ? [bridge, { type: "portmap", capabilities: { portMappings: true } }] : [bridge];
  mkdirSync(`${directory}/net.d`, { recursive: true });
  writeFileSync(`${directory}/net.d/10-lenj.conflist`, JSON.stringify({ cniVersion: "0.4.0", name: "lenj", plugins }));
  const configuration = `version = 2
root = "${directory}/root"
state = "${stateDirectory}/containerd"
disabled_plugins = ["io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.aufs", "io.containerd.internal.v1.opt", "io.containerd.tracing.processor.v1.otlp"]
[grpc]
  address = "${settings.socket}"
[metrics]
  address = ""
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${settings.sandboxImage}"
  restrict_oom_score_adj = true
  disable_apparmor = true
  netns_mounts_under_state_dir = true
  stream_server_address = "127.0.0.1"
  stream_server_port = "0"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "${settings.snapshotter}"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
      Root = "${stateDirectory}/runc"
      SystemdCgroup = ${settings.usesSystemd}
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "${directory}/net.d"
`;
  writeFileSync(`${directory}/containerd.toml`, configuration);
  return `${directory}/containerd.toml`;
}
