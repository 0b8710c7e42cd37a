// Resolves TYPE NAME, TYPE/NAME, selectors and -f to objects.
import { parseLabelSelector } from "@lenj/apimachinery";
import { isNotFound, type KubeObject, resources } from "@lenj/client";
import { quote } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import type { Address, Query } from "./api.js";
import { type Manifest, readManifests } from "./manifests.js";
import { expandTypes, type ResourceType, requireType, typeOfObject } from "./resource-types.js";

/** One object, or a collection if it has no name. */
export interface Reference extends Address {
  readonly type: ResourceType;
  readonly source?: string;
}

export interface Target<T = KubeObject> extends Reference {
  readonly name: string;
  readonly object: T;
}

export function selectorQuery({ flags }: Invocation): Query {
  return { labelSelector: flags.text("selector"), fieldSelector: flags.text("field-selector") };
}

/** With `selectsAll`, a type without names means all its objects. */
export async function resolveReferences(call: Invocation, args = call.args, selectsAll = false): Promise<Reference[]> {
  const { flags } = call;
  if (call.hasManifests) {
    if (args.length > 0) throw new Error("when paths, URLs, or stdin is provided as input, you may not specify resource arguments as well");
    if (flags.has("field-selector")) throw new Error("--field-selector cannot be combined with -f");
    const targets = await manifestTargets(call);
    if (targets.some(({ name }) => name === "")) throw new Error("resource name may not be empty");
    return targets.map((target) => ({ ...target, subresource: flags.text("subresource") }));
  }
  const [first, ...names] = args;
  if (first === undefined) throw new Error("you must name the objects: TYPE NAME, TYPE/NAME or -f FILE");
  const types = await call.types();
  const hasSelector = Object.values(selectorQuery(call)).some((selector) => selector !== undefined);
  if (hasSelector && flags.is("all")) throw new Error("cannot set --all and --selector at the same time");
  const isSelection = hasSelector || flags.is("all");
  const refer = (type: ResourceType, name?: string): Reference => {
    if (name === undefined && !isSelection && !selectsAll) throw new Error("resource(s) were provided, but no name was specified");
    if (name !== undefined) checkName(name);
    if (name && isSelection) throw new Error("name cannot be provided when a selector is specified");
    if (name && type.namespaced && call.scope === undefined)
      throw new Error("a resource cannot be retrieved by name across all namespaces");
    return { type, name, namespace: type.namespaced ? call.scope : undefined, subresource: flags.text("subresource") };
  };
  if (!args.some((arg) => arg.includes("/")))
    return expandTypes(types, first).flatMap((type) => (names.length === 0 ? [refer(type)] : names.map((name) => refer(type, name))));
  return args.map((arg) => {
    const [type, name, extra] = arg.split("/");
    if (name === undefined)
      throw new Error(
        "there is no need to specify a resource type as a separate argument when passing arguments in resource/name form (e.g. 'kubectl get resource/<resource_name>' instead of 'kubectl get resource resource/<resource_name>'",
      );
    if (extra !== undefined) throw new Error("arguments in resource/name form may not have more than one slash");
    if (!type || !name) throw new Error("arguments in resource/name form must have a single resource and name");
    return refer(requireType(types, type), name);
  });
}

/** The object that a flag names as TYPE/NAME. */
export async function flagReference(call: Invocation, flag: string): Promise<Reference & { name: string }> {
  const [type = "", name] = call.flags.require(flag).split("/");
  if (!name) throw new Error(`--${flag} must be in resource/name form`);
  return { type: requireType(await call.types(), type), namespace: call.namespace, name };
}

/** These names would address the whole collection. */
function checkName(name: string): void {
  if (name === "") throw new Error("resource name may not be empty");
  if (name === "." || name === "..") throw new Error(`invalid resource name ${quote(name)}: [may not be '${name}']`);
}

/** The objects of -f as they are written, with their namespace filled in. */
export async function manifestTargets(call: Invocation): Promise<Target[]> {
  if (!call.hasManifests) throw new Error("must specify one of -f and -k");
  const selector = parseLabelSelector(call.flags.text("selector") ?? "");
  const manifests = await readManifests(call);
  const types = await call.types();
  const targets: Target[] = [];
  await call.each(manifests, (manifest) => void targets.push(locateManifest(call, types, manifest)));
  return targets.filter(({ object }) => selector.matches(object.metadata?.labels ?? {}));
}

function locateManifest(call: Invocation, types: readonly ResourceType[], { object, source }: Manifest): Target {
  const { namespace: written, ...metadata } = object.metadata ?? {};
  const name = metadata.name ?? "";
  const type = typeOfObject(types, object);
  if (type === undefined)
    throw new Error(
      `resource mapping not found for name: ${quote(name)} namespace: ${quote(written ?? "")} from ${quote(source)}: no matches for kind "${object.kind}" in version "${object.apiVersion}"\nensure CRDs are installed first`,
    );
  if (!type.namespaced) return { type, name, source, object: { ...object, metadata } };
  const namespace = written || call.namespace;
  if (call.flags.has("namespace") && namespace !== call.namespace)
    throw new Error(
      `the namespace from the provided object "${namespace}" does not match the namespace "${call.namespace}". You must pass '--namespace=${namespace}' to perform this operation.`,
    );
  return { type, name, namespace, source, object: { ...object, metadata: { ...metadata, namespace } } };
}

/** For `catch`: reports a missing namespace instead of the missing object in it. */
export function blameNamespace(call: Invocation, { namespace }: Address): (error: unknown) => Promise<never> {
  return async (error) => {
    if (!isNotFound(error) || namespace === undefined || namespace === "default") throw error;
    const result = await call.api.get({ type: resources.namespaces, name: namespace }).catch((cause: unknown) => cause);
    throw isNotFound(result) ? result : error;
  };
}

export async function fetchReference<T extends KubeObject>(call: Invocation, reference: Reference): Promise<Target<T>[]> {
  const objects =
    reference.name === undefined
      ? await call.api.list<T>(reference, selectorQuery(call))
      : [await call.api.get<T>(reference).catch(blameNamespace(call, reference))];
  return objects.map((object) => ({ ...reference, name: object.metadata?.name ?? "", namespace: object.metadata?.namespace, object }));
}

/** The live objects. Failures to read one are recorded in the invocation. */
export async function fetchTargets<T extends KubeObject>(call: Invocation, args = call.args, selectsAll = false): Promise<Target<T>[]> {
  const targets: Target<T>[] = [];
  await call.each(await resolveReferences(call, args, selectsAll), async (one) => targets.push(...(await fetchReference<T>(call, one))));
  return targets;
}

/** Separates the objects from the KEY=VALUE and KEY- words that follow them. */
export function splitChanges({ args }: Invocation, what: string): [objects: string[], changes: string[]] {
  const isChange = (arg: string): boolean => /.=|.-$/.test(arg);
  const at = args.some(isChange) ? args.findIndex(isChange) : args.length;
  const late = args.slice(at).find((arg) => !isChange(arg));
  if (late !== undefined) throw new Error(`all resources must be specified before ${what} changes: ${late}`);
  return [args.slice(0, at), args.slice(at)];
}
