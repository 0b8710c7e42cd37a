// Configuration files say what protects a cluster: a field that is misspelt must not be passed over in silence.

/** What a value may hold: `true` for anything, a list for each element, an object by field. */
export type Known = true | readonly [Known] | { readonly [field: string]: Known };

/** Throws Error with each field that is not known, in upstream's words. */
export function refuseUnknownFields(value: unknown, known: Known): void {
  const found = unknownFields(value, known, "");
  if (found.length > 0)
    throw new Error(`strict decoding error: ${found.map((path) => `unknown field ${JSON.stringify(path)}`).join(", ")}`);
}

function unknownFields(value: unknown, known: Known, path: string): string[] {
  if (known === true || typeof value !== "object" || value === null) return [];
  if (Array.isArray(value)) return isList(known) ? value.flatMap((item, i) => unknownFields(item, known[0], `${path}[${i}]`)) : [];
  if (isList(known)) return [];
  return Object.entries(value).flatMap(([name, child]) => {
    const at = path === "" ? name : `${path}.${name}`;
    const below = Object.hasOwn(known, name) ? known[name] : undefined;
    return below === undefined ? [at] : unknownFields(child, below, at);
  });
}

const isList = (known: Known): known is readonly [Known] => Array.isArray(known);
