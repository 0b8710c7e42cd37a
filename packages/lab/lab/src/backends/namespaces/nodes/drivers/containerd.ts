// Configuration of one containerd in a node's sandbox, for labs that use the host's containerd instead of the embedded runtime.
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { builtInListOf, describeIgnored, isConfiguration } from "@lenj/runtime/core";
import type { LabConfig } from "../../../../topology/config.js";
import { builtInNetworkOf, nodeCNIDirectory } from "../../../../topology/nodes.js";

/** containerd has one directory of plugins, so with the lab's own network it cannot also run those that are installed on a node. */
export function findIgnoredPlugins(directory: string, config: LabConfig): string | undefined {
  if (config.containerRuntime !== "containerd" || config.lacksPodNetwork) return undefined;
  const paths = (attempt(() => readdirSync(`${directory}/system/cni`)) ?? [])
    // The embedded runtime may have left its own.
    .filter((name) => isConfiguration(name) && name !== `10-${builtInNetworkOf(config)}.conflist`)
    .map((name) => `${nodeCNIDirectory}/${name}`);
  return paths.length === 0 ? undefined : describeIgnored(paths, "the lab's own configuration of containerd").message;
}

/** Writes containerd.toml, its registry hosts file and the CNI template into a node's directory. */
export function writeContainerdConfig(directory: string, registryMirror: string, config: LabConfig): void {
  mkdirSync(`${directory}/containerd/certs.d/_default`, { recursive: true });
  mkdirSync(`${directory}/cni`, { recursive: true });
  writeFileSync(
    `${directory}/containerd/certs.d/_default/hosts.toml`,
    `server = "${registryMirror}"\n[host."${registryMirror}"]\n  capabilities = ["pull", "resolve"]\n`,
  );
  // containerd writes the CNI configuration itself, once the kubelet tells it the node's pod range.
  const template = builtInListOf({ name: "lenj", ranges: ["{{.PodCIDR}}"], dataDir: "/run/cni-ipam" });
  writeFileSync(`${directory}/cni-template.json`, JSON.stringify(template));
  const [programs, configurations, templateFile] = config.lacksPodNetwork
    ? ["/opt/cni/bin", nodeCNIDirectory, ""]
    : ["/usr/lib/cni", "/run/cni-conf", `${directory}/cni-template.json`];
  writeFileSync(
    `${directory}/containerd.toml`,
    `version = 2
root = "${directory}/containerd/root"
state = "/run/containerd/state"
[grpc]
  address = "/run/containerd/containerd.sock"
[metrics]
  address = ""
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "lenj.local/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  netns_mounts_under_state_dir = true
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "${programs}"
  conf_dir = "${configurations}"
  conf_template = "${templateFile}"
[plugins."io.containerd.grpc.v1.cri".registry]
  config_path = "${directory}/containerd/certs.d"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
`,
  );
}
