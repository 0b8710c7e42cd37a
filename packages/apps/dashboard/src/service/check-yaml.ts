// Finds the problems of an editor's text: its syntax, and its objects against the cluster's OpenAPI schemas. It sends only GET requests.
import { isJSONObject, type JSONObject } from "@lenj/apimachinery";
import { parseYAMLDocuments, type YAMLDocument, YAMLError } from "@lenj/apimachinery/yaml";
import { isNotFound } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { type RawTransport, readBody } from "@lenj/client/raw/transport";
import { checkValue, type Path, type Schema, type Schemas, type Violation } from "../model/schema-check.js";
import { createLineFinder } from "../model/yaml-lines.js";
import type { Problem } from "../protocol/reads.js";

const problemsMax = 50;
const builtInName = /^io\.k8s\.(api|apiextensions-apiserver|apimachinery|kube-aggregator)\./;

/** The fields that are read of a CRD, which may be incomplete. */
interface Definition {
  readonly group?: string;
  readonly names?: { readonly kind?: string };
}

export async function checkYAML(transport: RawTransport, text: string, signal: AbortSignal): Promise<Problem[]> {
  let documents: YAMLDocument[];
  try {
    documents = parseYAMLDocuments(text);
  } catch (error) {
    if (error instanceof YAMLError) return [toProblem(error.message)];
    throw error;
  }
  const objects = documents.flatMap(({ value, line }) => objectsIn(value).map((found) => ({ ...found, line })));
  const defined = objects.flatMap(({ object }) => (object["kind"] === "CustomResourceDefinition" ? (object["spec"] as Definition) : []));
  const problems = documents.flatMap(({ duplicates }) => duplicates.map(toProblem));
  const lineOf = createLineFinder(text);
  // Read again for each text, because a CRD can change at any time.
  const schemasByVersion = new Map<string, Schemas>();
  for (const { object, path, line } of objects) {
    const [apiVersion, kind] = [String(object["apiVersion"]), object["kind"]];
    // The cluster learns this kind only when the text is applied.
    if (defined.some((spec) => spec?.names?.kind === kind && apiVersion.startsWith(`${spec?.group}/`))) continue;
    const schemas = schemasByVersion.get(apiVersion) ?? (await readSchemas(transport, apiVersion, signal));
    schemasByVersion.set(apiVersion, schemas);
    for (const found of checkObject(object, schemas))
      problems.push({ line: lineOf(line, [...path, ...found.path]), message: found.message });
  }
  return problems.sort((a, b) => a.line - b.line).slice(0, problemsMax);
}

function toProblem(text: string): Problem {
  const [, line = "1", message = text] = /^(?:yaml: )?(?:line (\d+): )?(.*)$/s.exec(text) ?? [];
  return { line: Number(line), message };
}

/** A document with neither apiVersion nor kind, such as an experiment, is not an object. */
function objectsIn(value: unknown, path: Path = []): { object: JSONObject; path: Path }[] {
  if (!isJSONObject(value) || !("apiVersion" in value || "kind" in value)) return [];
  if (value["kind"] !== "List" || !Array.isArray(value["items"])) return [{ object: value, path }];
  return value["items"].flatMap((item, index) => objectsIn(item, [...path, "items", index]));
}

/** Empty if the cluster does not serve the version. */
async function readSchemas(transport: RawTransport, apiVersion: string, signal: AbortSignal): Promise<Schemas> {
  // The text becomes part of a URL.
  if (!/^([a-z\d][a-z\d.-]*\/)?[a-z\d-]+$/.test(apiVersion)) return {};
  try {
    const response = await getRaw(transport, { path: `/openapi/v3/${apiVersion.includes("/") ? "apis" : "api"}/${apiVersion}`, signal });
    return (JSON.parse(await readBody(response)) as { components?: { schemas?: Schemas } }).components?.schemas ?? {};
  } catch (error) {
    if (isNotFound(error)) return {};
    throw error;
  }
}

function checkObject(object: JSONObject, schemas: Schemas): Violation[] {
  const { apiVersion, kind } = object;
  if (!apiVersion || !kind) return [{ path: [], message: `missing required field "${kind ? "apiVersion" : "kind"}"` }];
  if (Object.keys(schemas).length === 0)
    return [{ path: ["apiVersion"], message: `the cluster does not serve apiVersion ${JSON.stringify(apiVersion)}` }];
  const isOfKind = (schema: Schema): boolean | undefined =>
    schema["x-kubernetes-group-version-kind"]?.some(
      (one) => one.kind === kind && (one.group && `${one.group}/`) + one.version === apiVersion,
    );
  const [name = "", schema] = Object.entries(schemas).find(([, one]) => isOfKind(one)) ?? [];
  if (schema === undefined)
    return [{ path: ["kind"], message: `unknown kind ${JSON.stringify(kind)} in apiVersion ${JSON.stringify(apiVersion)}` }];
  return checkValue(object, schema, { schemas, isCustom: !builtInName.test(name) });
}
