// Everything that the store acknowledged, as objects: what is true, whoever knows it already.
//
// Owns:  each object's versions, in the order of revisions, and who wrote them.
// L1. `list` and `get` show the present; `versions` show the past of one object, its deletion as a change without `after`.

import { getOrInsert } from "@lenj/base";
import type { KubeObject } from "@lenj/client";

/** A leader works for ten seconds without renewing its lead, and on news that is ten seconds late. */
export const viewAgeMs = 25_000;
/** News and decisions travel for less than this when nothing is wrong. */
export const promptMs = 1_000;

export interface Change {
  readonly revision: number;
  readonly atMs: number;
  /** User of the call that it belongs to; "api-server" for what that does by itself. */
  readonly by: string;
  /** "Pod web/front-1", "Node node-1". */
  readonly id: string;
  readonly kind: string;
  readonly before: KubeObject | undefined;
  readonly after: KubeObject | undefined;
}

/** "web/front-1", "node-1". */
export const placeOf = ({ metadata }: KubeObject): string =>
  `${metadata?.namespace === undefined ? "" : `${metadata.namespace}/`}${metadata?.name ?? ""}`;

/** As `Change.id`. */
export const idOf = (kind: string, object: KubeObject): string => `${kind} ${placeOf(object)}`;

/** What a story about an object has to be about: the whole app that it belongs to. */
export const storyOf = (object: KubeObject): string => {
  const { namespace, labels } = object.metadata ?? {};
  return namespace === undefined || labels?.["app"] === undefined ? placeOf(object) : `${namespace}/${labels["app"]}`;
};

export class Ledger {
  readonly #objects = new Map<string, Map<string, KubeObject>>();
  readonly #versions = new Map<string, Change[]>();
  readonly #ofKind = new Map<string, Change[]>();
  #length = 0;
  readonly #listeners: ((change: Change) => void)[] = [];
  readonly #delays: { readonly untilMs: number; readonly ageMs: number }[] = [];

  /** Is told of each change before anybody else is. */
  subscribe(listener: (change: Change) => void): void {
    this.#listeners.push(listener);
  }

  list<T extends KubeObject>(kind: string): T[] {
    return [...(this.#objects.get(kind)?.values() ?? [])] as T[];
  }

  get<T extends KubeObject>(id: string): T | undefined {
    return this.#objects.get(id.slice(0, id.indexOf(" ")))?.get(id) as T | undefined;
  }

  /** Until then those who act may do so on news of this age. */
  expectLateNews(untilMs: number, ageMs: number): void {
    this.#delays.push({ untilMs, ageMs });
  }

  /** How old what somebody acted on may be: a decision travels for a moment even when nothing is wrong. */
  newsAgeMs(atMs: number): number {
    return Math.max(promptMs, ...this.#delays.filter(({ untilMs }) => atMs < untilMs).map(({ ageMs }) => ageMs));
  }

  /** How many changes there were. */
  get length(): number {
    return this.#length;
  }

  kinds(): string[] {
    return [...this.#objects.keys()];
  }

  /** Oldest first. */
  versions(id: string): readonly Change[] {
    return this.#versions.get(id) ?? [];
  }

  changesOf(kind: string): readonly Change[] {
    return this.#ofKind.get(kind) ?? [];
  }

  /** What was true of an object at any moment since `sinceMs`, oldest first. */
  statesSince<T extends KubeObject>(id: string, sinceMs: number): T[] {
    const versions = this.versions(id);
    let first = versions.length;
    while (first > 0 && (versions[first - 1] as Change).atMs > sinceMs) first -= 1;
    return versions.slice(Math.max(0, first - 1)).flatMap(({ after }) => (after === undefined ? [] : [after as T]));
  }

  /** `object` is undefined for a deletion; `key` is the store's. */
  record(key: string, { revision, atMs, by }: Pick<Change, "revision" | "atMs" | "by">, object: KubeObject | undefined): void {
    const known = this.#byKey.get(key);
    if (object === undefined && known === undefined) return;
    const kind = (object ?? known?.object)?.kind ?? "";
    if (object !== undefined) {
      // Ranges and other notes of the api-server are no objects that anybody sees.
      if (object.metadata?.name === undefined) return;
      object.metadata.resourceVersion = String(revision);
    }
    const id = known?.id ?? idOf(kind, object as KubeObject);
    if (object === undefined) this.#byKey.delete(key);
    else this.#byKey.set(key, { id, object });
    const change: Change = { revision, atMs, by, id, kind, before: known?.object, after: object };
    const objects = getOrInsert(this.#objects, kind, () => new Map<string, KubeObject>());
    if (object === undefined) objects.delete(id);
    else objects.set(id, object);
    getOrInsert(this.#versions, id, () => []).push(change);
    this.#length += 1;
    getOrInsert(this.#ofKind, kind, () => []).push(change);
    for (const listener of this.#listeners) listener(change);
  }

  readonly #byKey = new Map<string, { readonly id: string; readonly object: KubeObject }>();
}
