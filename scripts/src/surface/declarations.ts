// Reads what a package entry exports from its declaration files. TypeScript 7 has no stable compiler API, so Babel parses them.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { parse } from "@babel/parser";
import type { Node, Statement } from "@babel/types";
import { root } from "../checkout.js";

export interface Member {
  readonly name: string;
  readonly node: Node;
}

export interface Declaration {
  /** Exists at run time: a function, class, constant or enum. */
  readonly isValue: boolean;
  /** The public members of a class or interface, without inherited ones. */
  readonly members: readonly Member[];
  /** The declaring statement, the text of its file, and what a name means there. Absent for a namespace, or a name from another project. */
  readonly source?: { readonly node: Node; readonly text: string; readonly lookUp: LookUp };
}

type LookUp = (name: string) => Declaration | undefined;

const opaque: Declaration = { isValue: false, members: [] };
const cache = new Map<string, Map<string, Declaration>>();

export const exportsOfEntry = (entry: string): ReadonlyMap<string, Declaration> => exportsOf(resolve(root, entry));

/** `file` is a .d.ts file. */
function exportsOf(file: string): ReadonlyMap<string, Declaration> {
  const known = cache.get(file);
  if (known !== undefined) return known;
  const exported = new Map<string, Declaration>();
  cache.set(file, exported);
  const text = readFileSync(file, "utf8");
  const { body } = parse(text, { sourceType: "module", plugins: [["typescript", { dts: true }]], errorRecovery: true }).program;
  const from = (specifier: string): ReadonlyMap<string, Declaration> =>
    /^(?:\.|@lenj\/)/.test(specifier) ? exportsOf(resolve(file, specifier)) : new Map();
  const local = (name: string): Declaration | undefined => {
    for (const statement of body) {
      if (statement.type !== "ImportDeclaration") continue;
      const found = statement.specifiers.find((specifier) => specifier.local.name === name);
      if (found?.type === "ImportSpecifier") return from(statement.source.value).get(nameOf(found.imported));
    }
    return body.flatMap((statement) => declared(statement, text, local)).find(([each]) => each === name)?.[1];
  };
  const add = (name: string, found: Declaration, isTypeOnly: boolean): void =>
    void exported.set(name, { ...found, isValue: exported.get(name)?.isValue || (found.isValue && !isTypeOnly) });
  for (const statement of body) {
    if (statement.type === "ExportAllDeclaration")
      for (const [name, found] of from(statement.source.value)) add(name, found, statement.exportKind === "type");
    if (statement.type !== "ExportNamedDeclaration") continue;
    for (const [name, found] of declared(statement, text, local)) add(name, found, false);
    for (const specifier of statement.specifiers) {
      const isNamed = specifier.type === "ExportSpecifier";
      const own = isNamed ? specifier.local.name : "";
      const found = statement.source ? from(statement.source.value).get(own) : local(own);
      add(nameOf(specifier.exported), found ?? opaque, statement.exportKind === "type" || (isNamed && specifier.exportKind === "type"));
    }
  }
  return exported;
}

function resolve(file: string, specifier: string): string {
  const path = specifier.startsWith(".") ? join(dirname(file), specifier) : createRequire(file).resolve(specifier);
  return path.replace(/\.js$/, ".d.ts");
}

function declared(statement: Statement, text: string, lookUp: LookUp): [string, Declaration][] {
  const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
  const source = { node: statement, text, lookUp };
  switch (node?.type) {
    case "VariableDeclaration":
      return node.declarations.map(({ id }) => [nameOf(id), { ...opaque, isValue: true, source }]);
    case "TSDeclareFunction":
    case "TSEnumDeclaration":
      return [[nameOf(node.id), { ...opaque, isValue: true, source }]];
    case "ClassDeclaration":
    case "TSInterfaceDeclaration":
    case "TSTypeAliasDeclaration": {
      const members = node.type === "TSTypeAliasDeclaration" ? [] : membersOf(node.body.body);
      return [[nameOf(node.id), { isValue: node.type === "ClassDeclaration", members, source }]];
    }
    default:
      return [];
  }
}

function membersOf(nodes: readonly Node[]): Member[] {
  return nodes.flatMap((node) => {
    if (!("key" in node) || ("computed" in node && node.computed) || ("accessibility" in node && node.accessibility)) return [];
    const name = nameOf(node.key);
    return name === "" || name === "constructor" ? [] : [{ name, node }];
  });
}

function nameOf(node: Node | null | undefined): string {
  if (node?.type === "Identifier") return node.name;
  return node?.type === "StringLiteral" ? node.value : "";
}
