// Plans the replacement of an nftables table. Pure.
//
// In a user namespace, nft cannot enlarge its netlink buffer, so a transaction may be limited to 208 KiB. A larger table is built beside
// the old one under other names, and one small transaction then points the base chains at it.
//
// S1. Packets meet the whole old table or the whole new one, whichever transaction was the last to succeed.
// S2. Base chains are not deleted. Removing any hook makes the kernel drop all queued packets of the node, such as those that a fault delays.
// S3. Sets that packets fill keep their names, and so their elements.

export interface ListedObject {
  readonly kind: "chain" | "set" | "map";
  /** "FAMILY NAME" */
  readonly table: string;
  readonly name: string;
  readonly hook?: string;
}

/** The commands whose output `parseObjects` reads, with `nft -j -t`. */
export const listObjects = "list chains; list sets; list maps";

export function parseObjects(listing: string): ListedObject[] {
  type Entry = Partial<Record<ListedObject["kind"], Omit<ListedObject, "kind"> & { readonly family: string }>>;
  const entries = listing.split("\n").flatMap((line) => (line === "" ? [] : (JSON.parse(line) as { nftables: Entry[] }).nftables));
  return entries.flatMap((entry) =>
    (["chain", "set", "map"] as const).flatMap((kind) => {
      const one = entry[kind];
      return one === undefined ? [] : [{ ...one, kind, table: `${one.family} ${one.table}` }];
    }),
  );
}

/** Commands that delete the objects, in an order that allows a transaction to end anywhere. */
export function formatDeletions(objects: readonly ListedObject[]): string[] {
  const each = (verb: string, kind: ListedObject["kind"]): string[] =>
    objects.filter((one) => one.kind === kind).map(({ table, name }) => `${verb} ${kind} ${table} ${name}`);
  // Older kernels count a map's references to chains until it is flushed.
  return [
    ...each("flush", "chain"),
    ...each("flush", "map"),
    ...each("delete", "map"),
    ...each("delete", "set"),
    ...each("delete", "chain"),
  ];
}

/** S2. Rewrites a script, so that it empties the tables that it would delete. Their base chains stay, without rules. */
export function keepHooks(script: string, objects: readonly ListedObject[]): string {
  return script.replace(/^delete table (.*)$/gm, (removal, table: string) => {
    const listed = objects.filter((one) => one.table === table);
    if (listed.every(({ hook }) => hook === undefined)) return removal;
    const deletions = formatDeletions(listed.filter(({ hook }) => hook === undefined));
    return [`flush table ${table}`, ...deletions.filter((line) => !line.startsWith("flush chain"))].join("\n");
  });
}

/** The kernel's names are the script's with `suffix`: of all regular chains, and of `sets`. */
export interface Naming {
  readonly suffix: string;
  readonly baseChains: ReadonlySet<string>;
  readonly sets: ReadonlySet<string>;
}

/** `line` is one command for the table. */
export function applyNaming(line: string, { suffix, baseChains, sets }: Naming): string {
  return line.replace(/(^\w+ (chain|rule|set|map|element) \S+ \S+ |@|\b(?:jump|goto) )([\w./-]+)/g, (whole, start, kind, name) => {
    const isChain = kind === undefined ? start !== "@" : kind === "chain" || kind === "rule";
    return (isChain ? !baseChains.has(name) : sets.has(name)) ? whole + suffix : whole;
  });
}

/** "FAMILY NAME" of the table that a command is for. */
export const tableOf = (line: string): string => line.split(" ", 4).slice(2).join(" ");

export interface Stages {
  readonly naming: Naming;
  /** Commands that no packet notices. */
  readonly build: readonly string[];
  /** One transaction. */
  readonly activate: readonly string[];
  /** What `activate` leaves unused. */
  readonly obsolete: readonly ListedObject[];
}

/** `lines` are the `add` commands of the whole table, and `listed` is what the table holds now. */
export function planStages(table: string, lines: readonly string[], listed: readonly ListedObject[]): Stages {
  const nameOf = (line: string): string => line.split(" ", 5)[4] ?? "";
  const namesOf = (pattern: RegExp): Set<string> => new Set(lines.filter((line) => pattern.test(line)).map(nameOf));
  const [baseChains, dynamicSets] = [namesOf(/^add chain .* hook /), namesOf(/^add set .* flags dynamic/)];
  const declared = (["chain", "set", "map"] as const).flatMap((kind) =>
    [...namesOf(new RegExp(`^add ${kind} `))].flatMap((name) => (baseChains.has(name) || dynamicSets.has(name) ? [] : { kind, name })),
  );
  const taken = new Set(listed.map(({ name }) => name));
  let suffix = "";
  for (let count = 1; declared.some(({ name }) => taken.has(name + suffix)); count++) suffix = `_${count}`;
  const naming = { suffix, baseChains, sets: new Set(declared.flatMap(({ kind, name }) => (kind === "chain" ? [] : name))) };
  const isActivating = (line: string): boolean => /^add (chain|rule) /.test(line) && baseChains.has(nameOf(line));
  const named = lines.map((line) => applyNaming(line, naming));
  return {
    naming,
    build: named.filter((line) => !isActivating(line)).flatMap(splitElements),
    activate: [
      ...listed.flatMap(({ name, hook }) => (hook === undefined ? [] : `flush chain ${table} ${name}`)),
      ...named.filter(isActivating),
    ],
    obsolete: listed.filter(({ name, hook }) => hook === undefined && !dynamicSets.has(name)),
  };
}

/** The most elements that one command should have. A rule's own set or map cannot be split, so the rule's author must keep to this. */
export const nftElementsMax = 500;

function splitElements(line: string): string[] {
  const [, start, list] = /^(add element .*?) \{ (.*) \}$/.exec(line) ?? [];
  if (list === undefined) return [line];
  const elements = list.split(", ");
  return Array.from(
    { length: Math.ceil(elements.length / nftElementsMax) },
    (_, part) => `${start} { ${elements.slice(part * nftElementsMax, (part + 1) * nftElementsMax).join(", ")} }`,
  );
}
