// The formats of -o that print whole objects.
import { parseAPIVersion } from "@lenj/apimachinery";
import { cut } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { compileGoTemplate } from "./go-template.js";
import { formatJSON } from "./json.js";
import { compileField, compileTemplate } from "./json-path.js";
import { formatYAML } from "./yaml.js";

type Printable = KubeObject & { readonly items?: readonly KubeObject[] };

/** "deployment.apps/web". */
export function qualifiedName({ apiVersion = "", kind = "", metadata }: KubeObject): string {
  const { group } = parseAPIVersion(apiVersion);
  return `${kind.toLowerCase()}${group && `.${group}`}/${metadata?.name ?? "<unknown>"}`;
}

export function listOf(items: readonly KubeObject[], metadata = {}): Printable {
  return { apiVersion: "v1", kind: "List", metadata, items };
}

export function withoutManagedFields(object: Printable): Printable {
  if (Array.isArray(object.items)) return { ...object, items: object.items.map(withoutManagedFields) };
  const { managedFields, ...metadata } = object.metadata ?? {};
  return managedFields === undefined ? object : { ...object, metadata };
}

/** Undefined for any other format. */
export function createPrinter(output: string, showManagedFields: boolean): ((object: Printable) => string) | undefined {
  const [format, template] = cut(output, "=");
  const visible = (object: Printable): Printable => (showManagedFields ? object : withoutManagedFields(object));
  let printed = 0;
  if (output === "yaml") return (object) => (printed++ > 0 ? "---\n" : "") + formatYAML(visible(object));
  if (output === "json") return (object) => `${formatJSON(visible(object), "    ")}\n`;
  if (output === "name") return (object) => (object.items ?? [object]).map((item) => `${qualifiedName(item)}\n`).join("");
  if (!/^(jsonpath|go-template)/.test(format)) return undefined;
  if (!template) throw new Error("template format specified but no template given");
  if (format === "jsonpath-as-json") return (object) => `${formatJSON(compileField(template)(object), "    ")}\n`;
  return (format === "jsonpath" ? compileTemplate : compileGoTemplate)(template);
}

/** "go-template-file" and "template" are forms of "go-template". */
export const baseFormat = (format: string): string => format.replace(/-file$/, "").replace(/^template$/, "go-template");
