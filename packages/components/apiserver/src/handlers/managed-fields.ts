// Who owns which field: metadata.managedFields around writes, and server-side apply.
//
// Owns:  what the machinery of apply has to know of an endpoint: its type, its versions, the fields it does not write.
// Not:   the sets and the merge (@lenj/apimachinery/apply), the order of a write's stages (admit.ts).
// Source: k8s.io/apiserver pkg/endpoints/handlers/fieldmanager.
import {
  formatAPIVersion,
  formatTime,
  type GroupVersionKind,
  type KubernetesObject,
  type ManagedFieldsEntry,
  newPlainError,
  parseAPIVersion,
  semanticEqual,
} from "@lenj/apimachinery";
import {
  type AppliedConfiguration,
  type ApplyEndpoint,
  applyConfiguration,
  checkType,
  differenceBelow,
  isTypeMismatch,
  readOwners,
  setOfFields,
  type Typed,
  trackUpdate,
} from "@lenj/apimachinery/apply";
import { stringifyExactJSON } from "@lenj/apimachinery/schema";
import { type Clock, getOrInsert, messageOf } from "@lenj/base";
import type { Warnings } from "../core/warnings.js";
import { findSubresource, type ServedResource, type ServedResources } from "../resources/served-resources.js";
import { type Call, kindOf, speaksOwnKind, type WriteOptions } from "./call.js";

export interface FieldWrite {
  readonly call: Call;
  readonly options: WriteOptions;
}

export interface ApplyRequest extends FieldWrite {
  /** The patch, decoded. */
  readonly config: KubernetesObject;
  readonly force: boolean;
}

export class ManagedFieldsTracker {
  readonly #resources: () => ServedResources;
  readonly #clock: Clock;
  readonly #endpoints = new WeakMap<ServedResource, Map<string, EndpointType>>();
  readonly #stamped = new WeakSet<Call>();

  constructor(tools: { readonly resources: () => ServedResources; readonly clock: Clock }) {
    this.#resources = tools.resources;
    this.#clock = tools.clock;
  }

  /** The writer owns everything it sent. */
  onCreate(object: KubernetesObject, write: FieldWrite): Promise<void> {
    return this.#track(object, undefined, write);
  }

  /** Ownership moves with what changed between `old` and `object`. */
  onUpdate(object: KubernetesObject, old: KubernetesObject, write: FieldWrite): Promise<void> {
    return this.#track(object, old, write);
  }

