// OpenAPI v3: one document per group and version, built when first asked for, and the index that names them with their hashes.
//
// Owns:  the documents built so far.
// O4. A document's hash is a function of its inputs (schema table, resources), so the index needs no document.
// O5. Documents of groups whose resources did not change survive `replace`.
// O6. A document is joined from one encoded fragment per resource. Those of the v2 document are kept as long as their resource is.
// Source: k8s.io/kube-openapi pkg/handler3; https://kubernetes.io/docs/concepts/overview/kubernetes-api/#openapi-v3.

import { finishSteps, getOrInsert, type Steps } from "@lenj/base";
import { type Bytes, concatBytes, decodeUTF8 } from "@lenj/base/bytes";
import { createHash } from "@lenj/base/hash";
import { formatAPIVersion, type GroupVersionKind } from "../meta/object.js";
import type { DescriptionTable } from "../schema/table.js";
import type { SchemaRegistry, StructSchema } from "../schema/types.js";
import { customDefinitions, customName } from "./custom.js";
import { type DocumentForm, swaggerForms, v3Form } from "./forms.js";
import { groupWord, type OpenAPIResource, type PathItem, resourcePaths, tagOf } from "./paths.js";
import { collectSchemas, type OpenAPISchema } from "./schemas.js";
import type { SharedParameters, SwaggerDocument } from "./swagger.js";

export interface OpenAPIOptions {
  readonly registry: SchemaRegistry;
  readonly descriptions: DescriptionTable;
  /** Names the content of registry and descriptions; part of every hash. */
  readonly fingerprint: string;
  readonly resources: readonly OpenAPIResource[];
}

export interface OpenAPIDocument {
  /** JSON, UTF-8. */
  readonly bytes: Bytes;
  /** SHA-512 in upper-case hex. */
  readonly hash: string;
}

export interface OpenAPIIndex {
  readonly paths: Readonly<Record<string, { readonly serverRelativeURL: string }>>;
}

interface GroupEntry {
  readonly resources: readonly OpenAPIResource[];
  readonly hash: string;
  bytes: Bytes | undefined;
}

export class OpenAPIDocuments {
  readonly #options: Omit<OpenAPIOptions, "resources">;
  #groups: ReadonlyMap<string, GroupEntry> = new Map();
  readonly #fragments = { json: new WeakMap<OpenAPIResource, Fragment>(), protobuf: new WeakMap<OpenAPIResource, Fragment>() };
  #index: OpenAPIIndex = { paths: {} };

  constructor({ resources, ...options }: OpenAPIOptions) {
    this.#options = options;
    this.replace(resources);
  }

  /** Body of `GET /openapi/v3`. Keys are "api/v1", "apis/apps/v1"…, in the order of the resources. */
  index(): OpenAPIIndex {
    return this.#index;
  }

  /** `key` as in the index. */
  document(key: string): OpenAPIDocument | undefined {
    return finishSteps(this.buildDocument(key));
  }

  /** The same in steps. */
  *buildDocument(key: string): Steps<OpenAPIDocument | undefined> {
    const entry = this.#groups.get(key);
    if (entry === undefined) return undefined;
    // The document is kept, so its fragments need not be.
    entry.bytes ??= concatBytes(yield* this.#build(new Map([[key, entry]]), v3Form, new WeakMap()));
    return { bytes: entry.bytes, hash: entry.hash };
  }

  /** Does the expensive part of `replace` in steps, and changes nothing. */
  *prepare(resources: readonly OpenAPIResource[]): Steps<void> {
    for (const resource of resources) {
      factsHash(resource);
      yield;
    }
  }

  /** Takes a new list of resources, after a custom resource definition came or went. */
  replace(resources: readonly OpenAPIResource[]): void {
    const byKey = new Map<string, OpenAPIResource[]>([["version", []]]);
    for (const resource of resources) {
      const key = groupKey(resource.gvk);
      getOrInsert(byKey, key, () => []).push(resource);
    }
    const groups = new Map<string, GroupEntry>();
    for (const [key, list] of byKey) {
      const hash = this.#hash(list);
      const old = this.#groups.get(key);
      groups.set(key, { resources: list, hash, bytes: old?.hash === hash ? old.bytes : undefined });
    }
    this.#groups = groups;
    this.#index = {
      paths: Object.fromEntries([...groups].map(([key, { hash }]) => [key, { serverRelativeURL: `/openapi/v3/${key}?hash=${hash}` }])),
    };
  }

