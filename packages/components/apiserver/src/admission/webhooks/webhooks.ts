// The webhooks that are configured, and one call of one of them.
//
// Owns:  what is compiled for each configuration.
// W1. A webhook that cannot be asked says no, unless its failurePolicy is Ignore. A webhook that was asked and says no is always heard.
// W2. Dry runs reach only webhooks that promise to have no side effects then; else the dry run fails.
import {
  generateUID,
  isQualifiedName,
  isStatusError,
  newBadRequest,
  newForbidden,
  newInternalError,
  type StatusError,
} from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import { Timing, timings } from "../../request/timing.js";
import { withAuthorizer } from "../expressions/authorizer.js";
import { type Condition, checkConditions, compileConditions } from "../expressions/conditions.js";
import { requestData } from "../expressions/request-data.js";
import { type MatchConstraints, Matcher, type Target } from "../matching/matcher.js";
import { isExemptFromWebhooks } from "../matching/rules.js";
import { type VersionedObjects, versionedObjects } from "../matching/versioned.js";
import type { WebhookUsers } from "../optional/rules.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionOperation, AdmissionTools } from "../ports.js";
import { checkTypes, decodePatch, makeReview, type ReviewResponse, readResponse, rejection } from "./review.js";

type Webhook = admissionregistrationv1.ValidatingWebhook & admissionregistrationv1.MutatingWebhook;
type Configuration = KubeObject & { readonly webhooks?: readonly Webhook[] };

export interface ConfiguredWebhook {
  readonly configuration: string;
  readonly webhook: Webhook;
  /** Among all webhooks of its kind, for the audit log. */
  readonly index: number;
  readonly constraints: MatchConstraints;
  readonly conditions: readonly Condition[];
}

/** A webhook that wants to see the write. */
export interface Invocation extends ConfiguredWebhook {
  readonly target: Target;
  readonly objects: VersionedObjects;
}

export type Outcome = { readonly patch: readonly object[] } | { readonly failure: Error };

/** One finished call of an admission webhook. */
export interface WebhookCall {
  readonly name: string;
  readonly type: "admit" | "validating";
  readonly operation: AdmissionOperation;
  /** `ignored` is a failure under the failurePolicy Ignore. */
  readonly result: "allowed" | "denied" | "failed" | "ignored";
  readonly code: number;
  readonly seconds: number;
}

export interface WebhookObserver {
  readonly onWebhookCall?: (call: WebhookCall) => void;
}

const defaultTimeoutSeconds = 10;

export class Webhooks {
  readonly #resource: "mutatingwebhookconfigurations" | "validatingwebhookconfigurations";
  readonly #tools: AdmissionDependencies & AdmissionTools & WebhookObserver;
  readonly #matcher: Matcher;
  readonly #users: WebhookUsers | undefined;
  readonly #compiled = new WeakMap<Configuration, readonly Omit<ConfiguredWebhook, "index">[]>();

  constructor(kind: "mutating" | "validating", tools: AdmissionDependencies & AdmissionTools) {
    this.#resource = `${kind}webhookconfigurations`;
    this.#tools = tools;
    this.#users = tools[`${kind}WebhookUsers`];
    this.#matcher = new Matcher(tools.reader, tools.resources);
  }

