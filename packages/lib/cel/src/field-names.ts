// Names of fields that expressions cannot write as they are: "my-field" is `my__dash__field` there.
const reserved: ReadonlySet<string> = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(" "),
);

const escapes: Readonly<Record<string, string>> = { __: "underscores", ".": "dot", "-": "dash", "/": "slash" };
const unescapes = new Map(Object.entries(escapes).map(([text, name]) => [`__${name}__`, text]));

/** Undefined for names that no expression can reach. */
export function escapeName(name: string): string | undefined {
  if (!/^[a-zA-Z_./-][a-zA-Z0-9_./-]*$/.test(name)) return undefined;
  return reserved.has(name) ? `__${name}__` : name.replace(/__|[./-]/g, (part) => `__${escapes[part]}__`);
}

export function unescapeName(name: string): string {
  if (!name.includes("__")) return name;
  const word = /^__([a-z]+)__$/.exec(name)?.[1];
  return word !== undefined && reserved.has(word) ? word : name.replace(/__[a-z]+__/g, (part) => unescapes.get(part) ?? part);
}
