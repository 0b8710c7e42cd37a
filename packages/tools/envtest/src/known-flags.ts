/** Flags of upstream that affect only its logs, profiles and memory use. The API server honours or refuses every other flag. */
export const harmlessFlags: ReadonlySet<string> = new Set([
  ...["vmodule", "logging-format", "log-flush-frequency", "logtostderr", "alsologtostderr", "stderrthreshold"],
  ...["profiling", "contention-profiling", "watch-cache-sizes", "default-watch-cache-size", "delete-collection-workers"],
]);

/** Parts a command line into flags that a program has and others, each with its value: `--a=1`, `--a 1` or `--a`. */
export function splitFlags(args: readonly string[], names: ReadonlySet<string>): { readonly known: string[]; readonly unknown: string[] } {
  const known: string[] = [];
  const unknown: string[] = [];
  let target = unknown;
  for (const argument of args) {
    const name = /^--?([A-Za-z][\w.-]*)/.exec(argument)?.[1]?.replaceAll("_", "-");
    // What is no flag belongs to the one before it.
    if (name !== undefined) target = names.has(name) ? known : unknown;
    target.push(argument);
  }
  return { known, unknown };
}
