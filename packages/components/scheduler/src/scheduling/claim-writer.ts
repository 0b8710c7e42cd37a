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
