// The reference of the Python SDK: the names in `lenj.sdk.__all__` and the pytest fixtures, with their docstrings.
import { readdirSync } from "node:fs";
import { parser } from "@lezer/python";
import { inPackages } from "../checkout.js";
import { code, fenced, prose, table } from "./markdown.js";
import { childOf, parseFile, type Syntax } from "./syntax-tree.js";

interface Definition {
  readonly name: string;
  readonly node: Syntax;
  readonly decorators: readonly string[];
  readonly docstring: string;
}

/** `first` are the names to begin with. */
export function pythonReference(introduction: string, first: readonly string[]): string[] {
  const directory = inPackages("sdk/python/lenj/sdk");
  const files = readdirSync(directory).filter((name) => name.endsWith(".py"));
  const modules = new Map(files.sort().map((name) => [name, parseFile(parser, `${directory}/${name}`, /^(?:class| {4}def|def) /)]));
  const definitions = [...modules.values()].flatMap(definitionsOf);
  const find = (name: string): Definition => {
    const [found, ...others] = definitions.filter((each) => each.name === name);
    if (found === undefined || others.length > 0) throw new Error(`The Python SDK must define ${name} exactly once`);
    return found;
  };
  const exported = Array.from(find("__all__").node.text.matchAll(/"(\w+)"/g), ([, name = ""]) => name);
  const fixtures = definitions.filter(({ decorators }) => decorators.some((text) => text.startsWith("@pytest.fixture")));
  // A default such as `timeout: float = CALL_SECONDS` is shown by its value.
  const numbers = new Map(definitions.map(({ name, node }) => [name, childOf(node, "Number")?.text]));
  const withValues = (block: string): string => block.replace(/(?<== )[A-Z_]+\b/g, (name) => numbers.get(name) ?? name);
  return [
    "# Python SDK",
    introduction,
    "## lenj.sdk",
    ...formatDocstring(docstringOf(modules.get("__init__.py")?.[0])),
    ...[...new Set([...first, ...exported])].flatMap((name) => describe(find(name))).map(withValues),
    "## pytest fixtures",
    ...formatDocstring(docstringOf(modules.get("pytest_plugin.py")?.[0])),
    ...fixtures.flatMap((fixture) => describe(fixture)),
  ];
}

function definitionsOf(statements: readonly Syntax[]): Definition[] {
  return statements.flatMap((statement, index) => {
    const node = statement.kind === "DecoratedStatement" ? statement.children.at(-1) : statement;
    const name = childOf(node, "VariableName")?.text;
    if (node === undefined || name === undefined || !/^(?:\w+Definition|AssignStatement)$/.test(node.kind)) return [];
    const decorators = statement.children.filter(({ kind }) => kind === "Decorator").map(({ text }) => text.trim());
    // The docstring of a variable follows it.
    const docstring = docstringOf(node.kind === "AssignStatement" ? statements[index + 1] : childOf(node, "Body")?.children[1]);
    return [{ name, node, decorators, docstring }];
  });
}

function docstringOf(statement: Syntax | undefined): string {
  const literal = statement?.kind === "ExpressionStatement" ? childOf(statement, "String")?.text : undefined;
  const text = literal?.slice(3, -3) ?? "";
  // The closing quotes of a docstring with several lines have its indentation.
  return text.replaceAll(/\n *$/.exec(text)?.[0] ?? "\n", "\n").trim();
}

function describe(definition: Definition): string[] {
  const { name, node, docstring } = definition;
  if (node.kind !== "ClassDefinition") return [`### ${name}`, fenced("python", signatureOf(definition)), ...formatDocstring(docstring)];
  // Users do not call a constructor that has no docstring.
  const members = definitionsOf(childOf(node, "Body")?.children ?? []).filter((each) =>
    each.name === "__init__" ? each.docstring !== "" : !each.name.startsWith("_"),
  );
  const fields = members.filter((each) => each.node.kind === "AssignStatement");
  const methods = members.filter((each) => !fields.includes(each));
  const header = `${signatureOf(definition)}${fields.length === 0 ? "" : ":"}`;
  return [
    `### ${name}`,
    fenced("python", [header, ...fields.map((field) => `    ${signatureOf(field)}`)].join("\n")),
    ...formatDocstring(docstring),
    ...methods.flatMap((method) => [
      method.name === "__init__" ? `#### ${name} constructor` : `#### ${name}.${method.name}`,
      fenced("python", signatureOf(method).replaceAll("\n    ", "\n")),
      ...formatDocstring(method.docstring),
    ]),
  ];
}

function signatureOf({ node, decorators }: Definition): string {
  const text = node.kind === "AssignStatement" ? node.text.replace(/field\(default=([^,)]+).*/, "$1") : node.header;
  return [...decorators, text.replaceAll("builtins.", "")].join("\n");
}

/** Paragraphs, examples after `>>>`, and sections such as `Args:` with one indented entry for each name. */
function formatDocstring(docstring: string): string[] {
  return docstring.split("\n\n").flatMap((block) => {
    if (block.startsWith(">>> ")) return [fenced("python", block.replace(/^(?:>>>|\.\.\.) ?/gm, ""))];
    const heading = { Args: "Argument", Attributes: "Attribute", Raises: "Exception" }[/^(\w+):\n/.exec(block)?.[1] ?? ""];
    if (heading === undefined) return [prose(block)];
    const entries = block.matchAll(/^ {4}(\S+): (.*(?:\n {5}.*)*)/gm);
    return table(
      [heading, "Description"],
      Array.from(entries, ([, name = "", text = ""]) => [code(name), text]),
    );
  });
}
