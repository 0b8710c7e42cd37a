// Serves what the definitions of custom resources in the store describe, and brings the definitions through their life.
//
// Owns:  the part of the live resources that comes from definitions; their status; their end.
// D1. A resource is served from the moment its names are accepted; only then does its definition say "Established", and discovery show it.
// D2. Caches and watches of a resource last as long as neither its spec nor its names change.
// D3. A definition ends after its last instance. Until then nobody makes new ones.
// Source: k8s.io/apiextensions-apiserver pkg/controller/{status,establish,finalizer}.
import {
  beforeDelete,
  cloneJSON,
  type DeleteOptions,
  isStatusError,
  newConflict,
  type ResourceDeclaration,
  semanticEqual,
} from "@lenj/apimachinery";
import { type Clock, getOrInsert, type Logger, Notifier, pause, type TaskGroup } from "@lenj/base";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../auth/ports.js";
import type { DirectWriter } from "../handlers/direct-writer.js";
import type { ResourceExtension } from "../handlers/extension.js";
import type { LiveResources } from "../resources/live-resources.js";
import { type ServedResource, storeOf } from "../resources/served-resources.js";
import type { Definition } from "./declaration.js";
import { conditionOf, isTrue, planStatus, withCondition } from "./names.js";
import { type CustomTools, customVersions, storedVersion } from "./versions.js";

const resource = { group: "apiextensions.k8s.io", resource: "customresourcedefinitions" } as const;
const finalizer = "customresourcecleanup.apiextensions.k8s.io";
const retryMs = 1_000;
/** From the deletionTimestamp, which is rounded down to a second. */
const terminatingMinMs = 1_500;
/** Built-in resources that lie in the store where instances of a definition of the same name would. */
const overlapping: ReadonlySet<string> = new Set(["apiregistration.k8s.io/apiservices", "apiextensions.k8s.io/customresourcedefinitions"]);
/** Reasons of the condition while instances are being deleted. */
const instanceDeletions: ReadonlySet<string> = new Set(["InstanceDeletionInProgress", "InstanceDeletionFailed"]);

