// The reference of the Go SDK, from its exported declarations and their doc comments.
import { readdirSync } from "node:fs";
import { parser } from "@lezer/go";
import { inPackages } from "../checkout.js";
import { code, fenced, link, prose } from "./markdown.js";
import { childOf, parseFile, type Syntax } from "./syntax-tree.js";

interface Declaration {
  /** Without the package, such as `Client.Apply`. */
  readonly name: string;
  /** The type under which it is listed: its receiver, or the type of its constants, or the one that it returns. */
  readonly type: string | undefined;
  readonly signature: string;
  readonly comment: string;
  readonly isType: boolean;
}

/** `directories` are below packages/tools/sdk/go, by the name of their package. */
export function goReference(introduction: string, directories: Readonly<Record<string, string>>): string[] {
  const packages = Object.entries(directories).map(([name, directory]) => ({ name, directory, ...readPackage(directory) }));
  const headings = new Set(packages.flatMap(({ name, declarations }) => declarations.map((each) => `${name}.${each.name}`)));
  const sections = packages.flatMap(({ name, directory, comment, declarations }) => {
    const resolve = (target: string): string => {
      const heading = [`${name}.${target}`, target].find((each) => headings.has(each));
      return heading === undefined ? code(target) : link(heading);
    };
    const describe = (level: string, each: Declaration): string[] => [
      `${level} ${name}.${each.name}`,
      fenced("go", each.signature),
      ...formatComment(each.comment, resolve),
    ];
    const types = declarations.filter(({ isType }) => isType);
    // Constants and constructors come before methods.
    const sorted = declarations.toSorted((a, b) => Number(a.name.includes(".")) - Number(b.name.includes(".")));
    const members = (type: Declaration): Declaration[] => sorted.filter((each) => each.type === type.name);
    const others = declarations.filter((each) => !each.isType && !types.some((type) => type.name === each.type));
    return [
      `## Package ${name}`,
      fenced("go", `import "${`lenj.dev/api/sdk/${directory}`.replace(/\/\.$/, "")}"`),
      ...formatComment(comment, resolve),
      ...types.flatMap((type) => [...describe("###", type), ...members(type).flatMap((each) => describe("####", each))]),
      ...others.flatMap((each) => describe("###", each)),
    ];
  });
  return ["# Go SDK", introduction, ...sections];
}

function readPackage(directory: string): { comment: string; declarations: Declaration[] } {
  const path = inPackages(`sdk/go/${directory}`);
  const files = readdirSync(path).filter((name) => name.endsWith(".go") && !name.endsWith("_test.go"));
  const nodes = files.sort().flatMap((name) => withComments(parseFile(parser, `${path}/${name}`, /^(?:func|type|const|var) /)));
  return {
    comment: nodes.find(({ node, comment }) => node.kind === "PackageClause" && comment !== "")?.comment ?? "",
    declarations: nodes.flatMap(({ node, comment }) => declarationsOf(node).map((each) => ({ ...each, comment }))),
  };
}

interface Commented {
  readonly node: Syntax;
  readonly comment: string;
}

/** A doc comment ends on the line before its declaration. */
function withComments(nodes: readonly Syntax[]): Commented[] {
  const comments = new Map(nodes.filter(({ kind }) => kind === "LineComment").map(({ firstLine, text }) => [firstLine, text]));
  const above = (line: number): string =>
    comments.has(line - 1) ? `${above(line - 1)}${comments.get(line - 1)?.replace(/^\/\/ ?/, "")}\n` : "";
  return nodes.filter(({ kind }) => kind !== "LineComment").map((node) => ({ node, comment: above(node.firstLine) }));
}

const isExported = (name: string): boolean => name.split(".").every((part) => /^[A-Z]/.test(part));
const descendantsOf = (node: Syntax | undefined): Syntax[] => node?.children.flatMap((child) => [child, ...descendantsOf(child)]) ?? [];
const textsOf = (node: Syntax | undefined, kind: string): string[] =>
  [...(node === undefined ? [] : [node]), ...descendantsOf(node)].filter((each) => each.kind === kind).map(({ text }) => text);

function declarationsOf(node: Syntax): Omit<Declaration, "comment">[] {
  const exported = (name: string | undefined, type: string | undefined, signature: string, isType = false) =>
    name !== undefined && isExported(name) ? [{ name, type, signature, isType }] : [];
  switch (node.kind) {
    case "FunctionDecl":
      return exported(childOf(node, "DefName")?.text, textsOf(node.children.at(-2), "TypeName")[0], node.header);
    case "MethodDecl": {
      const [receiver] = textsOf(childOf(node, "Parameters"), "TypeName");
      return exported(`${receiver}.${childOf(node, "FieldName")?.text}`, receiver, node.header);
    }
    case "TypeDecl":
      return descendantsOf(node)
        .filter(({ kind }) => kind === "TypeSpec")
        .flatMap((spec) => exported(childOf(spec, "DefName")?.text, undefined, `type ${withoutPrivateFields(spec)}`, true));
    case "ConstDecl":
    case "VarDecl":
      return exported(textsOf(node, "DefName").find(isExported), textsOf(node, "TypeName")[0], node.text);
    default:
      return [];
  }
}

function withoutPrivateFields(spec: Syntax): string {
  const body = childOf(childOf(spec, "StructType"), "StructBody");
  const fields = body?.children.filter(({ kind }) => kind === "FieldDecl") ?? [];
  const lines = spec.text.split("\n");
  const isPrivate = (field: Syntax): boolean => !isExported(childOf(field, "FieldName")?.text ?? "Embedded");
  if (!fields.some(isPrivate)) return spec.text;
  // A field owns the lines after the previous field, which hold its comment.
  const kept = fields.flatMap((field, index) => {
    const after = fields[index - 1]?.lastLine ?? spec.firstLine;
    return isPrivate(field) ? [] : lines.slice(after + 1 - spec.firstLine, field.lastLine + 1 - spec.firstLine);
  });
  return [`${spec.header} struct {`, ...kept, "\t// Has unexported fields.", "}"].join("\n");
}

/** Paragraphs, indented code and links in brackets (https://go.dev/doc/comment). */
function formatComment(comment: string, resolve: (target: string) => string): string[] {
  return comment
    .trimEnd()
    .split("\n\n")
    .map((block) =>
      block.startsWith("\t")
        ? fenced("go", block.replace(/^\t/gm, ""))
        : prose(block).replace(/(?<![\w\]])\[([\w./]+)\](?!\w)/g, (_, target: string) => resolve(target)),
    );
}
