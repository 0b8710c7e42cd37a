// Reduces a server's discovery and OpenAPI documents to lines that can be compared. Descriptions are left out, and so are the
// deprecated /watch/ paths, which Lenj's OpenAPI does not list.
import { canonicalJSON } from "@lenj/base";

/** Returns the document at a path. "/api" and "/apis" are in the legacy form, and with "?aggregated" in the aggregated one. */
export type GetDocument = (path: string) => Promise<unknown>;

interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly $ref?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly allOf?: readonly Schema[];
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly [extension: `x-kubernetes-${string}`]: unknown;
}

interface OpenAPI {
  readonly paths: Readonly<Record<string, object>>;
  readonly definitions?: Readonly<Record<string, Schema>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

interface GroupList {
  readonly groups: readonly { name: string; versions: { groupVersion: string }[]; preferredVersion: { version: string } }[];
}

interface Aggregated {
  readonly items: readonly {
    metadata: { name?: string };
    versions: { version: string; resources: { resource: string; subresources?: object[] }[] }[];
  }[];
}

/** `isServed` selects the groups and versions to read. OpenAPI v2 adds only the lines in which it differs from v3. */
export async function readFacts(get: GetDocument, isServed: (groupVersion: string) => boolean = () => true): Promise<Set<string>> {
  const facts: string[] = [];
  const paths = ["api/v1"];
  for (const { name, versions, preferredVersion } of ((await get("/apis")) as GroupList).groups) {
    const served = versions.map(({ groupVersion }) => groupVersion).filter(isServed);
    if (served.length > 0) facts.push(`group ${name} ${served} prefers ${preferredVersion.version}`);
    paths.push(...served.map((groupVersion) => `apis/${groupVersion}`));
  }
  for (const root of ["/api", "/apis"])
    for (const { metadata, versions } of ((await get(`${root}?aggregated`)) as Aggregated).items)
      for (const { version, resources } of versions.filter((one) => isServed(`${metadata.name}/${one.version}`)))
        facts.push(
          ...resources.map(({ resource, subresources = [], ...rest }) =>
            `aggregated ${metadata.name ?? ""}/${version}/${resource} ${brief(rest)} ${subresources.map(brief).sort()}`.trim(),
          ),
        );
  const v3 = new Set<string>();
  for (const path of paths) {
    const { resources } = (await get(`/${path}`)) as { resources: { name: string }[] };
    facts.push(...resources.map(({ name, ...rest }) => `resource ${path}/${name} ${brief(rest)}`));
    for (const fact of describeOpenAPI((await get(`/openapi/v3/${path}`)) as OpenAPI)) v3.add(fact);
  }
  const v2 = new Set(describeOpenAPI((await get("/openapi/v2")) as OpenAPI));
  return new Set([
    ...facts,
    ...v3,
    ...[...v2].filter((fact) => !v3.has(fact)).map((fact) => `only-v2 ${fact}`),
    ...[...v3].filter((fact) => !v2.has(fact) && !fact.startsWith("default ")).map((fact) => `only-v3 ${fact}`),
  ]);
}

const brief = (value: object): string => canonicalJSON(value).replaceAll('"', "");

function describeOpenAPI({ paths, definitions, components }: OpenAPI): string[] {
  const methodsOf = (item: object): string[] => Object.keys(item).filter((key) => key !== "parameters");
  return [
    ...Object.entries(paths)
      .filter(([path]) => !path.includes("/watch/"))
      .map(([path, item]) => `path ${path} ${methodsOf(item).sort()}`),
    ...Object.entries(definitions ?? components?.schemas ?? {}).flatMap(([type, { properties = {}, required = [] }]) =>
      Object.entries(properties).flatMap(([field, schema]) => {
        const name = `${type.replace(/^io\.k8s\.(api|.*\.apis)\./, "")}.${field}`;
        const marks = ["list-type", "list-map-keys", "map-type", "patch-strategy", "patch-merge-key"].flatMap((mark) =>
          schema[`x-kubernetes-${mark}`] === undefined ? [] : `${mark}=${schema[`x-kubernetes-${mark}`]}`,
        );
        const values = schema.enum ?? schema.items?.enum;
        // Each field that is held by value has its zero value as the default.
        const hasDefault = !["", "{}", '""', "0", "false"].includes(JSON.stringify(schema.default) ?? "");
        return [
          ["field", name, typeOf(schema), ...(required.includes(field) ? ["required"] : []), ...marks].join(" "),
          ...(hasDefault ? [`default ${name} ${JSON.stringify(schema.default)}`] : []),
          ...(values === undefined ? [] : [`enum ${name} ${values.toSorted()}`]),
        ];
      }),
    ),
  ];
}

function typeOf(schema: Schema): string {
  const ref = schema.$ref ?? schema.allOf?.[0]?.$ref;
  if (ref !== undefined) return ref.slice(ref.lastIndexOf(".") + 1);
  if (schema.items !== undefined) return `[]${typeOf(schema.items)}`;
  if (schema.additionalProperties !== undefined) return `map[]${typeOf(schema.additionalProperties)}`;
  return schema.format ?? schema.type ?? "any";
}