  /**
   * Server-side apply onto `live` (undefined: does not exist). The merged object has its managed fields, and is not yet in normal form.
   * Throws StatusError Conflict, and one without a reason for a configuration that does not fit the type.
   */
  async apply(live: KubernetesObject | undefined, { call, options, config, force }: ApplyRequest): Promise<AppliedConfiguration> {
    const request = { ...this.#markOf({ call, options }), force };
    try {
      // Upstream's converter for a custom resource knows a Scale only as it was read, not as an apply makes it.
      const isCustomScale = isCustom(call) && !speaksOwnKind(call);
      if (isCustomScale && !live?.metadata?.managedFields)
        throw scaleNotConverted("failed to create manager for existing fields: failed to convert live object", { ...config, metadata: {} });
      if (live !== undefined && isCustom(call) && !isCustomScale) checkLive(live, config, this.#endpointOf(call).shape);
      const applied = await this.#withVersions(call, (endpoint) => applyConfiguration(endpoint, live, config, request));
      if (isCustomScale && applied.isChanged) throw scaleNotConverted("failed to convert new object", config);
      return applied;
    } catch (error) {
      if (error instanceof ConversionFailed) throw newPlainError(error.message);
      if (!isTypeMismatch(error)) throw error;
      throw newPlainError(`failed to create typed patch object (${describe(config)}): ${error.message}`);
    }
  }

  /** Whether the latest attempt of this call gave an entry the present time. */
  hasStamped(call: Call): boolean {
    return this.#stamped.has(call);
  }

  async #track(object: KubernetesObject, old: KubernetesObject | undefined, { call, options }: FieldWrite): Promise<void> {
    const metadata = (object.metadata ??= {});
    const mark = this.#markOf({ call, options });
    let entries: ManagedFieldsEntry[] = [];
    try {
      // Decoding has checked the types of built-in kinds. Upstream forgets all owners of an object that does not fit.
      if (isCustom(call) && speaksOwnKind(call)) checkContent(object, this.#endpointOf(call).shape);
      entries = await this.#withVersions(call, (endpoint) => trackUpdate(endpoint, { old, next: object }, mark));
    } catch (error) {
      // Elements without a name: validation will say so, if it minds. A webhook that cannot convert stops no write either.
      if (!isTypeMismatch(error) && !(error instanceof ConversionFailed)) throw error;
    }
    if (entries.length > 0) metadata.managedFields = entries;
    else delete metadata.managedFields;
  }

  #markOf({ call, options }: FieldWrite): { manager: string; now(): string } {
    this.#stamped.delete(call);
    const now = (): string => {
      this.#stamped.add(call);
      return formatTime(this.#clock.wallMs());
    };
    return { manager: options.fieldManager, now };
  }

  /**
   * The machinery of apply does not wait: where a webhook has to be asked for another version of an object, `work` ends there and begins
   * again with the answer.
   */
  async #withVersions<T>(call: Call, work: (endpoint: ApplyEndpoint) => T): Promise<T> {
    const endpoint = this.#endpointOf(call);
    const answers = new Map<string, KubernetesObject | Error>();
    const convert = (object: Typed, to: string, context = ""): Typed | undefined => {
      try {
        return this.#convert(call, object, to, answers);
      } catch (error) {
        throw error instanceof ConversionPending ? error : new ConversionFailed(context + messageOf(error));
      }
    };
    for (;;) {
      try {
        return work({ ...endpoint, versions: { ...endpoint.versions, convert } });
      } catch (error) {
        if (!(error instanceof ConversionPending)) throw error;
        answers.set(error.question, await error.answer.catch((cause: Error) => cause));
      }
    }
  }

  #endpointOf(call: Call): EndpointType {
    const { resource, subresource } = call.endpoint;
    const known = this.#endpoints.get(resource) ?? new Map<string, EndpointType>();
    this.#endpoints.set(resource, known);
    const name = subresource?.name ?? "";
    return getOrInsert(known, name, () => {
      const kind = kindOf(call);
      const apiVersion = formatAPIVersion(kind.group, kind.version);
      return { apiVersion, subresource: name, ...resource.codec.applyType(kind), versions: this.#writtenBy(call) };
    });
  }

  /** A custom resource's own endpoint spares the status only for owners in its version, and its status endpoint for versions that have one. */
  #writtenBy(call: Call): Written {
    const { declaration, subresource } = call.endpoint;
    const { resetFields = [] } = (subresource ?? declaration).strategy ?? {};
    if (resetFields.length === 0) return {};
    const reset = setOfFields(resetFields);
    const isResetIn = (apiVersion: string): boolean => {
      const { group, version } = parseAPIVersion(apiVersion);
      if (version === declaration.gvk.version) return true;
      const other = subresource && this.#resources().find(group, version, declaration.plural)?.declaration;
      return subresource !== undefined && findSubresource(other ?? declaration, subresource.name) !== undefined;
    };
    return { written: (fields, apiVersion) => (!isCustom(call) || isResetIn(apiVersion) ? differenceBelow(fields, reset) : fields) };
  }

  /** The endpoint's kind in another version, served or not. Undefined: a built-in version that is gone, whose owners are forgotten. */
  #kindIn(call: Call, apiVersion: string): GroupVersionKind | undefined {
    const { resource, declaration } = call.endpoint;
    if (!speaksOwnKind(call)) return undefined;
    const kind = { ...parseAPIVersion(apiVersion), kind: declaration.gvk.kind };
    if (declaration.definition === undefined) {
      const other = this.#resources().find(kind.group, kind.version, declaration.plural)?.declaration;
      return other?.storage?.prefix === declaration.storage?.prefix ? other?.gvk : undefined;
    }
    if (kind.group === declaration.gvk.group && resource.codec.hasKind(kind)) return kind;
    // Upstream fails, too (kubernetes#111937): a rehearsed migration has to show that.
    throw new Error(invalidVersion + apiVersion);
  }

  #convert(call: Call, object: Typed, apiVersion: string, answers: ReadonlyMap<string, KubernetesObject | Error>): Typed | undefined {
    if (object.value["apiVersion"] === apiVersion) return object;
    const { resource } = call.endpoint;
    const kind = this.#kindIn(call, apiVersion);
    if (kind === undefined) return undefined;
    const question = (): string => `${apiVersion} ${stringifyExactJSON(object.value)}`;
    const answer = answers.size === 0 ? undefined : answers.get(question());
    if (answer instanceof Error) throw answer;
    const converted = answer ?? resource.convert({ ...object.value } as KubernetesObject, kind, call.signal);
    if (converted instanceof Promise) throw new ConversionPending(question(), converted);
    const value = { ...converted, apiVersion } as unknown as Typed["value"];
    const { shape } = resource.codec.applyType(kind);
    // The conversion may have left a field that the other version does not declare, or not with that type.
    if (isCustom(call)) checkContent(converted, shape);
    return { value, shape };
  }
}

