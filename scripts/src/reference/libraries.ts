// The references of the published libraries, from their declaration files.
import type { Node } from "@babel/types";
import { type Declaration, exportsOf } from "../surface/declarations.js";
import { typesOf } from "../surface/record.js";
import { code, prose, table } from "./markdown.js";

/** `first` are the names to begin with. */
export function libraryReference(entry: string, introduction: string, first: readonly string[]): string[] {
  const exported = [...exportsOf(typesOf(entry))];
  // `resources` lists every built-in kind, and the namespaces of API types have no declaration of their own.
  const isListed = ([name, { source }]: (typeof exported)[number]): boolean => source === undefined || name === "resources";
  const rankOf = ([name]: (typeof exported)[number]): number => (first.includes(name) ? first.indexOf(name) : first.length);
  const described = exported.filter((each) => !isListed(each)).sort((a, b) => rankOf(a) - rankOf(b));
  const listed = exported.filter(isListed).map(([name]) => code(name));
  return [
    `# ${entry}`,
    introduction,
    ...described.flatMap(([name, declaration]) => describe(name, declaration)),
    ...(listed.length === 0 ? [] : ["## Kubernetes resources and types", listed.join(", ")]),
  ];
}

function describe(name: string, { source, members }: Declaration): string[] {
  if (source === undefined || isDeprecated(source.node)) return [];
  const textOf = ({ start, end }: Node): string => source.text.slice(start ?? 0, end ?? 0);
  const signatureOf = (node: Node): string => textOf(node).replace(/\/\*\*.*?\*\/|\breadonly (?=\w+\??:)|;$/gs, "");
  const declared = source.node.type === "ExportNamedDeclaration" ? source.node.declaration : source.node;
  const all = declared?.type === "ClassDeclaration" ? declared.body.body : [];
  const constructors = all.filter((node) => node.type === "TSDeclareMethod" && node.kind === "constructor" && !node.accessibility);
  const nodes = [...constructors, ...members.map(({ node }) => node)].filter((node) => !isDeprecated(node));
  const rows = nodes.map((node) => [code(signatureOf(node)), commentOf(node)]);
  const body =
    members.length > 0
      ? table(["Member", "Description"], rows)
      : [`\`\`\`ts\n${textOf(source.node).replace(/^export (declare )?/, "")}\n\`\`\``];
  return [`## ${name}`, prose(commentOf(source.node)), ...body];
}

const commentOf = (node: Node): string => (node.leadingComments?.at(-1)?.value ?? "").replace(/^ *\* ?/gm, "");
const isDeprecated = (node: Node): boolean => commentOf(node).includes("@deprecated");
