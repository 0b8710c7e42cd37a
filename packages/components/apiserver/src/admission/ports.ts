// What the write handlers ask of admission. Plugins live beside this file, one each.
import type { FieldError } from "@lenj/apimachinery";
import type { Clock, Random } from "@lenj/base";
import type { Emulation } from "@lenj/component-base/emulation";
import type { AuditNotes } from "../audit/notes.js";
import type { Authorizer, GroupResource, KubeObject, ObjectReader, PostStartHook, UserInfo } from "../auth/ports.js";

import type { WebhookCaller } from "../core/webhook.js";
import type { ServedResources } from "../resources/served-resources.js";
import type { EventLimit, ImagePolicy, LimitedResource, NodeSelectors, TolerationRules, WebhookUsers } from "./optional/rules.js";
import type { PodSecurityConfiguration } from "./pod-security/policy.js";

export type AdmissionOperation = "CREATE" | "UPDATE" | "DELETE" | "CONNECT";

/** One write about to happen. */
export interface AdmissionAttributes {
  readonly operation: AdmissionOperation;
  /** Kind of `object`; for subresources the kind of the body (Scale, Binding, Eviction, ...). */
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  /** Empty for the resource itself. */
  readonly subresource: string;
  /** Empty for cluster-scoped resources. For a Namespace object it is the namespace's own name, as upstream has it. */
  readonly namespace: string;
  /** Empty on create with generateName until the name is made, and for deletecollection. */
  readonly name: string;
  /** As the request's path has it: empty on most creates. What a right to this name allows is asked with it. */
  readonly nameOfRequest?: string;
  /** As the authorisers were asked: update or patch, create. Absent for the server's own writes. */
  readonly verbOfRequest?: string | undefined;
  /** The new state: mutating plugins change it in place; validating ones must not. Undefined for DELETE. */
  readonly object: KubeObject | undefined;
  /** The stored state for UPDATE and DELETE. Shared: never mutate it. */
  readonly oldObject: KubeObject | undefined;
  readonly dryRun: boolean;
  readonly user: UserInfo;
  /** DeleteOptions, CreateOptions, ... in JSON form, as far as given. */
  readonly options: Readonly<Record<string, unknown>>;
  readonly signal: AbortSignal;
  /** Of the same request. A plugin that asks another server waits for them, because that server may read the cluster. */
  readonly earlierWrites?: Promise<unknown> | undefined;
  /** Sent to the client as a Warning header. */
  addWarning(text: string): void;
  /** Goes into the request's audit event. `key` as upstream writes it: `mutation.webhook.admission.k8s.io/round_0_index_0`. */
  readonly addAuditAnnotation: AuditNotes["annotate"];
}

/** What plugins that change objects get beside. */
export interface MutatingAttributes extends AdmissionAttributes {
  /** The second round over all plugins; there is no third. */
  readonly isReinvocation: boolean;
  /** Lets all plugins see the object once more, because it changed after some of them had seen it. */
  requestReinvocation(): void;
  /**
   * Puts `next`, of the same kind, in place of the object: unknown fields pruned, defaults set. `object` stays the same reference.
   * Returns whether that counts as a change.
   */
  replaceObject(next: KubeObject): boolean;
}

/**
 * One admission plugin. A rejection is a thrown StatusError (newForbidden for policy, newInvalid for fields).
 * `admit` may change `attributes.object` and runs for all plugins first; `validate` sees the final object after the
 * resource's own validation. The whole way of a write: handlers/admit.ts.
 */
export interface AdmissionPlugin {
  /** As in --enable-admission-plugins. */
  readonly name: string;
  handles(operation: AdmissionOperation): boolean;
  admit?(attributes: MutatingAttributes): void | Promise<void>;
  /** For rules of a kind that need other objects or the authorizer. The errors come first in the rejection by the kind's own validation. */
  check?(attributes: AdmissionAttributes): Promise<FieldError[]> | undefined;
  validate?(attributes: AdmissionAttributes): void | Promise<void>;
}

/** Everything that src/admission gives to the server, plugins in upstream's order. */
export interface AdmissionModule {
  readonly plugins: readonly AdmissionPlugin[];
  readonly hooks: readonly PostStartHook[];
  close(): Promise<void>;
}

/** For plugins that keep their books in objects. */
export interface ObjectChanger {
  /**
   * Puts what `next` makes of an object in its place, without admission. `next` may run again on a newer state; it must not change its
   * argument, and returns that for no change. Throws NotFound.
   */
  change<T extends KubeObject>(resource: GroupResource, namespace: string, name: string, next: (stored: T) => T): Promise<void>;
}

/** For plugins that wait, make names or write. */
export interface AdmissionTools {
  readonly clock: Clock;
  readonly random: Random;
  readonly changer: ObjectChanger;
  /** What is served now. */
  readonly resources: () => ServedResources;
  readonly webhooks: WebhookCaller;
  /** Makes an object that belongs to no namespace, as anybody would. */
  readonly create: (resource: GroupResource, object: KubeObject, signal: AbortSignal) => Promise<unknown>;
}

/** What the emulated version and an AdmissionConfiguration say to the plugins. */
export interface PluginRules {
  /** Default: the default release. */
  readonly emulation?: Emulation;
  /** Default: nothing is asked of pods, and nobody is exempt. */
  readonly podSecurity?: PodSecurityConfiguration;
  readonly eventLimits?: readonly EventLimit[];
  readonly nodeSelectors?: NodeSelectors;
  readonly tolerationRules?: TolerationRules;
  readonly imagePolicy?: ImagePolicy;
  readonly limitedResources?: readonly LimitedResource[];
  readonly mutatingWebhookUsers?: WebhookUsers;
  readonly validatingWebhookUsers?: WebhookUsers;
}

export interface AdmissionDependencies extends PluginRules {
  readonly reader: ObjectReader;
  /** For plugins that ask about further rights. Undefined: nobody has any. */
  readonly authorizer?: Authorizer | undefined;
  readonly tolerationSeconds: { readonly notReady: number; readonly unreachable: number };
  readonly enabled: readonly string[];
  readonly disabled: readonly string[];
  readonly deniesPrivileged?: boolean;
}