type Written = Pick<ApplyEndpoint["versions"], "written">;
type EndpointType = Omit<ApplyEndpoint, "versions"> & { readonly versions: Written };

class ConversionPending extends Error {
  constructor(
    readonly question: string,
    readonly answer: Promise<KubernetesObject>,
  ) {
    super("waits for a conversion");
  }
}

class ConversionFailed extends Error {}

const invalidVersion = "request to convert CR to an invalid group/version: ";

const scaleNotConverted = (step: string, scale: KubernetesObject): Error =>
  newPlainError(`${step} (${describe(scale)}) to proper version: ${invalidVersion}autoscaling/v1`);

const isCustom = ({ endpoint }: Call): boolean => endpoint.declaration.definition !== undefined;

function checkContent({ metadata: _metadata, ...content }: KubernetesObject, shape: Typed["shape"]): void {
  checkType({ value: content as Typed["value"], shape }, { allowsDuplicates: true });
}

/** Validation accepts some values that the merge cannot read, such as an empty list for an integer or string. */
function checkLive(live: KubernetesObject, config: KubernetesObject, shape: Typed["shape"]): void {
  try {
    checkContent(live, shape);
  } catch (error) {
    if (live.metadata?.managedFields) checkType({ value: config as Typed["value"], shape });
    const step = live.metadata?.managedFields
      ? `failed to create typed live object (${describe(live)})`
      : `failed to create manager for existing fields: failed to convert new object (${describe(live)}) to smd typed`;
    throw newPlainError(`${step}: ${messageOf(error)}`);
  }
}

function describe({ metadata, apiVersion = "", kind = "" }: KubernetesObject): string {
  const { group, version } = parseAPIVersion(apiVersion);
  return `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}; ${group}/${version}, Kind=${kind}`;
}

/** Puts back what owners there were when plugins left entries that nobody can read. */
export function guardManagedFields(object: KubernetesObject, before: ManagedFieldsEntry[] | undefined, warnings: Warnings): void {
  const { metadata } = object;
  if (metadata === undefined || metadata.managedFields === before) return;
  try {
    readOwners(metadata.managedFields);
  } catch (error) {
    if (before === undefined) delete metadata.managedFields;
    else metadata.managedFields = before;
    warnings.add(
      `.metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission controller; please fix your requests: ${(error as Error).message}`,
    );
  }
}

/**
 * An update that changed nothing but times of managed fields changed nothing: the old times stay, and so does the object.
 * Source: k8s.io/apiserver pkg/endpoints/handlers/fieldmanager/equality.go.
 */
export function keepTimesOfNoChange(object: KubernetesObject, old: KubernetesObject): void {
  const next = object.metadata?.managedFields;
  const before = old.metadata?.managedFields;
  if (object.metadata === undefined || next === undefined || before === undefined || next.length !== before.length) return;
  if (next.every(({ time }, i) => time === before[i]?.time)) return;
  const isSameEntry = (entry: ManagedFieldsEntry, i: number): boolean =>
    semanticEqual({ ...entry, time: null }, { ...before[i], time: null });
  if (!next.every(isSameEntry)) return;
  const { metadata, ...rest } = object;
  const { metadata: oldMetadata, ...oldRest } = old;
  if (!semanticEqual(rest, oldRest) || !semanticEqual({ ...metadata, managedFields: null }, { ...oldMetadata, managedFields: null }))
    return;
  object.metadata.managedFields = before;
}