  /** In the order in which they are asked. */
  for(write: AdmissionAttributes): readonly ConfiguredWebhook[] {
    if (isExemptFromWebhooks(write)) return [];
    const configurations = this.#tools.reader.list<Configuration>({ group: "admissionregistration.k8s.io", resource: this.#resource });
    return configurations.flatMap((configuration) => this.#compile(configuration)).map((webhook, index) => ({ ...webhook, index }));
  }

  /** Undefined: it does not want to see this write. */
  async match(configured: ConfiguredWebhook, write: AdmissionAttributes): Promise<Invocation | undefined> {
    const target = await this.#matcher.find(configured.constraints, write);
    if (target === undefined) return undefined;
    const objects = await versionedObjects(this.#tools.resources, write, target.kind);
    if (configured.conditions.length > 0 && !(await this.#holds(configured, write, { target, objects }))) return undefined;
    return { ...configured, target, objects };
  }

  /** Throws a StatusError that no failurePolicy can excuse. */
  async ask({ webhook, target, objects }: Invocation, write: AdmissionAttributes): Promise<Outcome> {
    const { name = "", sideEffects, timeoutSeconds = defaultTimeoutSeconds, clientConfig = {}, admissionReviewVersions } = webhook;
    if (write.dryRun && sideEffects !== "None" && sideEffects !== "NoneOnDryRun")
      throw newBadRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
    await write.earlierWrites;
    const { clock, onWebhookCall } = this.#tools;
    const startMs = clock.monotonicMs();
    const isMutating = this.#resource === "mutatingwebhookconfigurations";
    const count = (result: WebhookCall["result"], code: number): void => {
      const seconds = (clock.monotonicMs() - startMs) / 1_000;
      onWebhookCall?.({ name, type: isMutating ? "admit" : "validating", operation: write.operation, result, code, seconds });
    };
    const fail = (why: string, code = 503): Outcome => {
      count(webhook.failurePolicy === "Ignore" ? "ignored" : "failed", code);
      return { failure: new Error(`failed calling webhook ${JSON.stringify(name)}: ${why}`) };
    };
    const review = makeReview(admissionReviewVersions, generateUID(this.#tools.random), { write, target, objects });
    if (review === undefined)
      return fail("could not create admission objects: webhook does not accept known AdmissionReview versions (v1, v1beta1)", 400);
    let answer: unknown;
    try {
      const timeoutMs = timeoutSeconds * 1_000;
      const { signal } = write;
      const timing = timings.get(signal) ?? new Timing(clock);
      const leftSeconds = Math.ceil((timing.deadlineMs - startMs) / 1_000);
      const config = { ...withTimeout(clientConfig, Math.min(timeoutSeconds, leftSeconds)), ...credentialsFor(clientConfig, this.#users) };
      const kind = isMutating ? "mutating" : "validating";
      answer = await timing.call(`${kind}-webhook`, `Call ${kind} webhook`, { webhook: name, operation: write.operation }, (headers) =>
        this.#tools.webhooks.call(config, review, { timeoutMs, signal, headers }),
      );
      checkTypes(answer, review);
    } catch (error) {
      write.signal.throwIfAborted();
      return fail(`failed to call webhook: ${(error as Error).message}`, isStatusError(error) ? error.status.code : 503);
    }
    let response: ReviewResponse;
    try {
      response = readResponse(answer, review, isMutating);
    } catch (error) {
      return fail(`received invalid webhook response: ${(error as Error).message}`);
    }
    for (const [key, value] of Object.entries(response.auditAnnotations))
      if (isQualifiedName(`${name}/${key}`).length === 0) write.addAuditAnnotation(`${name}/${key}`, value);
    for (const text of response.warnings) write.addWarning(text);
    if (!response.allowed) {
      const refusal = rejection(name, response.status);
      count("denied", refusal.status.code);
      throw refusal;
    }
    try {
      const patch = decodePatch(response);
      count("allowed", 200);
      return { patch };
    } catch (error) {
      return fail((error as Error).message);
    }
  }

  async #holds(
    { webhook, conditions }: ConfiguredWebhook,
    write: AdmissionAttributes,
    about: Pick<Invocation, "target" | "objects">,
  ): Promise<boolean> {
    const { object = null, oldObject = null } = about.objects;
    const request = requestData(write, about.target);
    const { isMatch, errors } = await withAuthorizer(this.#tools.authorizer, write, (authorizer) =>
      checkConditions(conditions, { object, oldObject, request, ...authorizer }),
    );
    if (errors.length === 0 || webhook.failurePolicy === "Ignore") return isMatch;
    throw newForbidden(write.resource, write.name, errors.length === 1 ? (errors[0] as string) : `[${errors.join(", ")}]`);
  }

  #compile(configuration: Configuration): readonly Omit<ConfiguredWebhook, "index">[] {
    let compiled = this.#compiled.get(configuration);
    if (compiled === undefined) {
      compiled = (configuration.webhooks ?? []).map((webhook) => {
        const { rules = [], matchPolicy, namespaceSelector, objectSelector } = webhook;
        return {
          configuration: configuration.metadata?.name ?? "",
          webhook,
          constraints: { rules, matchPolicy, namespaceSelector, objectSelector },
          conditions: compileConditions(webhook.matchConditions),
        };
      });
      this.#compiled.set(configuration, compiled);
    }
    return compiled;
  }
}

export function failedClosed(failure: Error): StatusError {
  return newInternalError(failure);
}

/** The most specific user decides. Port 443 may be left out of its name. Source: k8s.io/apiserver pkg/util/webhook/authentication.go. */
function credentialsFor(
  { url = "", service }: admissionregistrationv1.WebhookClientConfig,
  users?: WebhookUsers,
): WebhookUsers[string] | undefined {
  if (users === undefined) return undefined;
  const { hostname, port } = service ? { hostname: `${service.name}.${service.namespace}.svc`, port: service.port } : new URL(url);
  const hosts = [`${hostname}:${port || 443}`, ...((port || 443) === 443 ? [hostname] : [])];
  const patterns = hosts.flatMap((host) => host.split(".").map((_, i, labels) => (i === 0 ? host : ["*", ...labels.slice(i)].join("."))));
  return users[patterns.find((name) => Object.hasOwn(users, name)) ?? "*"];
}

/** Servers learn how long they are waited for. */
function withTimeout(
  config: admissionregistrationv1.WebhookClientConfig,
  seconds: number,
): admissionregistrationv1.WebhookClientConfig & { service?: never } {
  const extend = (path: string): string => `${path}${path.includes("?") ? "&" : "?"}timeout=${seconds}s`;
  const { url, service } = config;
  return {
    ...config,
    ...(service !== undefined ? { service: { ...service, path: extend(service.path ?? "/") } } : { url: extend(url ?? "") }),
  } as never;
}
