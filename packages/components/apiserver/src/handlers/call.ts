// One request on its way through the handlers, whichever front it came through.

import type { GroupResource, GroupVersionKind, JSONValue, RequestContext, Verb } from "@lenj/apimachinery";
import type { Clock, Logger, Random } from "@lenj/base";
import { causeHeader } from "@lenj/client/cause";
import type { AuditNotes } from "../audit/notes.js";
import type { UserInfo } from "../auth/ports.js";
import type { Warnings } from "../core/warnings.js";
import type { InterceptedRequest } from "../request/interception.js";
import type { RequestRecord } from "../request/record.js";
import type { Endpoint } from "../resources/served-resources.js";

export interface Call {
  readonly endpoint: Endpoint;
  /** From the URL; "" for cluster-scoped resources and all namespaces. */
  readonly namespace: string;
  /** From the URL; "" where the whole resource is meant. */
  readonly name: string;
  /** As the authorisers were asked. Absent for the server's own writes. */
  readonly verb?: string;
  readonly user: UserInfo;
  readonly userAgent: string;
  readonly auditID: string;
  /** The `lenj-cause` header. */
  readonly cause?: string | undefined;
  readonly signal: AbortSignal;
  readonly warnings: Warnings;
  readonly audit: AuditNotes;
  readonly intercepted?: InterceptedRequest | undefined;
  /** Writes of the same request that may still be on their way to the store. */
  readonly earlierWrites?: Promise<unknown>;
  /** Whether the user may do something else to the same object, too. Throws StatusError Forbidden. Absent for the server's own writes. */
  authorize?(verb: Verb): Promise<void>;
}

/** The call that a request makes once it may. */
export function callOf(record: RequestRecord, about: Pick<Call, "endpoint" | "namespace" | "name" | "signal">): Call {
  const { arrival, auditID, warnings, audit, actor } = record;
  record.hasEndpoint = true;
  const { endpoint, name, signal } = about;
  const namespace = endpoint.declaration.scope === "Cluster" ? "" : about.namespace;
  const { userAgent } = arrival;
  return {
    endpoint,
    namespace,
    name,
    verb: arrival.info.verb,
    signal,
    user: actor,
    userAgent,
    auditID,
    cause: arrival.credentials.headers.get(causeHeader)?.[0],
    warnings,
    audit,
    intercepted: record.intercepted,
    authorize: (verb) => record.authorize(verb),
  };
}

/** The past revision at which an interceptor wants this read to be served, unless the client demands a newer one. */
export function staleRevisionOf({ intercepted }: Call, resourceVersion: string): number | undefined {
  const revision = intercepted?.readRevision;
  return revision !== undefined && Number(resourceVersion) <= revision ? revision : undefined;
}

/** Options that all writes share. */
export interface WriteOptions {
  readonly dryRun: boolean;
  /** Default: the user agent up to its first slash. */
  readonly fieldManager: string;
  readonly fieldValidation: "Strict" | "Warn" | "Ignore";
  /** What the client itself gave of them: admission sees that, without defaults. */
  readonly given?: { readonly dryRun?: readonly string[]; readonly fieldManager?: string; readonly fieldValidation?: string };
}

export interface HandlerTools {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export function groupResourceOf(call: Pick<Call, "endpoint">): GroupResource {
  const { declaration } = call.endpoint;
  return { group: declaration.gvk.group, resource: declaration.plural };
}

/** The kind of the request's body: a Scale for `deployments/scale`. */
export function kindOf({ endpoint: { declaration, subresource } }: Call): GroupVersionKind {
  return subresource?.gvk ?? declaration.gvk;
}

/** Whether the body is an object of the resource itself. */
export function speaksOwnKind({ endpoint: { subresource } }: Call): boolean {
  return subresource === undefined || subresource.strategy !== undefined;
}

export function contextOf(call: Call, tools: HandlerTools, dryRun: boolean): RequestContext {
  const { user } = call;
  return {
    clock: tools.clock,
    random: tools.random,
    user: { name: user.username, uid: user.uid ?? "", groups: user.groups, extra: user.extra ?? {} },
    namespace: call.namespace,
    name: call.name,
    dryRun,
    warn: (text) => call.warnings.add(text),
  };
}

export type PatchType = "json" | "merge" | "strategic" | "apply";

export interface PatchRequest {
  readonly type: PatchType;
  /** The document, parsed. */
  readonly patch: JSONValue;
  /** Why it cannot be parsed. The client hears of that only if the object exists. */
  readonly syntaxError?: string;
  /** As it came, for messages. */
  readonly text: string;
  /** What a strict decoder minds of the document itself, such as keys that are there twice. */
  readonly strictProblems?: readonly string[];
  readonly force: boolean;
  readonly options: WriteOptions;
}

/** Whether a request for a namespaced resource may leave out the namespace. Source: k8s.io/apiserver pkg/endpoints/installer.go. */
export const spansNamespaces = (verb: string): boolean => verb === "list" || verb === "watch";
