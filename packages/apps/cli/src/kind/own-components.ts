// Combines the component settings of a kind file with those of $LENJ_KIND_OPTIONS. The kind file takes precedence. Pure.
import { type Components, flagOf, kindOfComponent } from "@lenj/lab";
import { flagValueOf, mergeComponents } from "../lab-file/components.js";

/** Their values are lists of KEY=VALUE, to which both files contribute. */
const mapFlags: readonly string[] = ["feature-gates", "runtime-config", "node-labels"];

interface Combined {
  readonly components: Components;
  /** The options that have no effect, such as "apiserver --event-ttl=5m". */
  readonly overridden: readonly string[];
}

export function withOwnComponents(cluster: Components = {}, own: Components = {}): Combined {
  const overridden: string[] = [];
  const valuesOf = (name: string, flag: string): string[] =>
    (cluster[name]?.args ?? []).filter((arg) => flagOf(arg) === flag).map(flagValueOf);
  const combine = (name: string, flag: string, values: readonly string[]): string[] => {
    const [specific, general] = [valuesOf(name, flag), valuesOf(kindOfComponent(name) ?? name, flag)];
    const isMap = mapFlags.includes(flag);
    const split = (all: readonly string[]): string[] => all.flatMap((value) => (isMap ? value.split(",") : value));
    const keyOf = (value: string): string => (isMap ? (value.split("=")[0]?.trim() ?? "") : "");
    const decided = split(specific.length > 0 ? specific : general);
    const isFree = (value: string): boolean => !decided.some((other) => keyOf(other) === keyOf(value));
    for (const value of split(values)) if (!isFree(value) && !decided.includes(value)) overridden.push(`${name} --${flag}=${value}`);
    const all = [...decided, ...split(values).filter(isFree)];
    return (isMap ? [all.join(",")] : all).map((value) => `--${flag}=${value}`);
  };
  const added = Object.entries(own).map(([name, settings]) => {
    const args = [...new Set((settings.args ?? []).map(flagOf))].flatMap((flag) => {
      const given = (settings.args ?? []).filter((arg) => flagOf(arg) === flag);
      const isShared = [name, kindOfComponent(name) ?? name].some((one) => valuesOf(one, flag).length > 0);
      return isShared ? combine(name, flag, given.map(flagValueOf)) : given;
    });
    return [name, { ...settings, args }] as const;
  });
  return { components: mergeComponents(cluster, Object.fromEntries(added)), overridden };
}
