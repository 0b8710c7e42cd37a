// The requests that both servers get. A scenario stores one valid object, tries its variants as dry runs, and deletes it.
import { formatAPIVersion, type ResourceDeclaration, stringifyExactJSON } from "@lenj/apimachinery";
import { createSchemaRegistry, type StructSchema, structuralSchema } from "@lenj/apimachinery/schema";
import { emulatedAPI } from "@lenj/apiserver/emulation";
import { kubernetesRelease, SeededRandom } from "@lenj/base";
import type { Emulation } from "@lenj/component-base/emulation";
import { basesOf, widgetDefinition, widgetSchema } from "./bases.js";
import { comparedEmulation } from "./emulation.js";
import { type Base, formatPath, type Manifest, mergePatch, mutationsOf } from "./mutations.js";
import { fieldFilter } from "./scope.js";

export interface Request {
  /** Unique in a run: kind, base, verb and mutation. */
  readonly id: string;
  readonly method: string;
  readonly url: string;
  readonly contentType: string;
  readonly body: string;
  /** The whole object that the request asks for. */
  readonly object?: Manifest;
}

export interface Scenario {
  /** `Kind.group/version`. */
  readonly kind: string;
  readonly schema: StructSchema;
  /** Of the stored object. */
  readonly url: string;
  /** What must exist first. The responses are not compared. */
  readonly prerequisites: readonly Request[];
  /** Dry runs while the object does not exist, in any order. */
  readonly absent: readonly Request[];
  /** Real writes, in order. */
  readonly before: readonly Request[];
  /** Dry runs against the stored object, in any order. */
  readonly probes: readonly Request[];
  readonly after: readonly Request[];
  /** How many variants of the base the probes try. */
  readonly cases: number;
}

export interface ScenarioOptions {
  readonly seed: number;
  /** Kinds by name, in any case. Empty: all. */
  readonly kinds: readonly string[];
  /** Try each variant with update, patch and apply, instead of letting the seed pick. */
  readonly allVerbs: boolean;
}

/** Stands in a body for the stored object's resourceVersion, which each server has for itself. */
export const currentVersion = "(current resourceVersion)";

type Resource = Pick<ResourceDeclaration, "gvk" | "plural" | "scope" | "verbs"> & {
  readonly schema: StructSchema;
  readonly hasStatus: boolean;
};

const contentTypes = {
  create: "application/json",
  update: "application/json",
  patch: "application/merge-patch+json",
  apply: "application/apply-patch+yaml",
} as const;
type Verb = keyof typeof contentTypes;

export function generateScenarios(options: ScenarioOptions, emulation: Emulation = comparedEmulation(kubernetesRelease)): Scenario[] {
  const all = servedResources(emulation);
  const isNamed = (name: string, { gvk }: Resource): boolean => name.toLowerCase() === gvk.kind.toLowerCase();
  const unknown = options.kinds.find((name) => !all.some((resource) => isNamed(name, resource)));
  if (unknown !== undefined)
    throw new Error(`Unknown kind ${JSON.stringify(unknown)}. Kinds: ${all.map(({ gvk }) => gvk.kind).join(", ")}`);
  return all
    .filter((resource) => options.kinds.length === 0 || options.kinds.some((name) => isNamed(name, resource)))
    .flatMap((resource) => {
      const tried = new Set<string>();
      return basesOf(kindOf(resource)).map((base) => scenarioOf(resource, base, { ...options, tried }));
    });
}

/** Every built-in kind that can be created, and one custom resource. */
function servedResources(emulation: Emulation): Resource[] {
  const { declarations, schemaTable } = emulatedAPI(emulation, {});
  const schemas = createSchemaRegistry(schemaTable);
  const builtin = declarations
    .filter(({ verbs }) => verbs.includes("create"))
    .map((declaration) => ({
      ...declaration,
      schema: schemas.kind(declaration.gvk) as StructSchema,
      hasStatus: declaration.subresources.some(({ name }) => name === "status"),
    }));
  const gvk = { group: "lenj.example", version: "v1", kind: "Widget" };
  const objectMeta = schemas.type("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta") as StructSchema;
  const schema = structuralSchema(widgetSchema, { gvk, objectMeta });
  return [...builtin, { gvk, plural: "widgets", scope: "Namespaced", verbs: ["create", "update"], schema, hasStatus: true }];
}

const kindOf = ({ gvk }: Resource): string => `${gvk.kind}.${gvk.group}/${gvk.version}`;