export interface DefinitionTools extends CustomTools {
  readonly live: LiveResources;
  readonly reader: ObjectReader;
  readonly writer: DirectWriter;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class CustomResources {
  readonly #tools: DefinitionTools;
  /** What each resource is served by. */
  readonly #served = new Map<string, Definition>();
  /** All definitions, by group and name. */
  readonly #groups = new Map<string, Map<string, Definition>>();
  readonly #waiting = new Set<string>();
  readonly #changes = new Notifier();

  constructor(tools: DefinitionTools) {
    this.#tools = tools;
  }

  /** Follows the definitions until `tasks` end. */
  start(tasks: TaskGroup): void {
    const stop = this.#tools.reader.observe<Definition>(resource, (before, after) => this.#onChange(before, after));
    tasks.run("custom resource definitions", async (signal) => {
      try {
        await this.#run(signal);
      } finally {
        stop();
      }
    });
  }

  #onChange(before: Definition | undefined, after: Definition | undefined): void {
    const definition = (after ?? before) as Definition;
    const name = definition.metadata?.name ?? "";
    const group = getOrInsert(this.#groups, definition.spec.group, () => new Map<string, Definition>());
    if (after === undefined) group.delete(name);
    else group.set(name, after);
    if (group.size === 0) this.#groups.delete(definition.spec.group);
    this.#serve(name, after);
    this.#reconcileSoon(name);
    // Names that became free may be what others wait for.
    for (const other of this.#groupOf(definition)) if (!isTrue(other, "NamesAccepted")) this.#reconcileSoon(other.metadata?.name ?? "");
  }

  #serve(name: string, definition: Definition | undefined): void {
    const { live, logger } = this.#tools;
    const former = this.#served.get(name);
    const isServed =
      definition !== undefined &&
      !overlapping.has(memberOf(definition)) &&
      (isTrue(definition, "NamesAccepted") || isTrue(definition, "Established"));
    if (!isServed) {
      if (former === undefined) return;
      this.#served.delete(name);
      live.replace(memberOf(former), []);
      live.setListing(memberOf(former), undefined);
      return;
    }
    const listing = isTrue(definition, "Terminating") ? "terminating" : undefined;
    live.setListing(memberOf(definition), isTrue(definition, "Established") ? listing : "hidden");
    if (former !== undefined && former.metadata?.uid === definition.metadata?.uid && isServedAlike(former, definition)) return;
    this.#served.set(name, definition);
    try {
      const versions = customVersions(definition, {
        ...this.#tools,
        isTerminating: () => isTrue(this.#read(name) ?? definition, "Terminating"),
      });
      // A version of a built-in group cannot be extended.
      const taken = live.servedUnder("").flatMap(({ declaration: { gvk } }) => (gvk.group === definition.spec.group ? gvk.version : []));
      live.replace(
        memberOf(definition),
        versions.filter(({ declaration }) => !taken.includes(declaration.gvk.version)),
      );
    } catch (error) {
      // One definition that cannot be served must not keep the others from it.
      logger.error("Cannot serve custom resources", { definition: name, error });
    }
  }

  #read(name: string): Definition | undefined {
    return this.#tools.reader.get<Definition>(resource, undefined, name);
  }

  #groupOf({ spec }: Definition): Definition[] {
    return [...(this.#groups.get(spec.group)?.values() ?? [])];
  }

  #reconcileSoon(name: string): void {
    this.#waiting.add(name);
    this.#changes.notify();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#tools;
    while (!signal.aborted) {
      const [name] = this.#waiting;
      if (name === undefined) {
        await this.#changes.wait(clock, undefined, signal);
        continue;
      }
      this.#waiting.delete(name);
      let isDone = false;
      try {
        isDone = await this.#reconcile(name, signal);
      } catch (error) {
        if (signal.aborted) return;
        // Whoever changed it in between is heard of as well.
        isDone = isStatusError(error, "Conflict") || isStatusError(error, "NotFound");
        if (!isDone) logger.warn("Cannot reconcile a CRD, will retry", { definition: name, error, retryMs });
      }
      if (!isDone) void pause(clock, retryMs, signal).then(() => this.#reconcileSoon(name));
    }
  }

  /** False when there is more to do later. */
  async #reconcile(name: string, signal: AbortSignal): Promise<boolean> {
    const definition = this.#read(name);
    if (definition === undefined) return true;
    if (definition.metadata?.deletionTimestamp) return this.#end(definition, signal);
    const status = planStatus(definition, this.#groupOf(definition), this.#tools.clock.wallMs());
    if (status !== undefined) await this.#writeStatus({ ...definition, status }, signal);
    return true;
  }

  async #end(definition: Definition, signal: AbortSignal): Promise<boolean> {
    const finalizers = definition.metadata?.finalizers ?? [];
    if (!finalizers.includes(finalizer)) return true;
    const terminating = (status: "True" | "False", reason: string, message: string): Definition => ({
      ...definition,
      status: withCondition(
        definition.status as apiextensionsv1.CustomResourceDefinitionStatus,
        { type: "Terminating", status, reason, message },
        this.#tools.clock.wallMs(),
      ),
    });
    const isOverlapping = overlapping.has(memberOf(definition));
    const isEstablished = isTrue(definition, "Established") && !isOverlapping;
    if (!instanceDeletions.has(conditionOf(definition, "Terminating")?.reason ?? "")) {
      // Its own change calls again.
      await this.#writeStatus(terminating("True", "InstanceDeletionInProgress", "CustomResource deletion is in progress"), signal);
      return true;
    }
    if (isEstablished) {
      const left = await this.#deleteInstances(definition, signal);
      if (left !== "none") {
        if (left !== "some") await this.#writeStatus(terminating("True", "InstanceDeletionFailed", left.failure), signal);
        return false;
      }
    }
    // Clients wait for Terminating=True. While another finalizer holds the definition, showing it for a moment delays no deletion.
    const ageMs = this.#tools.clock.wallMs() - Date.parse(definition.metadata?.deletionTimestamp ?? "");
    if (finalizers.length > 1 && ageMs < terminatingMinMs) return false;
    const ended = isEstablished
      ? terminating("False", "InstanceDeletionCompleted", "removed all instances")
      : isOverlapping
        ? terminating("False", "OverlappingBuiltInResource", "instances overlap with built-in resources in storage")
        : terminating("False", "NeverEstablished", "resource was never established");
    const metadata = { ...definition.metadata, finalizers: finalizers.filter((other) => other !== finalizer) };
    await this.#writeStatus({ ...ended, metadata } as Definition, signal);
    return true;
  }

  /** What is left of them, or why they cannot be deleted. */
  async #deleteInstances(definition: Definition, signal: AbortSignal): Promise<"none" | "some" | { readonly failure: string }> {
    const { live, logger, writer } = this.#tools;
    const [served] = live.servedUnder(memberOf(definition));
    // Nobody is shown a version that is not served, but its instances end like all others.
    const unseen = served === undefined ? live.open(storedVersion(definition, { ...this.#tools, isTerminating: () => true })) : undefined;
    const resource = served ?? (unseen?.resources[0] as ServedResource);
    const hasSome = async (): Promise<boolean> => (await storeOf(resource).listAt({ keyPrefix: "", limit: 1 }, signal)).states.length > 0;
    let problem = "could not list instances";
    try {
      if (!(await hasSome())) return "none";
      problem = "could not issue all deletes";
      await writer.deleteAll(resource, signal);
      return (await hasSome()) ? "some" : "none";
    } catch (error) {
      signal.throwIfAborted();
      logger.warn("Cannot delete the instances of a custom resource definition", { definition: definition.metadata?.name, error });
      return { failure: `${problem}: ${(error as Error).message}` };
    } finally {
      unseen?.close();
    }
  }

  async #writeStatus(definition: Definition, signal: AbortSignal): Promise<void> {
    await this.#tools.writer.update(resource, undefined, definition, signal, "status");
  }
}

/** In the order of groups, as discovery shows them. */
function memberOf({ spec }: Definition): string {
  return `${spec.group}/${spec.names.plural}`;
}

function isServedAlike(a: Definition, b: Definition): boolean {
  return semanticEqual(a.spec, b.spec) && semanticEqual(a.status?.acceptedNames, b.status?.acceptedNames);
}

/** Source: pkg/registry/customresourcedefinition/etcd.go Delete. */
function checkPreconditions({ metadata = {} }: Definition, { preconditions }: DeleteOptions): void {
  for (const [field, shown] of [
    ["uid", "UID"],
    ["resourceVersion", "ResourceVersion"],
  ] as const) {
    const [wanted, actual] = [preconditions?.[field], metadata[field]];
    if (wanted === undefined || wanted === actual) continue;
    const why = `Precondition failed: ${shown} in precondition: ${wanted}, ${shown} in object meta: ${actual}`;
    throw newConflict(resource, metadata.name ?? "", why);
  }
}

/** How definitions end: they wait for their instances. */
export function definitionExtension(declaration: ResourceDeclaration): ResourceExtension {
  return {
    beforeDelete(object, options, context) {
      const definition = object as Definition;
      const meta = (definition.metadata ??= {});
      checkPreconditions(definition, options);
      // Admission sees these options.
      options.preconditions = { ...options.preconditions, uid: meta.uid };
      if (meta.deletionTimestamp) return beforeDelete(declaration, object, options, context);
      if (meta.finalizers?.includes(finalizer) !== true) meta.finalizers = [...(meta.finalizers ?? []), finalizer];
      const { generation } = meta;
      // Upstream marks a definition by its own code, which sets the timestamp alone and ignores the propagation policy.
      const finalizers = [...meta.finalizers];
      const outcome = beforeDelete(declaration, object, options, context);
      meta.finalizers = finalizers;
      meta.generation = generation;
      delete meta.deletionGracePeriodSeconds;
      definition.status = withCondition(
        cloneJSON(definition.status ?? ({} as apiextensionsv1.CustomResourceDefinitionStatus)),
        {
          type: "Terminating",
          status: "True",
          reason: "InstanceDeletionPending",
          message: "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon",
        },
        context.clock.wallMs(),
      );
      return outcome;
    },
  };
}
