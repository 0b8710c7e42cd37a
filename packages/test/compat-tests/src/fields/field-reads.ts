// Where a source file reads fields of the API's types, as the compiler sees it, and that file with a switch that hides a field.
import { readFileSync } from "node:fs";
import { transformSync } from "esbuild";
import { type Node, SyntaxKind } from "typescript/ast";
import { isBindingElement, isIdentifier, isInterfaceDeclaration, isPropertyAccessExpression } from "typescript/ast/is";
import { API, type Checker, SymbolFlags, type Symbol as TypeSymbol } from "typescript/sync";

interface Read {
  /** "PodSpec.volumes"; several where the object may be of several types. */
  readonly fields: readonly string[];
  readonly isOptional: boolean;
  /** Of the name. */
  readonly start: number;
  readonly end: number;
  /** `const { name } = object`. */
  readonly isShorthand: boolean;
  /** What precedes the name: "." or "?." for an access, nothing in a pattern. */
  readonly dot: string;
}

/**
 * A field that has to be there reads as the empty value of its kind: that tests notice a crash would show nothing.
 * LENJ_HIDDEN names the field.
 */
const switchCode = `
function $key(fields, name, isOptional) {
  if (!fields.includes(process.env.LENJ_HIDDEN)) return name;
  if (isOptional) return "$absent";
  Object.defineProperty(Object.prototype, "$empty", { configurable: true, get() {
    const value = this[name];
    return Array.isArray(value) ? [] : { string: "", number: 0, boolean: false, object: {} }[typeof value];
  } });
  return "$empty";
}`;

/** "PodSpec.volumes", from "core.v1.PodSpec" and "volumes". */
export const nameOf = (type: string, field: string): string => `${type.split(".").at(-1)}.${field}`;

export class FieldReads {
  readonly #api = new API();
  readonly #reads = new Map<string, readonly Read[]>();

  reads(path: string, name: string): boolean {
    return this.#readsOf(path).some(({ fields }) => fields.includes(name));
  }

  /** JavaScript of the file at `path`, which is blind to whichever of `names` is hidden. */
  switchable(path: string, names: readonly string[]): string {
    const reads = this.#readsOf(path).filter(({ fields }) => fields.some((field) => names.includes(field)));
    let text = readFileSync(path, "utf8");
    for (const { fields, start, end, isOptional, isShorthand, dot } of reads.sort((left, right) => right.start - left.start)) {
      const name = text.slice(start, end);
      const key = `[$key(${JSON.stringify(fields)}, "${name}", ${isOptional})]${isShorthand ? `: ${name}` : ""}`;
      text = text.slice(0, dot === "." ? start - 1 : start) + key + text.slice(end);
    }
    return transformSync(switchCode + text, { loader: "ts", target: "node20" }).code;
  }

  close(): void {
    this.#api.close();
  }

  #readsOf(path: string): readonly Read[] {
    const known = this.#reads.get(path);
    if (known !== undefined) return known;
    const config = path.replace(/\/src\/.*$/, "/tsconfig.json");
    const project = this.#api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    const file = project?.program.getSourceFile(path);
    if (project === undefined || file === undefined) throw new Error(`${path} is no source file`);
    const reads: Read[] = [];
    const visit = (node: Node): undefined => {
      const read = readAt(node, project.checker);
      if (read !== undefined) reads.push(read);
      node.forEachChild(visit);
    };
    visit(file);
    this.#reads.set(path, reads);
    return reads;
  }
}

function readAt(node: Node, checker: Checker): Read | undefined {
  if (isPropertyAccessExpression(node))
    return readOf(node.name, checker.getSymbolAtLocation(node.name), false, node.questionDotToken === undefined ? "." : "?.");
  if (!isBindingElement(node) || node.parent.kind !== SyntaxKind.ObjectBindingPattern || node.dotDotDotToken !== undefined)
    return undefined;
  const name = node.propertyName ?? node.name;
  const type = checker.getTypeAtLocation(node.parent);
  if (name === undefined || !isIdentifier(name) || type === undefined) return undefined;
  // With `= {}` behind it, the type is a union.
  const symbols = (type.isUnionType() ? type.getTypes() : [type]).flatMap((one) => checker.getPropertyOfType(one, name.text) ?? []);
  return symbols.map((symbol) => readOf(name, symbol, node.propertyName === undefined)).find((read) => read !== undefined);
}

function readOf(name: Node, symbol: TypeSymbol | undefined, isShorthand: boolean, dot = ""): Read | undefined {
  const fields = (symbol?.declarations ?? []).flatMap((declaration) => {
    // Below the package of the API's types, some are declared a second time under their names.
    const owner = /\/gen\/k8s\/|\/apimachinery\//.test(declaration.path) ? declaration.resolve()?.parent : undefined;
    return owner !== undefined && isInterfaceDeclaration(owner) ? [`${owner.name.text}.${symbol?.name}`] : [];
  });
  if (symbol === undefined || fields.length === 0) return undefined;
  return { fields, isOptional: (symbol.flags & SymbolFlags.Optional) !== 0, start: name.getStart(), end: name.end, isShorthand, dot };
}
