// The types of expressions. A type of data that a schema describes also knows how large its values can get: estimates of cost need that.

export type Kind =
  | "bool"
  | "bytes"
  | "double"
  | "duration"
  | "dyn"
  | "error"
  | "int"
  | "list"
  | "map"
  | "null"
  | "opaque"
  | "param"
  | "string"
  | "struct"
  | "timestamp"
  | "type"
  | "uint";

export interface CelType {
  readonly kind: Kind;
  /** What `type(x)` shows. */
  readonly name: string;
  readonly params: readonly CelType[];
  /** Of structs, by their name in expressions. A struct without them takes any. */
  readonly fields?: ReadonlyMap<string, CelType>;
  /** Characters of a text, elements of a list, entries of a map. */
  readonly maxElements?: number;
  /** Of a map: `map.key` has the size of a value. Without this, only `map["key"]` has. */
  readonly sizesSelections?: boolean;
  /** The shortest JSON text of a value. */
  readonly minBytes?: number;
  /** How lists of a schema compare and add up when they are sets or maps; the keys are those of its elements. */
  readonly listSemantics?: "set" | readonly string[];
}

const simple = (kind: Kind, name: string = kind): CelType => ({ kind, name, params: [] });

export const boolType = simple("bool");
export const bytesType = simple("bytes");
export const doubleType = simple("double");
export const durationType = simple("duration", "google.protobuf.Duration");
export const dynType = simple("dyn");
export const errorType = simple("error", "!error!");
export const intType = simple("int");
export const nullType = simple("null", "null_type");
export const stringType = simple("string");
export const timestampType = simple("timestamp", "google.protobuf.Timestamp");
export const uintType = simple("uint");

export const listType = (element: CelType): CelType => ({ kind: "list", name: "list", params: [element] });
export const mapType = (key: CelType, value: CelType): CelType => ({ kind: "map", name: "map", params: [key, value] });
export const optionalType = (value: CelType): CelType => ({ kind: "opaque", name: "optional_type", params: [value] });
export const typeType = (of?: CelType): CelType => ({ kind: "type", name: "type", params: of === undefined ? [] : [of] });
export const paramType = (name: string): CelType => ({ kind: "param", name, params: [] });
export const opaqueType = (name: string): CelType => simple("opaque", name);

/** An object with known fields. */
export function structType(name: string, fields: Readonly<Record<string, CelType>> = {}): CelType {
  return { kind: "struct", name, params: [], fields: new Map(Object.entries(fields)) };
}

export const isOptional = (type: CelType): boolean => type.kind === "opaque" && type.name === "optional_type";

/** As messages of the compiler print it. */
export function formatType(type: CelType): string {
  if (["duration", "null", "timestamp"].includes(type.kind)) return type.kind;
  return type.params.length === 0 ? type.name : `${type.name}(${type.params.map(formatType).join(", ")})`;
}

export function isSameType(a: CelType, b: CelType): boolean {
  return (
    a === b ||
    (a.kind === b.kind &&
      a.name === b.name &&
      a.params.length === b.params.length &&
      a.params.every((param, i) => isSameType(param, b.params[i] as CelType)))
  );
}

/** Whether every value of `b` may stand where `a` is asked for, as far as parameters go. */
export function isLessSpecific(a: CelType, b: CelType): boolean {
  if (a.kind === "dyn" || a.kind === "param") return true;
  if (b.kind === "dyn" || b.kind === "param" || a.kind !== b.kind) return false;
  if (a.kind === "type") return true;
  if (a.name !== b.name || a.params.length !== b.params.length) return false;
  return a.params.every((param, i) => isLessSpecific(param, b.params[i] as CelType));
}

/** Reads the notation of the function tables: "list(A)", "map(K, V)", "optional(list(string))"; one capital letter is a parameter. */
export function parseType(text: string): CelType {
  const open = text.indexOf("(");
  if (open < 0) {
    if (/^[A-Z]$/.test(text)) return paramType(text);
    const known = named[text];
    if (known === undefined) throw new Error(`unknown type ${text}`);
    return known;
  }
  const params = splitTypes(text.slice(open + 1, -1)).map(parseType) as [CelType, CelType];
  const name = text.slice(0, open);
  if (name === "list") return listType(params[0]);
  if (name === "map") return mapType(...params);
  return name === "type" ? typeType(params[0]) : optionalType(params[0]);
}

export function splitTypes(text: string): string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  for (let i = 0; i <= text.length; i++) {
    if (text[i] === "(") depth++;
    else if (text[i] === ")") depth--;
    else if (i === text.length || (text[i] === "," && depth === 0)) {
      if (i > start) parts.push(text.slice(start, i).trim());
      start = i + 1;
    }
  }
  return parts;
}

export const urlType = structType("kubernetes.URL");
export const quantityType = structType("kubernetes.Quantity");
export const semverType = structType("kubernetes.Semver");
export const formatTypeOf = structType("kubernetes.NamedFormat");
export const ipType = opaqueType("net.IP");
export const cidrType = opaqueType("net.CIDR");

const named: Readonly<Record<string, CelType>> = {
  bool: boolType,
  bytes: bytesType,
  double: doubleType,
  duration: durationType,
  dyn: dynType,
  int: intType,
  null: nullType,
  string: stringType,
  timestamp: timestampType,
  uint: uintType,
  type: typeType(),
  URL: urlType,
  Quantity: quantityType,
  Semver: semverType,
  Format: formatTypeOf,
  IP: ipType,
  CIDR: cidrType,
  Authorizer: structType("kubernetes.authorization.Authorizer"),
  PathCheck: structType("kubernetes.authorization.PathCheck"),
  GroupCheck: structType("kubernetes.authorization.GroupCheck"),
  ResourceCheck: structType("kubernetes.authorization.ResourceCheck"),
  Decision: structType("kubernetes.authorization.Decision"),
};

/** Names that expressions may use as values: `type(x) == string`. */
export const typeNames: ReadonlyMap<string, CelType> = new Map(
  [
    ...["bool", "bytes", "double", "int", "string", "uint", "type", "IP", "CIDR"].map((key) => named[key] as CelType),
    durationType,
    timestampType,
    nullType,
    listType(dynType),
    mapType(dynType, dynType),
    optionalType(dynType),
  ].map((type) => [type.name, type]),
);
