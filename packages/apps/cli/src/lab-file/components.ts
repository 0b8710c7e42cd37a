// Reads the settings of components from `--component-arg`, `--component-binary` and the key `components` of a lab's file. Pure.

import { isRecord } from "@lenj/base";
import { type ComponentSettings, type Components, configurableKinds, flagOf, kindOfComponent, mergeSettings } from "@lenj/lab";
import { InvalidArgumentError } from "commander";
import { isScalar, meaningOf } from "./yaml-values.js";

const componentNames = `one of ${configurableKinds.join(", ")}, or a process such as node-1/kubelet`;

/** Whether the value of this flag is a path on the host. */
export const isPathFlag = (flag: string): boolean => /(file|config|-path|-dir|-folder)$/.test(flag) && flag !== "runtime-config";

export const flagValueOf = (arg: string): string => /=(.*)/s.exec(arg)?.[1] ?? "";

/** "apiserver:--event-ttl=5m", collected from a repeated flag. */
export function parseComponentArg(text: string, previous: Components = {}): Components {
  const [, name = "", arg] = /^([^:]+):(?:--)?([a-z][a-z0-9-]*(?:=.*)?)$/s.exec(text) ?? [];
  if (kindOfComponent(name) === undefined)
    throw new InvalidArgumentError(`Must be COMPONENT:--FLAG=VALUE, where COMPONENT is ${componentNames}.`);
  return { ...previous, [name]: { args: [...(previous[name]?.args ?? []), `--${arg}`] } };
}

/** "store:/usr/bin/etcd", collected from a repeated flag. */
export function parseComponentBinary(text: string, previous: Components = {}): Components {
  const [, name = "", binary = ""] = /^([^:]+):(.+)$/.exec(text) ?? [];
  if (kindOfComponent(name) === undefined) throw new InvalidArgumentError(`Must be COMPONENT:PATH, where COMPONENT is ${componentNames}.`);
  return { ...previous, [name]: { binary } };
}

/** Throws Error with a text that follows the word "components". */
export function readComponents(given: unknown): Components {
  if (!isRecord(given)) throw new Error("must be a mapping, such as apiserver: { args: { event-ttl: 5m } }");
  return Object.fromEntries(Object.entries(given).map(([name, settings]) => [name, readComponent(name, settings ?? {})]));
}

function readComponent(name: string, given: unknown): ComponentSettings {
  if (kindOfComponent(name) === undefined) throw new Error(`has the unknown component "${name}": must be ${componentNames}`);
  const refuse = (reason: string): Error => new Error(`has an error in ${name}: ${reason}`);
  if (!isRecord(given)) throw refuse("must be a mapping with args or binary");
  const { args: flags = null, binary = null, ...rest } = given;
  if (Object.keys(rest).length > 0) throw refuse(`unknown key "${Object.keys(rest)[0]}": must be args or binary`);
  if (binary !== null && typeof binary !== "string") throw refuse("binary must be a path");
  if (flags !== null && !isRecord(flags)) throw refuse("args must be a mapping of flag names to values");
  const args = Object.entries(flags ?? {}).flatMap(([flag, value]) => {
    const values: unknown[] = [value].flat();
    if (!values.every(isScalar)) throw refuse(`args.${flag} must be a value or a list of values; put null and ~ in quotes`);
    return values.map((one) => `--${flag.replace(/^--/, "")}=${one}`);
  });
  return binary === null ? { args } : { args, binary };
}

/** A file's values stay as they were typed, except that a flag for a boolean or a number gets YAML's meaning: "false" for `no`. */
export function resolveValues(components: Components, takesText: (component: string, flag: string) => boolean): Components {
  const resolve = (name: string, arg: string): string => {
    const [flag, value] = [flagOf(arg), meaningOf(flagValueOf(arg))];
    const isRespelled = ["number", "boolean"].includes(typeof value) && String(value) !== flagValueOf(arg);
    return isRespelled && !takesText(name, flag) ? `--${flag}=${value}` : arg;
  };
  return mapArgs(components, resolve);
}

export function mergeComponents(...layers: readonly (Components | undefined)[]): Components {
  const merged: Record<string, ComponentSettings> = {};
  for (const [name, settings] of layers.flatMap((layer) => Object.entries(layer ?? {})))
    merged[name] = mergeSettings(merged[name], settings);
  return merged;
}

/** Applies `resolve` to the values of path flags, except "-" for standard output, and `locate` to binaries. */
export function mapPaths(components: Components, resolve: (path: string) => string, locate: (binary: string) => string): Components {
  const resolveArg = (arg: string): string =>
    isPathFlag(flagOf(arg)) && !["", "-"].includes(flagValueOf(arg)) ? `--${flagOf(arg)}=${resolve(flagValueOf(arg))}` : arg;
  return Object.fromEntries(
    Object.entries(components).map(([name, { args = [], binary }]) => [
      name,
      binary === undefined ? { args: args.map(resolveArg) } : { args: args.map(resolveArg), binary: locate(binary) },
    ]),
  );
}

const mapArgs = (components: Components, map: (component: string, arg: string) => string): Components =>
  Object.fromEntries(
    Object.entries(components).map(([name, settings]) => [name, { ...settings, args: (settings.args ?? []).map((arg) => map(name, arg)) }]),
  );