  /** Everything in one document of the older form. Large and not kept: the caller keeps what it makes of it. */
  swagger(): SwaggerDocument {
    return JSON.parse(decodeUTF8(concatBytes(finishSteps(this.buildSwagger("json"))))) as SwaggerDocument;
  }

  /** The same in steps, as encoded pieces. It shows the resources as of this call; only those that are new are encoded. */
  buildSwagger(encoding: keyof typeof swaggerForms): Steps<Uint8Array[]> {
    return this.#build(this.#groups, swaggerForms[encoding], this.#fragments[encoding]);
  }

  /** One hash over the documents of all groups. */
  hash(): string {
    return createHash("sha512").update(JSON.stringify(this.#index)).digest("hex").toUpperCase();
  }

  #hash(resources: readonly OpenAPIResource[]): string {
    const text = JSON.stringify([formatVersion, this.#options.fingerprint, resources.map(factsHash)]);
    return createHash("sha512").update(text).digest("hex").toUpperCase();
  }

  /** The endpoints of the groups' resources and the closed set of types that they refer to. */
  *#build(groups: ReadonlyMap<string, GroupEntry>, form: DocumentForm, kept: WeakMap<OpenAPIResource, Fragment>): Steps<Uint8Array[]> {
    const { registry, descriptions } = this.#options;
    const fragments: Fragment[] = [];
    for (const [key, { resources }] of groups) {
      fragments.push(yield* fragmentOf(form, groupPath(key, resources), key === "version" ? versionSchemas : {}));
      for (const resource of resources) {
        const fragment = kept.get(resource) ?? (yield* this.#describe(form, resource));
        kept.set(resource, fragment);
        fragments.push(fragment);
      }
    }
    // A built-in type keeps its name, whatever a CRD is called.
    const custom = new Map(fragments.flatMap(({ schemas }) => schemas.filter(([name]) => registry.type(name) === undefined)));
    const roots = new Set(fragments.flatMap(({ references }) => references.filter((name) => !custom.has(name))));
    const versions = [...groups.values()].flatMap(({ resources }) => resources[0]?.gvk ?? []);
    const shared = yield* collectSchemas({ registry, descriptions, refPrefix, extraKinds: (type) => kindsOfType(type, versions) }, roots);
    const schemas: Uint8Array[] = [];
    for (const [name, schema] of Object.entries(shared)) {
      yield;
      schemas.push(form.schema(name, schema));
    }
    yield;
    const paths = [...new Map(fragments.flatMap((fragment) => fragment.paths))].sort(([a], [b]) => (a < b ? -1 : 1));
    const parameters: SharedParameters = new Map();
    for (const fragment of fragments) {
      yield;
      for (const [name, parameter] of fragment.parameters) parameters.set(name, parameter);
    }
    return form.join(
      paths.map(([, bytes]) => bytes),
      [...schemas, ...custom.values()],
      parameters,
    );
  }

  *#describe(form: DocumentForm, resource: OpenAPIResource): Steps<Fragment> {
    if (resource.definition !== undefined) {
      const nameOf = (gvk: GroupVersionKind): string =>
        gvk.group === resource.gvk.group ? customName(gvk) : "io.k8s.api.autoscaling.v1.Scale";
      return yield* fragmentOf(form, [...resourcePaths(resource, nameOf)], customDefinitions(resource));
    }
    const named: string[] = [];
    const nameOf = (gvk: GroupVersionKind): string => {
      const name = this.#options.registry.kind(gvk)?.name ?? customName(gvk);
      named.push(name);
      return name;
    };
    const fragment = yield* fragmentOf(form, [...resourcePaths(resource, nameOf)], {});
    return { ...fragment, references: [...new Set([...fragment.references, ...named])] };
  }
}

/** What one resource adds to a document, encoded. */
interface Fragment {
  readonly paths: readonly (readonly [string, Uint8Array])[];
  readonly schemas: readonly (readonly [string, Uint8Array])[];
  readonly parameters: SharedParameters;
  /** Names of the schemas that it refers to. */
  readonly references: readonly string[];
}

function* fragmentOf(form: DocumentForm, items: readonly [string, PathItem][], custom: Record<string, OpenAPISchema>): Steps<Fragment> {
  const parameters: SharedParameters = new Map();
  const references = new Set<string>();
  addReferences([items, custom], references);
  yield;
  const paths = items.map(([path, item]) => [path, form.path(path, item, parameters)] as const);
  yield;
  const schemas = Object.entries(custom).map(([name, schema]) => [name, form.schema(name, schema)] as const);
  yield;
  return { paths, schemas, parameters, references: [...references] };
}

const factsHashes = new WeakMap<OpenAPIResource, string>();

/** Of everything that the documents say of a resource. Definitions can be large, and stay as they are while others come and go. */
function factsHash(resource: OpenAPIResource): string {
  return getOrInsert(factsHashes, resource, () => {
    const { gvk, listKind, plural, scope, verbs, subresources, returnsDeletedObject, definition, selectableFields = [] } = resource;
    const endpoints = subresources.map((subresource) => [subresource.name, subresource.gvk, subresource.verbs]);
    const custom = definition === undefined ? null : [definition, selectableFields.map(({ label }) => label)];
    const facts = [gvk, listKind, plural, scope, verbs, endpoints, returnsDeletedObject === true, custom];
    return createHash("sha512").update(JSON.stringify(facts)).digest("base64");
  });
}

/** Raised when the form of the documents changes, so that clients drop what they cached. */
const formatVersion = 2;
const refPrefix = "#/components/schemas/";
const metaPackage = "io.k8s.apimachinery.pkg.apis.meta.v1";

function groupKey({ group, version }: GroupVersionKind): string {
  return `${group === "" ? "api" : "apis"}/${formatAPIVersion(group, version)}`;
}

const versionInfo = "io.k8s.apimachinery.pkg.version.Info";
const versionFields = "major minor gitVersion gitCommit gitTreeState buildDate goVersion compiler platform".split(" ");
const emulationFields = "emulationMajor emulationMinor minCompatibilityMajor minCompatibilityMinor".split(" ");
const versionSchemas = {
  [versionInfo]: {
    type: "object",
    required: versionFields,
    properties: Object.fromEntries([...versionFields, ...emulationFields].map((name) => [name, { type: "string" }])),
  },
};

/** The discovery document of the group and version itself; without resources, /version. */
function groupPath(key: string, resources: readonly OpenAPIResource[]): [string, PathItem][] {
  const gvk = resources[0]?.gvk;
  const content = { schema: { $ref: `${refPrefix}${gvk ? `${metaPackage}.APIResourceList` : versionInfo}` } };
  const version = gvk?.version.replace(/^./, (letter) => letter.toUpperCase());
  const get = {
    description: gvk ? "Lists the resources of this group and version." : "Gets the version of the server.",
    operationId: gvk ? `get${groupWord(gvk.group)}${version}APIResources` : "getVersion",
    responses: {
      200: { description: "OK", content: { "application/json": content, ...(gvk && { "application/yaml": content }) } },
      401: { description: "Unauthorized" },
    },
    tags: [gvk ? tagOf(gvk) : key],
  };
  return [[`/${key}/`, { get }]];
}

/** Options and events travel in the group of the resource they are about. */
function kindsOfType(type: StructSchema, versions: readonly GroupVersionKind[]): readonly GroupVersionKind[] {
  if (type.gvk !== undefined || !type.typeMeta || !type.name.startsWith(`${metaPackage}.`)) return [];
  const core = { group: "", version: "v1", kind: type.goName };
  if (type.goName !== "DeleteOptions") return [core];
  return [core, ...versions.filter(({ group }) => group !== "").map(({ group, version }) => ({ ...core, group, version }))];
}

function addReferences(value: unknown, references: Set<string>): void {
  if (typeof value !== "object" || value === null) return;
  const reference = (value as OpenAPISchema)["$ref"];
  if (typeof reference === "string") references.add(reference.slice(refPrefix.length));
  for (const child of Object.values(value)) addReferences(child, references);
}
