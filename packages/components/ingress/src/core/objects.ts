// What the planners share about API objects: their order, and the status and events that they get. Pure.
import type { GroupVersionResource, KubeObject } from "@lenj/client";

export interface StatusWrite {
  readonly resource: GroupVersionResource;
  readonly object: KubeObject & { readonly status?: unknown };
  readonly status: object;
}

export interface Problem {
  /** One CamelCase word. */
  readonly reason: string;
  readonly message: string;
}

/** Becomes a Warning event on the object. */
export interface Warning extends Problem {
  readonly apiVersion: string;
  readonly kind: string;
  readonly object: KubeObject;
}

/** Sorts older objects first, then by name. In a conflict the first one wins. */
export const ageOf = ({ metadata }: KubeObject): string => `${metadata?.creationTimestamp ?? ""} ${keyOf({ metadata } as KubeObject)}`;

export const keyOf = ({ metadata }: KubeObject): string => `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;

export const oldestFirst = <T extends KubeObject>(objects: readonly T[]): T[] =>
  [...objects].sort((a, b) => (ageOf(a) < ageOf(b) ? -1 : 1));
