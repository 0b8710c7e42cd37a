// How the objects of one resource count against a ResourceQuota.
import type { KubernetesObject } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { Amounts } from "../resources/amounts.js";

export interface QuotaWrite<T> {
  readonly operation: string;
  readonly subresource: string;
  readonly object: T | undefined;
  readonly old: T | undefined;
}

/** How one resource is counted. */
export interface QuotaRules<T = KubernetesObject> {
  /** Whether a name in a quota's `hard` is about this resource. */
  counts(name: string): boolean;
  /** Whether this write may change what is used. */
  isCharged(write: QuotaWrite<T>): boolean;
  usage(object: T, nowMs: number): Amounts;
  /** Absent: no scope ever matches. */
  matchesScope?(selector: corev1.ScopedResourceSelectorRequirement, object: T): boolean;
  /** What the object has to say, and does not, where a quota limits the resources of these names. */
  missing?(hard: readonly string[], object: T): string | undefined;
}
