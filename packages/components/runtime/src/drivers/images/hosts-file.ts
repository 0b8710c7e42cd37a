// Finds the hosts.toml of a registry where containerd does. It is read for each pull, so a change needs no restart.
import { existsSync, readFileSync } from "node:fs";
import { messageOf } from "@lenj/base";
import { RuntimeError } from "../../core/errors.js";
import { type ConfiguredHost, parseRegistryHosts } from "../../core/registry-hosts.js";
import type { RegistryHost } from "./registry-session.js";

export interface HostsFile {
  readonly mirrors: readonly RegistryHost[];
  readonly server: RegistryHost | undefined;
}

/** Undefined if there is none. Throws RuntimeError UNKNOWN. */
export function readHostsFile(registry: string, root: string | undefined): HostsFile | undefined {
  const names = root ? [registry.replace(/:(\d+)$/, "_$1_"), registry, "_default"] : [];
  const directory = names.map((name) => `${root}/${name}`).find((path) => existsSync(path));
  const file = `${directory}/hosts.toml`;
  if (directory === undefined || !existsSync(file)) return undefined;
  const convert = ({ root, resolves, skipsVerify, authorities }: ConfiguredHost): RegistryHost => ({
    base: root,
    isMirror: false,
    configured: { resolves, ca: authorities.map((path) => readFileSync(path, "utf8")).join("\n") || undefined },
    isInsecure: skipsVerify && root.startsWith("https:"),
  });
  try {
    const { mirrors, server } = parseRegistryHosts(readFileSync(file, "utf8"), directory);
    return { mirrors: mirrors.map(convert), server: server && convert(server) };
  } catch (cause) {
    throw new RuntimeError("UNKNOWN", `failed to read ${file}: ${messageOf(cause)}`, { cause });
  }
}
