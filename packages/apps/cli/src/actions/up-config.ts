// The options of `lenj up` from its file, and the paths in options.
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { findProgram } from "@lenj/base/programs";
import { readUserText } from "@lenj/lab/drivers";
import type { Command } from "commander";
import { formerNames } from "../deprecated.js";
import { mapPaths, readComponents, resolveValues } from "../lab-file/components.js";
import { hasFlag, takesText } from "../lab-file/drivers/check-components.js";
import { convertForeignFile } from "../lab-file/foreign-file.js";
import { readSettings, type Setting } from "../lab-file/settings-file.js";
import type { UpFlags } from "../up-options.js";

const lists: Readonly<Record<string, Setting["list"]>> = {
  publish: "repeated",
  mount: "repeated",
  "allow-host-port": "repeated",
  "node-group": "repeated",
  "ip-families": "joined",
};
const flagsOnly = ["--config", "--component-arg", "--component-binary", "--reset-components"];
const fileBytesMax = 64 * 1024;

/** The keys of a lab's file: each is parsed like the flag of the same name. */
export function settingsOf(command: Command): Setting[] {
  const options = command.options.filter(({ long, negate, hidden }) => !flagsOnly.includes(long ?? "") && !negate && !hidden);
  const settings = options.map(
    (option): Setting => ({
      name: option.name(),
      formerName: formerNames[option.name()],
      isSwitch: option.isBoolean(),
      list: lists[option.name()],
      parse: (text, previous) => (option.parseArg === undefined ? text : option.parseArg(text, previous)),
    }),
  );
  const read = (given: unknown): unknown => resolveValues(readComponents(given), takesText);
  return [...settings, { name: "components", isSwitch: false, parse: read, read }];
}

/** A component may refuse their values, and a file that has them must keep starting a lab. `lenj kind` passes them on. */
const isConverted = (component: string, flag: string): boolean =>
  !["feature-gates", "runtime-config", "emulated-version"].includes(flag) && hasFlag(component, flag);

export function readUpConfig(file: string, command: Command): UpFlags {
  const text = readUserText(file, fileBytesMax);
  const foreign = convertForeignFile(file, text, { isRoot: process.getuid?.() === 0, hasFlag: isConverted }, process.env);
  if (foreign !== undefined && foreign.ignored.length > 0)
    process.stderr.write(`Warning: Lenj ignores these ${foreign.tool} settings in ${file}:\n  ${foreign.ignored.join("\n  ")}\n`);
  const values = readSettings(file, foreign === undefined ? text : JSON.stringify(foreign.options), settingsOf(command));
  const attributeOf = (name: string): string => command.options.find((option) => option.long === `--${name}`)?.attributeName() ?? name;
  const flags: UpFlags = Object.fromEntries([...values].map(([name, value]) => [attributeOf(name), value]));
  // kind resolves paths against the working directory.
  return withAbsolutePaths(flags, foreign === undefined ? dirname(file) : ".");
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
  if (flags.mount !== undefined)
    result.mount = flags.mount.map((mount) => ({ ...mount, hostPath: absolute(mount.hostPath), nodePath: absolute(mount.nodePath) }));
  return result;
}
