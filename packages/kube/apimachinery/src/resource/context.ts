import type { Clock, Random } from "@lenj/base";

export interface RequestUser {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
}

/** What a resource's hooks may know of the request they serve. */
export interface RequestContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly user: RequestUser;
  /** From the URL; "" for cluster-scoped resources. */
  readonly namespace: string;
  /** From the URL; "" when creating. */
  readonly name: string;
  readonly dryRun: boolean;
  /** For a warning about something that preparation removes. The client gets it even if the request fails. */
  readonly warn?: (text: string) => void;
}

/** The last one formatted: objects that are written one after another mostly share it. */
let last = { second: 0, text: "1970-01-01T00:00:00Z" };

/** RFC 3339 in whole seconds, the form of every metav1.Time. */
export function formatTime(wallMs: number): string {
  const second = Math.floor(wallMs / 1_000);
  if (second !== last.second) last = { second, text: `${new Date(wallMs).toISOString().slice(0, 19)}Z` };
  return last.text;
}

/** RFC 3339 with microseconds, the form of every metav1.MicroTime. */
export function formatMicroTime(wallMs: number): string {
  return `${new Date(Math.floor(wallMs)).toISOString().slice(0, 23)}000Z`;
}