function scenarioOf(resource: Resource, base: Base, options: ScenarioOptions & { readonly tried: Set<string> }): Scenario {
  const { gvk, plural, schema } = resource;
  const kind = kindOf(resource);
  const apiVersion = formatAPIVersion(gvk.group, gvk.version);
  // A namespace for each kind keeps quotas and limit ranges away from the other kinds.
  const namespace = `lenj-${plural}-${gvk.group.split(".")[0] || "core"}-${gvk.version}`;
  const scope = resource.scope === "Namespaced" ? `/namespaces/${namespace}` : "";
  const collection = `/${gvk.group === "" ? "api" : "apis"}/${apiVersion}${scope}/${plural}`;
  const isStored = resource.verbs.includes("update");
  const name = base.name ?? `lenj-${base.title}`;
  const url = `${collection}/${name}`;
  const metadata = isStored || gvk.kind === "Binding" ? { name, ...(base.object["metadata"] as object) } : {};
  const manifest: Manifest = {
    apiVersion,
    kind: gvk.kind,
    ...JSON.parse(JSON.stringify(base.object).replaceAll("(namespace)", namespace)),
    metadata,
  };
  const withStatus = base.status === undefined ? manifest : { ...manifest, status: base.status };

  const write = (verb: Verb, what: string, object: Manifest, { dryRun = true, subresource = "", from = manifest } = {}): Request => {
    const versioned = { ...object, metadata: { resourceVersion: currentVersion, ...(object["metadata"] as object) } };
    const body = verb === "patch" ? mergePatch(from, object) : verb === "update" ? versioned : object;
    return {
      id: `${kind} ${base.title} ${verb}${subresource} ${what}`,
      method: { create: "POST", update: "PUT", patch: "PATCH", apply: "PATCH" }[verb],
      url: `${verb === "create" ? collection : url + subresource}?fieldManager=${verb}${verb === "apply" ? "&force=true" : ""}${dryRun ? "&dryRun=All" : ""}`,
      contentType: contentTypes[verb],
      body: stringifyExactJSON(body),
      object,
    };
  };
  const real = { dryRun: false };
  const plain = (method: string, what: string): Request => ({
    id: `${kind} ${base.title} ${what}`,
    method,
    url,
    contentType: "",
    body: "",
  });
  const withMetadata = (more: object): Manifest => ({ ...manifest, metadata: { ...metadata, ...more } });

  // A seed of its own for each kind, so that a filtered run sends the same requests as a full one.
  const random = new SeededRandom([...kind].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) >>> 0, options.seed));
  const updateVerbs = (): Verb[] => {
    const verbs: Verb[] = ["update", "patch", "apply"];
    return options.allVerbs ? verbs : [verbs[random.below(verbs.length)] as Verb];
  };
  const mutations = mutationsOf(schema, withStatus, fieldFilter(gvk.kind)).filter(({ path, change }) => {
    const key = `${formatPath(path)} ${change}`;
    // Fields near the top depend on each other, so each base tries them again.
    const isNew = !options.tried.has(key) || (path.length <= 2 && path[0] !== "metadata");
    options.tried.add(key);
    return isNew;
  });
  const creates: Request[] = [];
  const updates: Request[] = [];
  for (const { path, change, object } of mutations) {
    const what = `${formatPath(path)} ${change}`;
    if (path[0] === "status" && resource.hasStatus) {
      updates.push(...updateVerbs().map((verb) => write(verb, what, object, { subresource: "/status", from: withStatus })));
      continue;
    }
    const { status: _status, ...rest } = object;
    const sent = resource.hasStatus ? rest : object;
    creates.push(write("create", what, sent));
    // Updates of deep fields mostly repeat the verdict of the create, so the seed picks some of them.
    const isPicked = options.allVerbs || path.length <= 2 || random.below(path.length) === 0;
    if (isStored && isPicked) updates.push(...updateVerbs().map((verb) => write(verb, what, sent)));
  }

  const post = (to: string, object: object): Request => ({
    ...plain("POST", "setup"),
    url: to,
    contentType: contentTypes.create,
    body: JSON.stringify(object),
  });
  const prerequisites = [
    ...(scope === "" ? [] : [post("/api/v1/namespaces", { metadata: { name: namespace } })]),
    ...(gvk.kind === "Widget" ? [post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", widgetDefinition)] : []),
  ];
  const common = { kind, schema, url, prerequisites, cases: mutations.length + 1 };
  if (!isStored) return { ...common, absent: [write("create", "base", manifest), ...creates], before: [], probes: [], after: [] };
  const relabelled = withMetadata({ labels: { changed: "yes" }, annotations: { changed: "yes" } });
  const statusWrites =
    resource.hasStatus && base.status !== undefined ? [write("patch", "base", withStatus, { ...real, subresource: "/status" })] : [];
  return {
    ...common,
    before: [write("create", "base", withStatus, real), ...statusWrites, plain("GET", "get")],
    probes: [
      ...updates,
      write("create", "of what exists", manifest),
      ...(resource.hasStatus ? [write("patch", "metadata", relabelled, { subresource: "/status" })] : []),
      ...(resource.hasStatus ? [write("apply", "everything", { ...withStatus, ...relabelled }, { subresource: "/status" })] : []),
    ],
    after: [
      write("update", "metadata", relabelled, real),
      write("apply", "base", withMetadata({ labels: { applied: "yes" } }), real),
      plain("GET", "get again"),
      plain("DELETE", "delete"),
    ],
    absent: [
      ...creates,
      write("create", "with a resourceVersion", withMetadata({ resourceVersion: "812" })),
      write("apply", "of what does not exist", withStatus),
      write("apply", "of an export", withMetadata({ resourceVersion: "812" })),
      write("update", "of what does not exist", withMetadata({ resourceVersion: "" })),
    ],
  };
}
