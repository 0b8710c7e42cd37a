// Finds the recipes for a local registry in the containerd patches of a kind configuration. Pure.
//
// They lead a node's "localhost:PORT" to a registry that the host has at that port. A lab pulls through the host, so it needs none of them.
import { messageOf } from "@lenj/base";
import { parse } from "smol-toml";
import { consume } from "../lab-file/conversion.js";
import { type Mapping, mappingOf, textOf } from "../lab-file/yaml-values.js";

const isLocal = (registry: string): boolean => /^(localhost|127\.0\.0\.1):\d+$/.test(registry);

export function convertContainerdPatches(cluster: Mapping): void {
  const texts = cluster["containerdConfigPatches"];
  if (!Array.isArray(texts)) return;
  cluster["containerdConfigPatches"] = texts.map((text, index) => {
    const patch = parsePatch(textOf(text), index);
    consume(true, patch, "version");
    for (const plugin of Object.values(mappingOf(patch["plugins"]))) {
      const registry = mappingOf(mappingOf(plugin)["registry"]);
      consume(true, registry, "config_path");
      for (const hosts of [registry["mirrors"], registry["configs"]].map(mappingOf))
        consume(true, hosts, ...Object.keys(hosts).filter(isLocal));
    }
    return patch;
  });
}

function parsePatch(text: string, index: number): Mapping {
  try {
    return parse(text);
  } catch (cause) {
    throw new Error(`containerdConfigPatches[${index}]: ${messageOf(cause)}`, { cause });
  }
}
