import { existsSync } from "node:fs";
import { type FlagSpec, type FlagSpecs, type FlagValues, formatUsage, listFlag, parseFlags, stringFlag } from "@lenj/component-base";

/** Parses the flags of one benchmark ("" for all). Exits after printing the help, or with code 2 after printing the problems. */
export function readFlags<F extends FlagSpecs>(
  name: string,
  flags: F,
  argv: readonly string[],
  validate: (values: FlagValues<F>) => readonly string[] = () => [],
): FlagValues<F> {
  const { values, help, problems } = parseFlags(flags, argv);
  if (help) {
    const what = name === "" ? "Compares Lenj with its upstream counterparts." : `Runs the ${name} benchmark.`;
    process.stdout.write(formatUsage(`npm run bench --${name && ` ${name}`}`, what, flags));
    process.exit(0);
  }
  const all = [...problems, ...validate(values)];
  for (const problem of all) process.stderr.write(`${problem}\n`);
  if (all.length > 0) process.exit(2);
  return values;
}

/** A list flag that accepts only `names`. */
export function namesFlag(what: string, names: readonly string[], defaultValue = names): FlagSpec<readonly string[]> {
  const spec = listFlag(`${what}: ${names.join(", ")}`, defaultValue);
  return {
    ...spec,
    parse: (text, previous) => {
      const values = spec.parse(text, previous);
      const unknown = values.find((name) => !names.includes(name));
      if (unknown !== undefined) throw new Error(`${unknown} must be one of ${names.join(", ")}`);
      return values;
    },
  };
}

/** The problem with a flag whose path, if given, does not exist. */
export const missing = (flag: string, path: string): string[] =>
  path === "" || existsSync(path) ? [] : [`--${flag}: ${path} does not exist`];

export const etcdFlag = stringFlag("Path or name of the etcd binary", "etcd");
