// Our types beside those that a kube-apiserver describes in its OpenAPI documents: fields, types, defaults, and how they merge.
//
// testdata/kubernetes-types.txt holds the facts. For another version of Kubernetes, save what /openapi/v3 of its server gives for each
// group and version as <path with __ for />_openapi.json and run this test with UPSTREAM_OPENAPI=<folder>: it writes the file anew.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { OpenAPIDocuments } from "@lenj/apimachinery/openapi";
import { createSchemaRegistry } from "@lenj/apimachinery/schema";
import { loadSchemaTable } from "@lenj/proto/testing";
import { builtinResources } from "./index.js";

const facts = new URL("../testdata/kubernetes-types.txt", import.meta.url);

interface Property {
  readonly type?: string;
  readonly format?: string;
  readonly default?: unknown;
  readonly $ref?: string;
  readonly allOf?: readonly Property[];
  readonly items?: Property;
  readonly additionalProperties?: Property;
  readonly [extension: `x-kubernetes-${string}`]: unknown;
}

interface Document {
  readonly components: { readonly schemas: Readonly<Record<string, { readonly properties?: Readonly<Record<string, Property>> }>> };
}

const marks = ["list-type", "list-map-keys", "map-type", "patch-strategy", "patch-merge-key"] as const;

function describeProperty(property: Property): string {
  const ref = property.$ref ?? property.allOf?.[0]?.$ref;
  if (ref !== undefined) return ref.slice(ref.lastIndexOf(".") + 1);
  if (property.items !== undefined) return `[]${describeProperty(property.items)}`;
  if (property.additionalProperties !== undefined) return `map[]${describeProperty(property.additionalProperties)}`;
  return property.format ?? property.type ?? "any";
}

/** "core.v1.Pod.spec PodSpec = {}" */
function describeTypes(documents: readonly Document[]): Map<string, string> {
  const lines = new Map<string, string>();
  for (const { components } of documents) {
    for (const [name, { properties = {} }] of Object.entries(components.schemas)) {
      for (const [field, property] of Object.entries(properties)) {
        const shown = marks.flatMap((mark) => {
          const value = property[`x-kubernetes-${mark}`];
          return value === undefined ? [] : [`${mark}=${String(value)}`];
        });
        const given = property.default === undefined ? [] : [`= ${JSON.stringify(property.default)}`];
        lines.set(
          `${name.replace(/^io\.k8s\.(api|apimachinery\.pkg\.apis)\./, "")}.${field}`,
          [describeProperty(property), ...given, ...shown].join(" "),
        );
      }
    }
  }
  return lines;
}

function readFacts(): Map<string, string> {
  const folder = process.env["UPSTREAM_OPENAPI"];
  if (folder !== undefined) {
    const names = readdirSync(folder).filter((name) => /^(api|apis__.*)__v\d_openapi\.json$/.test(name));
    const types = describeTypes(names.map((name) => JSON.parse(readFileSync(`${folder}/${name}`, "utf8")) as Document));
    writeFileSync(
      facts,
      [...types]
        .map((line) => `${line.join(" ")}\n`)
        .sort()
        .join(""),
    );
  }
  const lines = readFileSync(facts, "utf8").trimEnd().split("\n");
  return new Map(lines.map((line) => [line.slice(0, line.indexOf(" ")), line.slice(line.indexOf(" ") + 1)]));
}

/** What is otherwise here on purpose. */
const exceptions: readonly RegExp[] = [
  // No object of the API: described upstream only because its documents list every type.
  /^meta\.v1\.(WatchEvent|APIResource)\./,
  // A mark that means nothing for a text.
  /\.APIServiceSpec\.caBundle$/,
  // Served by a server of its own upstream.
  /^io\.k8s\.metrics\./,
  // Said upstream although it is what every map is.
  /\.PersistentVolumeClaimStatus\.allocatedResourceStatuses$/,
];

describe("types of the API", () => {
  it("are those of Kubernetes", () => {
    const documents = new OpenAPIDocuments({
      registry: createSchemaRegistry(loadSchemaTable()),
      descriptions: {},
      fingerprint: "test",
      resources: builtinResources,
    });
    const groups = new Set(
      builtinResources.map(({ gvk }) => (gvk.group === "" ? `api/${gvk.version}` : `apis/${gvk.group}/${gvk.version}`)),
    );
    const ours = describeTypes(
      [...groups].map((path) => JSON.parse(new TextDecoder().decode(documents.document(path)?.bytes)) as Document),
    );
    const theirs = readFacts();
    const names = [...new Set([...ours.keys(), ...theirs.keys()])]
      .sort()
      .filter((name) => !exceptions.some((exception) => exception.test(name)));
    const differences = names
      .filter((name) => ours.get(name) !== theirs.get(name))
      .map((name) => `${name}: ${ours.get(name) ?? "missing"}, upstream ${theirs.get(name) ?? "missing"}`);
    expect(differences).toEqual([]);
    expect(names.length).toBeGreaterThan(2_000);
  });
});
