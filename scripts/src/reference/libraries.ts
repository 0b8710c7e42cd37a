// The references of the published libraries, from their declaration files.
import type { Node } from "@babel/types";
import { type Declaration, exportsOf } from "../surface/declarations.js";
import { typesOf } from "../surface/record.js";
import { code, prose, table } from "./markdown.js";

/** Users do not construct the classes that take these. */
const wiring = /\b(Parts|Ports)\b/;

/** `first` are the names to begin with. */
export function libraryReference(entry: string, introduction: string, first: readonly string[]): string[] {
  const exported = [...exportsOf(typesOf(entry))];
  // `resources` lists every built-in kind, and the namespaces of API types have no declaration of their own.
  const isListed = ([name, { source }]: (typeof exported)[number]): boolean => source === undefined || name === "resources";
  const rankOf = ([name]: (typeof exported)[number]): number => (first.includes(name) ? first.indexOf(name) : first.length);
  const described = exported.filter((each) => !isListed(each)).sort((a, b) => rankOf(a) - rankOf(b));
  const listed = exported.filter(isListed).map(([name]) => code(name));
  const used = usedTypesOf(described, new Set(exported.map(([name]) => name)));
  return [
    `# ${entry}`,
    introduction,
    ...described.flatMap(([name, declaration]) => describe(name, declaration)),
    ...used.flatMap(([name, declaration]) => describe(name, declaration, "Not exported.")),
    ...(listed.length === 0 ? [] : ["## Kubernetes resources and types", listed.join(", ")]),
  ];
}

/** The types that these refer to without exporting them, and theirs. Classes, and the types that only they refer to, are private. */
function usedTypesOf(declarations: readonly [string, Declaration][], known: Set<string>): [string, Declaration][] {
  const all = [...declarations];
  for (const [, { source }] of all)
    for (const [name] of source?.text
      .slice(source.node.start ?? 0, source.node.end ?? 0)
      .replace(/\/\*.*?\*\//gs, "")
      .matchAll(/(?<![.\w])[A-Z]\w+/g) ?? []) {
      const found = known.has(name) || wiring.test(name) || isDeprecated(source?.node) ? undefined : source?.lookUp(name);
      if (found?.source !== undefined && !found.isValue && known.add(name)) all.push([name, found]);
    }
  return all.slice(declarations.length);
}

function describe(name: string, { source, members }: Declaration, remark = ""): string[] {
  if (source === undefined || isDeprecated(source.node)) return [];
  const textOf = ({ start, end }: Node): string => source.text.slice(start ?? 0, end ?? 0);
  const signatureOf = (node: Node): string => textOf(node).replace(/\/\*\*.*?\*\/|\breadonly (?=\w+\??:)|;$/gs, "");
  const declared = source.node.type === "ExportNamedDeclaration" ? source.node.declaration : source.node;
  const all = declared?.type === "ClassDeclaration" ? declared.body.body : [];
  const constructors = all.filter(
    (node) => node.type === "TSDeclareMethod" && node.kind === "constructor" && !node.accessibility && !wiring.test(textOf(node)),
  );
  const nodes = [...constructors, ...members.map(({ node }) => node)].filter((node) => !isDeprecated(node));
  const rows = nodes.map((node) => [code(signatureOf(node)), commentOf(node)]);
  const body =
    members.length > 0
      ? table(["Member", "Description"], rows)
      : [`\`\`\`ts\n${textOf(source.node).replace(/^export (declare )?/, "")}\n\`\`\``];
  const parents =
    declared?.type === "ClassDeclaration"
      ? [declared.superClass ?? []].flat()
      : declared?.type === "TSInterfaceDeclaration"
        ? (declared.extends ?? [])
        : [];
  const heritage = parents.map((parent) => `Extends ${code(textOf(parent))}.`);
  const [comment = "", ...examples] = commentOf(source.node).split("@example\n");
  const blocks = examples.map((example) => `For example:\n\n\`\`\`ts\n${example.trim()}\n\`\`\``);
  return [`## ${name}`, prose([remark, ...heritage, comment.trim()].filter(Boolean).join(" ")), ...body, ...blocks];
}

const commentOf = (node: Node | undefined): string =>
  (node?.leadingComments?.at(-1)?.value ?? "").replace(/^ *\* ?/gm, "").replace(/\{@link ([^}]*)\}/g, "`$1`");
const isDeprecated = (node: Node | undefined): boolean => commentOf(node).includes("@deprecated");
