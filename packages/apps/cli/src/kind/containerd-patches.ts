// Finds the recipes for a local registry in the containerd patches of a kind configuration. Pure.
//
// They lead a node's "localhost:PORT" to a registry that the host has at that port. A lab pulls through the host, so it needs none of them.
// The runtime reads each hosts.toml below `config_path` in any case.
import { messageOf } from "@lenj/base";
import { parse } from "smol-toml";
import { consumeMatching, settingsPattern } from "../lab-file/conversion.js";
import { type Mapping, textOf } from "../lab-file/yaml-values.js";

const cri = "plugins.(cri|io.containerd.(grpc.v1.cri|cri.v1.(images|runtime)))";
const local = "(localhost|127.0.0.1):\\d+";

/** Beside the recipes: logging, patience, how layers are stored, and the defaults of kind's containerd. */
const harmless = settingsPattern(
  `${cri}.registry.config_path=(/etc/containerd/certs.d/?)?`,
  `${cri}.registry.mirrors.${local}.endpoint=http://[^/]+/?`,
  `${cri}.registry.configs.${local}.tls.insecure_skip_verify=.*`,
  `${cri}.containerd.(discard_unpacked_layers=.*|snapshotter=(overlayfs|fuse-overlayfs|native)|default_runtime_name=runc)`,
  `${cri}.containerd.runtimes.runc.(runtime_type=io.containerd.runc.v2|options.SystemdCgroup=.*)`,
  `${cri}.(image_pull_progress_timeout=.*|enable_cdi=true)`,
  "debug.(level|format)=.*",
);

/** Of the file on kind's nodes. kind skips a patch for another version. */
const configVersion = 2;

export function convertContainerdPatches(cluster: Mapping): void {
  cluster["containerdConfigPatches"] = [cluster["containerdConfigPatches"] ?? []].flat().map((text, index) => {
    const { version = configVersion, ...patch } = parsePatch(textOf(text), index);
    consumeMatching(patch, harmless);
    return version === configVersion ? patch : {};
  });
}

function parsePatch(text: string, index: number): Mapping {
  try {
    return parse(text);
  } catch (cause) {
    throw new Error(`containerdConfigPatches[${index}]: ${messageOf(cause)}`, { cause });
  }
}
