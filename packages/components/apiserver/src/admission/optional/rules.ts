// What an AdmissionConfiguration can configure for the optional plugins.

import type { corev1 } from "@lenj/proto/k8s";
import type { WebhookTarget } from "../../core/webhook.js";

export interface EventLimit {
  readonly type: string;
  /** Events a second, once `burst` is used up. */
  readonly qps: number;
  readonly burst: number;
  /** Of how many namespaces, users or sources the use is remembered. */
  readonly cacheSize?: number;
}

export interface ImagePolicy {
  readonly target: WebhookTarget;
  readonly allowedMs: number;
  readonly deniedMs: number;
  readonly backoffMs: number;
  readonly isOpenOnFailure: boolean;
}

/** By namespace: the labels that its pods may select by. `clusterDefaultNodeSelector`: for namespaces without an annotation. */
export type NodeSelectors = Readonly<Record<string, string>>;

/** For namespaces that say nothing themselves. */
export interface TolerationRules {
  readonly default?: readonly corev1.Toleration[];
  readonly whitelist?: readonly corev1.Toleration[];
}

/** What may be used only where a quota covers it. */
export interface LimitedResource {
  readonly apiGroup?: string;
  readonly resource: string;
  /** Parts of the names under which quotas count. */
  readonly matchContains?: readonly string[];
  readonly matchScopes?: readonly corev1.ScopedResourceSelectorRequirement[];
}

/** Credentials for webhooks, by `host:port`, by a pattern such as `*.example.com`, or `*` for all. */
export type WebhookUsers = Readonly<Record<string, Pick<WebhookTarget, "clientCertificate" | "bearerToken">>>;
