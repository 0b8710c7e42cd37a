// The references of the published libraries, from their declaration files.
import type { Node } from "@babel/types";
import { type Declaration, exportsOfEntry } from "../surface/declarations.js";
import { code, fenced, prose, table } from "./markdown.js";

/** Users do not construct the classes that take these. */
const wiring = /\b(Parts|Ports)\b/;

/** `first` are the names to begin with. */
export function libraryReference(entry: string, introduction: string, first: readonly string[]): string[] {
  const exported = [...exportsOfEntry(entry)];
  // `resources` lists every built-in kind, and the namespaces of API types have no declaration of their own.
  const isListed = ([name, { source }]: (typeof exported)[number]): boolean => source === undefined || name === "resources";
  const rankOf = ([name]: (typeof exported)[number]): number => (first.includes(name) ? first.indexOf(name) : first.length);
  const described = exported.filter((each) => !isListed(each)).sort((a, b) => rankOf(a) - rankOf(b));
  const listed = exported.filter(isListed).map(([name, { source }]) => code(name) + (source === undefined ? "" : ` has ${keysOf(source)}`));
  const names: Names = new Map(exported.toReversed().map(([name, { source }]) => [source?.node, name]));
  const used = usedTypesOf(described, names);
  return [
    `# ${entry}`,
    introduction,
    ...described.flatMap(([name, declaration]) => describe(name, declaration, names)),
    ...used.flatMap(([name, declaration]) => describe(name, declaration, names, "Not exported.")),
    ...(listed.length === 0 ? [] : ["## Kubernetes resources and types", `${listed.join("; ")}.`]),
  ];
}

type Source = NonNullable<Declaration["source"]>;
/** The one name that each declaration has on a page. Its own file may import it under another, or give that name to another type. */
type Names = Map<Node | undefined, string>;

const typeName = /(?<![.\w"])[A-Z]\w+/g;
const codeOf = ({ text, node }: Source): string => text.slice(node.start ?? 0, node.end ?? 0).replace(/\/\*.*?\*\//gs, "");
const keysOf = (source: Source): string => Array.from(codeOf(source).matchAll(/readonly (\w+):/g), ([, key = ""]) => code(key)).join(", ");

/** The types that these refer to without exporting them, and theirs. Classes, and the types that only they refer to, are private. */
function usedTypesOf(declarations: readonly [string, Declaration][], names: Names): [string, Declaration][] {
  const all = [...declarations];
  for (const [, { source }] of all)
    for (let [name] of source === undefined ? [] : codeOf(source).matchAll(typeName)) {
      const found = wiring.test(name) ? undefined : source?.lookUp(name);
      if (found?.source === undefined || found.isValue || names.has(found.source.node)) continue;
      while ([...names.values()].includes(name)) name += "2";
      names.set(found.source.node, name);
      all.push([name, found]);
    }
  return all.slice(declarations.length);
}

function describe(name: string, { source, members }: Declaration, names: Names, remark = ""): string[] {
  if (source === undefined) return [];
  const onPage = (word: string): string => names.get(source.lookUp(word)?.source?.node ?? ({} as Node)) ?? word;
  const textOf = ({ start, end }: Node): string => source.text.slice(start ?? 0, end ?? 0).replace(typeName, onPage);
  const signatureOf = (node: Node): string => textOf(node).replace(/\/\*\*.*?\*\/|\breadonly (?=\w+\??:)|;$/gs, "");
  const declared = source.node.type === "ExportNamedDeclaration" ? source.node.declaration : source.node;
  const all = declared?.type === "ClassDeclaration" ? declared.body.body : [];
  const constructors = all.filter(
    (node) => node.type === "TSDeclareMethod" && node.kind === "constructor" && !node.accessibility && !wiring.test(textOf(node)),
  );
  const nodes = [...constructors, ...members.map(({ node }) => node)];
  const rows = nodes.map((node) => [code(signatureOf(node)), commentOf(node)]);
  const body =
    members.length > 0 ? table(["Member", "Description"], rows) : [fenced("ts", textOf(source.node).replace(/^export (declare )?/, ""))];
  const parents =
    declared?.type === "ClassDeclaration"
      ? [declared.superClass ?? []].flat()
      : declared?.type === "TSInterfaceDeclaration"
        ? (declared.extends ?? [])
        : [];
  const heritage = parents.map((parent) => `Extends ${code(textOf(parent))}.`);
  const [comment = "", ...examples] = commentOf(source.node).split("@example\n");
  const blocks = examples.map((example) => `For example:\n\n${fenced("ts", example.trim())}`);
  return [`## ${name}`, prose([remark, ...heritage, comment.trim()].filter(Boolean).join(" ")), ...body, ...blocks];
}

const commentOf = (node: Node | undefined): string =>
  (node?.leadingComments?.at(-1)?.value ?? "").replace(/^ *\* ?/gm, "").replace(/\{@link ([^}]*)\}/g, "`$1`");
