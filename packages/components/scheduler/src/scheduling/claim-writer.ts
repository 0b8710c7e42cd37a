// Changes the status of resource claims. Others write there too: what is changed is what the claim is by then.
import { formatTime } from "@lenj/apimachinery";
import type { Clock } from "@lenj/base";
import { type ApiClient, isConflict } from "@lenj/client";
import type { resourcev1 } from "@lenj/proto/k8s";
import type { ClaimWrite } from "@lenj/scheduler-framework";
import { resourceClaims } from "@lenj/scheduler-framework/cache";

const TRIES_MAX = 5;

export async function writeClaim(
  { client, clock }: { readonly client: ApiClient; readonly clock: Clock },
  { claim, finalizer, status }: ClaimWrite,
  signal?: AbortSignal,
): Promise<void> {
  const { namespace = "", name = "" } = claim.metadata ?? {};
  const key = { namespace, name };
  const options = signal === undefined ? {} : { signal };
  let now = claim;
  for (let attempt = 1; ; attempt++) {
    try {
      if (now.metadata?.uid !== claim.metadata?.uid || now.metadata?.deletionTimestamp !== undefined)
        throw new Error(`claim ${namespace}/${name} got deleted in the meantime`);
      const { resourceVersion, finalizers = [] } = now.metadata ?? {};
      // An allocated claim stays until nobody needs its devices.
      if (finalizer !== undefined && !finalizers.includes(finalizer)) {
        const body = { metadata: { resourceVersion, finalizers: [...finalizers, finalizer] } };
        now = await client.patch<resourcev1.ResourceClaim>(resourceClaims, key, { type: "merge", body }, options);
      }
      const body = { metadata: { resourceVersion: now.metadata?.resourceVersion }, status: status(now, formatTime(clock.wallMs())) };
      await client.patch(resourceClaims, key, { type: "merge", body }, { ...options, subresource: "status" });
      return;
    } catch (error) {
      if (!isConflict(error) || attempt === TRIES_MAX) throw error;
      now = await client.get<resourcev1.ResourceClaim>(resourceClaims, key, options);
    }
  }
}

/** For a claim that the scheduler created, and that no pod uses. */
export async function deleteClaim(client: ApiClient, { metadata }: resourcev1.ResourceClaim, signal: AbortSignal): Promise<void> {
  const { namespace = "", name = "", uid } = metadata ?? {};
  const body = { metadata: { uid, "$deleteFromPrimitiveList/finalizers": ["resource.kubernetes.io/delete-protection"] } };
  await client.patch(resourceClaims, { namespace, name }, { type: "strategic", body }, { signal });
  await client.delete(resourceClaims, { namespace, name }, { signal });
}

/** Takes the pod out of the claim's consumers. */
export async function unreserveClaim(client: ApiClient, { metadata }: resourcev1.ResourceClaim, podUID = ""): Promise<void> {
  const { namespace = "", name = "", uid } = metadata ?? {};
  const body = { metadata: { uid }, status: { reservedFor: [{ $patch: "delete", uid: podUID }] } };
  await client.patch(resourceClaims, { namespace, name }, { type: "strategic", body }, { subresource: "status" });
}
