// Has objects written again as they are: the api-server then stores them in its present version, encrypted with its present key.
//
// R1. Nothing of an object changes, and none is made: each request names the uid and the version that were read.
// R2. Objects that somebody wrote since the migration began are as they should be. So after a restart only the rest is left.

import { ignoring } from "@lenj/base";
import { type ApiClient, apiVersionOf, isApiError, isConflict, isNotFound, type KubeObject } from "@lenj/client";
import { allOrFirstError } from "@lenj/controller-runtime";
import type { CatalogEntry } from "../../core/resource-catalog.js";
import { isNewer } from "./steps.js";

/** Objects that are held in memory at a time. */
const pageSize = 500;
/** Writes under way at a time: enough to be quick, few enough to leave the api-server to others. */
const parallelMax = 8;
const fieldManager = "storage-version-migrator-controller";
/** The server is busy, or did not answer: another attempt may do. */
const passingCodes: readonly number[] = [0, 429, 500, 503, 504];

export interface Rewrite {
  readonly client: ApiClient;
  readonly entry: CatalogEntry;
  /** Objects with a newer version are left alone. */
  readonly checkpoint: string;
  readonly signal: AbortSignal;
}

/** Throws what one of the objects was refused with. */
export async function rewriteAll({ client, entry, checkpoint, signal }: Rewrite): Promise<void> {
  const resource = { group: entry.group, version: entry.version, resource: entry.resource };
  const rewrite = async ({ metadata = {} }: KubeObject): Promise<void> => {
    const { namespace, name = "", uid, resourceVersion } = metadata;
    const key = namespace === undefined ? { name } : { namespace, name };
    const body = { apiVersion: apiVersionOf(entry), kind: entry.kind, metadata: { ...key, uid, resourceVersion } };
    await client.patch(resource, key, { type: "apply", body }, { fieldManager, signal }).catch(ignoring(isConflict, isNotFound)); // Changed, gone, or made anew in the meantime.
  };
  let next: string | undefined;
  do {
    const page = await client.list<KubeObject>(resource, { limit: pageSize, ...(next !== undefined && { continue: next }), signal });
    const old = page.items.filter(({ metadata }) => !isNewer(metadata?.resourceVersion ?? "", checkpoint));
    for (let first = 0; first < old.length; first += parallelMax) await allOrFirstError(old.slice(first, first + parallelMax).map(rewrite));
    next = page.continue;
  } while (next);
}

export function isPassing(error: unknown): boolean {
  // A continue token that expired is as good as a busy server: the next attempt begins anew.
  return !isApiError(error) || passingCodes.includes(error.code) || error.code === 410;
}
