// The names of images that were loaded for only some nodes. Each is stored as "NAME on NODE". Pure.

type Names<Image> = Readonly<Record<string, Image>>;

const separator = " on ";

/** The stored keys of a name: its own, and those for single nodes. */
export const keysOf = (stored: Names<unknown>, name: string): string[] =>
  Object.keys(stored).filter((key) => key === name || key.startsWith(`${name}${separator}`));

/** A node's own image hides the one that all nodes have under that name. */
export function namesOn<Image>(stored: Names<Image>, node: string): Names<Image> {
  const [entries, suffix] = [Object.entries(stored), `${separator}${node}`];
  return Object.fromEntries([
    ...entries.filter(([key]) => !key.includes(separator)),
    ...entries.flatMap(([key, image]) => (key.endsWith(suffix) ? [[key.slice(0, -suffix.length), image] as const] : [])),
  ]);
}

/** What to store for changes on `nodes`. Without nodes, loading or removing an image also replaces those of single nodes. */
export function planChanges<Image extends { readonly origin?: string }>(
  stored: Names<Image>,
  changes: Names<Image | undefined>,
  nodes: readonly string[],
): Names<Image | undefined> {
  const entries = Object.entries(changes);
  if (nodes.length > 0)
    return Object.fromEntries(entries.flatMap(([name, image]) => nodes.map((node) => [`${name}${separator}${node}`, image])));
  // What a node pulled under that name may be pruned by itself.
  const replaced = entries
    .filter(([name, image]) => (image === undefined ? stored[name]?.origin !== "cache" : image.origin === "load"))
    .flatMap(([name]) => keysOf(stored, name));
  return { ...Object.fromEntries(replaced.map((key) => [key, undefined])), ...changes };
}
