/** Parts a command line into flags that a program has and others, each with its value: `--a=1`, `--a 1` or `--a`. */
export function splitFlags(args: readonly string[], names: ReadonlySet<string>): { readonly known: string[]; readonly unknown: string[] } {
  const known: string[] = [];
  const unknown: string[] = [];
  let target = known;
  for (const argument of args) {
    const name = /^--?([A-Za-z][\w.-]*)/.exec(argument)?.[1]?.replaceAll("_", "-");
    // What is no flag belongs to the one before it.
    if (name !== undefined) target = names.has(name) ? known : unknown;
    target.push(argument);
  }
  return { known, unknown };
}
