// The context that every handler receives: the served resources, storage, admission, and the handlers of special resources.
import { type FieldError, type KubernetesObject, newInternalError } from "@lenj/apimachinery";
import type { AdmissionChain } from "../admission/chain.js";
import type { ReviewHandler } from "../auth/ports.js";
import type { ObjectCodec, YAMLParser } from "../core/codec.js";
import type { RequestInfo } from "../core/request-info.js";
import type { ObjectStorage } from "../core/storage.js";
import type { Interceptors } from "../request/interception.js";
import type { TimeSlicer } from "../request/time-slicer.js";
import type { ObjectStore } from "../resources/object-store.js";
import { type ServedResources, storeOf } from "../resources/served-resources.js";
import type { Exchange } from "../rest/exchange.js";
import type { Answer } from "../rest/respond.js";
import type { Call, HandlerTools } from "./call.js";
import type { ManagedFieldsTracker } from "./managed-fields.js";
import type { WriteJournal } from "./write-journal.js";

/**
 * For src/registry, which writes stored objects by the rules of their kind. It has no admission chain: a handler admits the client's request
 * and passes in a `Validate`, so an operation that is built from others cannot inherit their admission.
 */
export type RegistryContext = Pick<HandlerContext, keyof HandlerTools | "resources" | "release" | "isGateOn" | "slicer" | "journal">;

/** Validating admission of the client's request. Throws StatusError for a rejection. */
export type Validate = (object: KubernetesObject) => Promise<void>;

/** Errors that admission adds to those of the kind's own validation. */
export type Check = (object: KubernetesObject) => Promise<FieldError[]>;

export interface Action {
  readonly body: KubernetesObject;
  readonly dryRun: boolean;
  /** The values of the option, as the client gave them. */
  readonly dryRunValues?: readonly string[] | undefined;
  /** To be called before the first write. */
  readonly validate: Validate;
}

/** Does something to the object named by the call; returns the document to answer with. */
export type ActionHandler = (context: RegistryContext, call: Call, action: Action) => Promise<object>;

export interface HandlerContext extends HandlerTools {
  /** What is served now. Requests ask once: their call holds what it found. */
  readonly resources: () => ServedResources;
  /** The emulated release, and its gates. */
  readonly release: string;
  readonly isGateOn: (gate: string) => boolean;
  /** As --min-request-timeout. */
  readonly minRequestTimeoutMs?: number | undefined;
  /** False as with --watch-cache=false: a list from resourceVersion 0 has pages, too. */
  readonly hasWatchCache?: boolean | undefined;
  /** For kinds that belong to no resource, such as Status and DeleteOptions. */
  readonly codec: ObjectCodec;
  readonly storage: ObjectStorage;
  readonly interceptors: Interceptors;
  readonly slicer: TimeSlicer;
  readonly parseLargeYAML: YAMLParser | undefined;
  readonly journal: WriteJournal;
  readonly admission: AdmissionChain;
  readonly managedFields: ManagedFieldsTracker;
  /** Answers to create-only resources, by `<group>/<resource>[/<subresource>]`. */
  readonly reviews: ReadonlyMap<string, ReviewHandler>;
  /** POSTs that act on an object, by `<group>/<resource>/<subresource>`. */
  readonly actions: ReadonlyMap<string, ActionHandler>;
  /** Subresources that are passed on to a kubelet, pod or service, by `<group>/<resource>/<subresource>`. */
  readonly proxies: ReadonlyMap<string, (request: ResourceRequest) => Promise<void>>;
  /** Resources that are not stored, by `<group>/<resource>`. */
  readonly computed: ReadonlyMap<string, ComputedSource>;
}

export function storeOfResource(context: RegistryContext, group: string, name: string): ObjectStore {
  const resource = context.resources().preferred(group, name);
  if (resource === undefined) throw newInternalError(new Error(`resource ${name} is not served`));
  return storeOf(resource);
}

/** `namespace` and `name` narrow what is needed; "" stands for any. */
export type ComputedSource = (
  wanted: { readonly namespace: string; readonly name: string },
  signal: AbortSignal,
) => Promise<readonly KubernetesObject[]>;

export interface ResourceRequest {
  readonly context: HandlerContext;
  readonly call: Call;
  readonly request: RequestInfo;
  readonly exchange: Exchange;
  readonly answer: Answer;
}
