import { type GroupVersionKind, ownValue } from "@lenj/apimachinery";
import { apiVersionOf } from "@lenj/client";
import { requireType } from "../api/resource-types.js";
import { UsageError } from "../cli/errors.js";
import type { Subcommand } from "../cli/subcommand.js";
import { sortedEntries } from "../print/order.js";

/** An OpenAPI v3 schema. */
interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Schemas;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly "x-kubernetes-group-version-kind"?: readonly GroupVersionKind[];
}

type Schemas = Readonly<Record<string, Schema>>;

const textWidth = 76;
const enumValuesShown = 4;

export const explain: Subcommand = {
  name: "explain",
  usage: "TYPE[.FIELD...]",
  summary: "Describe the fields of a resource type",
  flags: { "--recursive": "list all nested fields, without descriptions", "--api-version=VERSION": "such as autoscaling/v1" },
  async run(call) {
    if (call.args.length !== 1) throw new UsageError("name one resource type or field, such as pods.spec.containers");
    const [word = "", ...path] = call.args[0]?.replace(/\.$/, "").split(".") ?? [];
    const wanted = call.flags.text("api-version");
    const type = requireType(
      (await call.types()).filter((one) => wanted === undefined || apiVersionOf(one) === wanted),
      word,
    );
    const document = `/openapi/v3/${type.group === "" ? "api" : "apis"}/${apiVersionOf(type)}`;
    const { schemas } = (await call.api.json<{ components: { schemas: Schemas } }>("GET", document)).components;
    let schema = Object.values(schemas).find((one) =>
      one["x-kubernetes-group-version-kind"]?.some(({ group, kind }) => group === type.group && kind === type.kind),
    );
    if (schema === undefined) throw new Error(`the server publishes no schema for ${type.kind}`);
    call.print(`${type.group && `GROUP:      ${type.group}\n`}KIND:       ${type.kind}\nVERSION:    ${type.version}\n`);
    for (const name of path) {
      schema = ownValue(layersOf(schema, schemas).at(-1)?.properties, name);
      if (schema === undefined) throw new Error(`field "${name}" does not exist`);
    }
    const values = schema.enum === undefined ? "" : ["ENUM:", ...schema.enum.map((value) => value || '""')].join("\n    ");
    if (path.length > 0) call.print(`FIELD: ${path.at(-1)} <${typeName(schema, schemas)}>\n${values}\n`);
    const description = layersOf(schema, schemas)
      .map((layer) => (layer.description ? `${layer.description}\n` : ""))
      .join("");
    const fields = formatFields(schema, schemas, call.flags.is("recursive"), []);
    call.print(`DESCRIPTION:\n${wrap(description || "<empty>")}\n${fields && `FIELDS:\n${fields}`}`);
  },
};

/** The schema, and those that it refers to or holds as elements. The last one has the fields. */
function layersOf(schema: Schema, schemas: Schemas): Schema[] {
  const inner =
    schema.$ref === undefined
      ? (schema.items ?? schema.additionalProperties ?? schema.allOf?.[0])
      : schemas[schema.$ref.replace(/.*\//, "")];
  return inner && schema.properties === undefined ? [schema, ...layersOf(inner, schemas)] : [schema];
}

function typeName({ items, additionalProperties, allOf, properties, $ref, type }: Schema, schemas: Schemas): string {
  if (items) return `[]${typeName(items, schemas)}`;
  if (additionalProperties) return `map[string]${typeName(additionalProperties, schemas)}`;
  if (allOf?.[0] && properties === undefined) return typeName(allOf[0], schemas);
  const resolved = ($ref === undefined ? type : schemas[$ref.replace(/.*\//, "")]?.type) ?? "object";
  return resolved === "object" ? ($ref?.replace(/.*\./, "") ?? "Object") : resolved;
}

function formatFields(schema: Schema, schemas: Schemas, isRecursive: boolean, ancestors: readonly Schema[]): string {
  const struct = layersOf(schema, schemas).at(-1) ?? schema;
  if (ancestors.includes(struct)) return "";
  const indent = "  ".repeat(ancestors.length + 1);
  const fields = sortedEntries(struct.properties).map(([name, field]) => {
    const values = field.enum?.slice(0, enumValuesShown + 1).map((value, index) => (index === enumValuesShown ? "...." : value || '""'));
    const title = `${indent}${name}\t<${typeName(field, schemas)}>${struct.required?.includes(name) ? " -required-" : ""}\n`;
    const body = isRecursive
      ? formatFields(field, schemas, true, [...ancestors, struct])
      : `${wrap(field.description || "<no description>")}\n\n`;
    return title + (values === undefined ? "" : `${indent}enum: ${values.join(", ")}\n`) + body;
  });
  return fields.join("");
}

function wrap(text: string): string {
  const longLine = new RegExp(`(?=.{${textWidth + 1}})(.{0,${textWidth - 1}}\\S|\\S+) +`, "gy");
  return text
    .split("\n")
    .map((line) => line.replace(longLine, "$1\n"))
    .join("\n")
    .replace(/^/gm, "    ");
}
