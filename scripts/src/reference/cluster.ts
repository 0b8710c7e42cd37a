// The reference of @lenj/cluster, from its declaration files.
import type { Node } from "@babel/types";
import { type Declaration, exportsOf } from "../surface/declarations.js";
import { code, prose, table } from "./markdown.js";

export function clusterReference(root: string): string[] {
  const exported = [...exportsOf(`${root}packages/in-process/cluster/dist/index.d.ts`)];
  // `resources` lists every built-in kind, and the namespaces of API types have no declaration of their own.
  const isListed = ([name, { source }]: (typeof exported)[number]): boolean => source === undefined || name === "resources";
  const isEntry = ([name]: (typeof exported)[number]): number => Number(name === "startCluster");
  const described = exported.filter((each) => !isListed(each)).sort((a, b) => isEntry(b) - isEntry(a));
  return [
    "# @lenj/cluster",
    "[Test operators and charts](../how-to/testing.md) has examples.",
    ...described.flatMap(([name, declaration]) => describe(name, declaration)),
    "## Kubernetes resources and types",
    exported
      .filter(isListed)
      .map(([name]) => code(name))
      .join(", "),
  ];
}

function describe(name: string, { source, members }: Declaration): string[] {
  if (source === undefined || isDeprecated(source.node)) return [];
  const textOf = ({ start, end }: Node): string => source.text.slice(start ?? 0, end ?? 0);
  const signatureOf = (node: Node): string => textOf(node).replace(/\/\*\*.*?\*\/|\breadonly (?=\w+\??:)|;$/gs, "");
  const rows = members.filter(({ node }) => !isDeprecated(node)).map(({ node }) => [code(signatureOf(node)), commentOf(node)]);
  const body =
    members.length > 0
      ? table(["Member", "Description"], rows)
      : [`\`\`\`ts\n${textOf(source.node).replace(/^export (declare )?/, "")}\n\`\`\``];
  return [`## ${name}`, prose(commentOf(source.node)), ...body];
}

const commentOf = (node: Node): string => (node.leadingComments?.at(-1)?.value ?? "").replace(/^ *\* ?/gm, "");
const isDeprecated = (node: Node): boolean => commentOf(node).includes("@deprecated");
