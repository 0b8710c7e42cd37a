// The types that expressions see in objects of a schema, with bounds of their sizes. Data that no schema describes cannot be reached.
// Source: k8s.io/apiserver pkg/cel/common/schemas.go.
import {
  boolType,
  bytesType,
  type CelType,
  doubleType,
  durationType,
  dynType,
  escapeName,
  intType,
  stringType,
  timestampType,
} from "@lenj/cel";
import { additionalOf, itemsOf, type JSONSchemaProps } from "./props.js";

/** No request is longer, and so no value is. */
const requestBytesMax = 3 * 1024 * 1024;

const metaTexts: JSONSchemaProps = { type: "string" };
const metaProperties: Readonly<Record<string, JSONSchemaProps>> = {
  apiVersion: metaTexts,
  kind: metaTexts,
  metadata: { type: "object", properties: { name: metaTexts, generateName: metaTexts } },
};

/** `isRoot` for whole objects, which have their names even where the schema does not say so. Undefined for data out of reach. */
export function celTypeOf(props: JSONSchemaProps, name: string, isRoot: boolean): CelType | undefined {
  if (props["x-kubernetes-int-or-string"] === true)
    return sized(dynType, 1, (props.maxLength ?? -1) < 0 ? requestBytesMax - 2 : (props.maxLength ?? 0) * 4);
  switch (props.type) {
    case "array":
      return listTypeOf(props, name);
    case "object":
      return additionalOf(props) === undefined || isRoot ? objectTypeOf(props, name, isRoot) : mapTypeOf(props, name);
    case "string":
      return textTypeOf(props);
    case "boolean":
      return sized(boolType, 4, 0);
    case "number":
      return sized(doubleType, 1, 0);
    case "integer":
      return sized(intType, 1, 0);
    default:
      return undefined;
  }
}

/** Not a spread, which is many times slower: a schema has thousands of scalars. */
const sized = ({ kind, name, params }: CelType, minBytes: number, maxElements: number): CelType => ({
  kind,
  name,
  params,
  minBytes,
  maxElements,
});

const below = (props: JSONSchemaProps, name: string): CelType | undefined =>
  celTypeOf(props, name, props["x-kubernetes-embedded-resource"] === true);

const sizeOr = (given: number | undefined, otherwise: number): number => (given === undefined ? otherwise : Math.max(given, 0));

function listTypeOf(props: JSONSchemaProps, name: string): CelType | undefined {
  const items = itemsOf(props);
  const element = items && below(items, `${name}.@idx`);
  if (element === undefined) return undefined;
  const maxElements = sizeOr(props.maxItems, Math.floor((requestBytesMax - 2) / ((element.minBytes ?? 0) + 1)));
  const kind = props["x-kubernetes-list-type"];
  const keys = (props["x-kubernetes-list-map-keys"] ?? []).map((key) => escapeName(key) ?? key);
  const semantics = kind === "set" ? "set" : kind === "map" ? keys : undefined;
  return { kind: "list", name: "list", params: [element], minBytes: 2, maxElements, ...(semantics && { listSemantics: semantics }) };
}

function mapTypeOf(props: JSONSchemaProps, name: string): CelType | undefined {
  const value = below(additionalOf(props) as JSONSchemaProps, `${name}.@elem`);
  if (value === undefined) return undefined;
  const maxElements = sizeOr(props.maxProperties, Math.floor((requestBytesMax - 2) / ((value.minBytes ?? 0) + 6)));
  return { kind: "map", name: "map", params: [{ ...stringType, maxElements: 0 }, value], minBytes: 2, maxElements };
}

function objectTypeOf(props: JSONSchemaProps, name: string, isRoot: boolean): CelType {
  const fields = new Map<string, CelType>();
  const required = new Set(props.required);
  let minBytes = 2;
  for (const [key, child] of Object.entries({ ...props.properties, ...(isRoot && !describesMeta(props) && metaProperties) })) {
    const type = below(child, `${name}.${key}`);
    if (type === undefined) continue;
    const escaped = escapeName(key);
    if (escaped !== undefined) fields.set(escaped, type);
    if (required.has(key) && child.default === undefined) minBytes += new TextEncoder().encode(key).length + (type.minBytes ?? 0) + 4;
  }
  return { kind: "struct", name, params: [], fields, minBytes, maxElements: 0 };
}

function describesMeta({ properties = {} }: JSONSchemaProps): boolean {
  const isText = (props: JSONSchemaProps | undefined): boolean => props?.type === "string";
  const names = properties["metadata"]?.properties;
  return isText(properties["kind"]) && isText(properties["apiVersion"]) && isText(names?.["name"]) && isText(names?.["generateName"]);
}

/** Lengths of their JSON texts with the quotes. */
const timeLengths = { duration: 32, date: 12, dateTime: 32 };

function textTypeOf({ format, maxLength, enum: allowed }: JSONSchemaProps): CelType {
  if (format === "duration") return sized(durationType, 3, timeLengths.duration);
  if (format === "date") return sized(timestampType, 12, timeLengths.date);
  if (format === "date-time") return sized(timestampType, 21, timeLengths.dateTime);
  if (format === "byte") return sized(bytesType, 2, sizeOr(maxLength, requestBytesMax - 2));
  // A character takes up to four bytes.
  if (maxLength !== undefined) return sized(stringType, 2, Math.max(maxLength, 0) * 4);
  const longest = (allowed ?? []).reduce(
    (max: number, value) => Math.max(max, typeof value === "string" ? new TextEncoder().encode(value).length : 0),
    0,
  );
  return sized(stringType, 2, (allowed ?? []).length > 0 ? longest : requestBytesMax - 2);
}

/** How often data of this size fits into a request: the most often that a rule about it can run. */
export function cardinalityOf({ minBytes = 0 }: CelType): number {
  return Math.floor(requestBytesMax / (minBytes + 1));
}
