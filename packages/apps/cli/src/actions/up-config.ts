// The options of `lenj up` from its file, and the paths in options.
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { attempt, kubernetesRelease } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import { readUserText } from "@lenj/lab/drivers";
import type { Command } from "commander";
import { mapPaths, readComponents, resolveValues } from "../lab-file/components.js";
import { describeRefused } from "../lab-file/conversion.js";
import { honoursFlag, takesText } from "../lab-file/drivers/check-components.js";
import { convertForeignFile } from "../lab-file/foreign-file.js";
import { readSettings, type Setting } from "../lab-file/settings-file.js";
import type { UpFlags } from "../up-options.js";

const lists: Readonly<Record<string, Setting["list"]>> = {
  publish: "repeated",
  mount: "repeated",
  "allow-host-port": "repeated",
  "node-group": "repeated",
  "registry-login": "repeated",
  "ip-families": "joined",
};
const flagsOnly = ["--config", "--component-arg", "--component-binary", "--reset-components"];
const fileBytesMax = 64 * 1024;

/** The keys of a lab's file: each is parsed like the flag of the same name. */
export function settingsOf(command: Command): Setting[] {
  const options = command.options.filter(({ long, negate }) => !flagsOnly.includes(long ?? "") && !negate);
  const settings = options.map(
    (option): Setting => ({
      name: option.name(),
      isSwitch: option.isBoolean(),
      list: lists[option.name()],
      parse: (text, previous) => (option.parseArg === undefined ? text : option.parseArg(text, previous)),
    }),
  );
  const read = (given: unknown): unknown => resolveValues(readComponents(given), takesText);
  return [...settings, { name: "components", isSwitch: false, parse: read, read }];
}

function lowestPort(): number {
  if (process.platform !== "linux" || process.getuid?.() === 0) return 1;
  return attempt(() => Number(readFileSync("/proc/sys/net/ipv4/ip_unprivileged_port_start", "utf8"))) ?? 1_024;
}

export function readUpConfig(file: string, command: Command): UpFlags {
  const text = readUserText(file, fileBytesMax);
  const defaultVersion: string = command.opts()["kubernetesVersion"] ?? kubernetesRelease;
  const foreign = convertForeignFile(file, text, { portMin: lowestPort(), defaultVersion, honoursFlag }, process.env);
  if (foreign !== undefined && foreign.refused.length > 0) {
    const alternative =
      foreign.tool === "kind" ? "try `lenj kind create cluster`, which supports more of them" : "use k3d for this cluster";
    throw new Error(`${file}: ${describeRefused(foreign.refused, alternative)}`);
  }
  const values = readSettings(file, foreign === undefined ? text : JSON.stringify(foreign.options), settingsOf(command));
  const attributeOf = (name: string): string => command.options.find((option) => option.long === `--${name}`)?.attributeName() ?? name;
  const flags: UpFlags = Object.fromEntries([...values].map(([name, value]) => [attributeOf(name), value]));
  // kind resolves paths against the working directory.
  return foreign === undefined ? withAbsolutePaths(flags, dirname(file)) : withAbsolutePaths({ ...flags, mount: foreign.mounts }, ".");
}

/** `~` is the home directory. A binary without a slash is looked up on the PATH. */
export function withAbsolutePaths(flags: UpFlags, directory: string): UpFlags {
  const absolute = (path: string): string =>
    resolve(
      directory,
      path.replace(/^~(?=$|\/)/, () => homedir()),
    );
  const locate = (binary: string): string => (binary.includes("/") ? undefined : findProgram(binary)) ?? absolute(binary);
  const result = { ...flags };
  for (const key of ["components", "componentArg", "componentBinary"] as const)
    if (flags[key] !== undefined) result[key] = mapPaths(flags[key], absolute, locate);
  if (flags.upstream !== undefined) result.upstream = absolute(flags.upstream);
  if (flags.mount !== undefined)
    result.mount = flags.mount.map((mount) => ({ ...mount, hostPath: absolute(mount.hostPath), nodePath: absolute(mount.nodePath) }));
  return result;
}
