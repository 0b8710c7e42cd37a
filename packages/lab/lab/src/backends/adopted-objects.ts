// Keeps garbage collection from an older object that a session's workload or operator has adopted.
//
// A1. Its controller would restore an owner reference that is removed. So the object gets a second owner until the first is gone.
// A2. That owner is the namespace kube-system, which cannot be deleted. A reference that a crash leaves behind is thus harmless.
// A3. Both references are removed here. The garbage collector learns of a new CRD's resources only every 30 seconds.
import { type Clock, delay, ignoring, messageOf } from "@lenj/base";
import { type ApiClient, isNotFound, objectName, resources } from "@lenj/client";
import type { metav1 } from "@lenj/proto/k8s";
import { type Doomed, deleteWithControllers, type Found, keyOf, uidOf } from "./doomed-objects.js";

const deleteMsMax = 10_000;
/** Also the time that an adopter's controller gets to see its deletion. */
const pollMs = 250;

/** The function that it returns deletes the adopters, and resolves with a sentence for each adopted object. */
export async function protectAdopted(
  client: ApiClient,
  { doomed, adopted }: Doomed,
  clock: Clock,
  signal: AbortSignal,
): Promise<() => Promise<string[]>> {
  if (adopted.length === 0) return async () => [];
  const name = "kube-system";
  const anchor = { apiVersion: "v1", kind: "Namespace", name, uid: uidOf(await client.get(resources.namespaces, { name }, { signal })) };
  const setOwners = ({ resource, object }: Found, ownerReferences: readonly metav1.OwnerReference[]): Promise<unknown> =>
    client
      .patch(resource, keyOf(object), { type: "merge", body: { metadata: { uid: uidOf(object), ownerReferences } } }, { signal })
      .catch(ignoring(isNotFound));
  await Promise.all(adopted.map((one) => setOwners(one, [...(one.object.metadata?.ownerReferences ?? []), anchor])));

  const exists = async ({ resource, object }: Found): Promise<boolean> =>
    (await client.get(resource, keyOf(object), { signal }).catch(ignoring(isNotFound)))?.metadata?.uid === uidOf(object);
  const release = async (found: Found): Promise<void> => {
    const owners = found.object.metadata?.ownerReferences?.flatMap(({ uid = "" }) => doomed.get(uid) ?? []) ?? [];
    for (const owner of owners) await deleteWithControllers(client, owner, doomed, signal);
    for (const deadlineMs = clock.monotonicMs() + deleteMsMax; clock.monotonicMs() < deadlineMs;) {
      const remain = await Promise.all(owners.map(exists));
      await delay(clock, pollMs, signal);
      if (remain.includes(true)) continue;
      const { ownerReferences = [] } = (await client.get(found.resource, keyOf(found.object), { signal })).metadata ?? {};
      return void (await setOwners(
        found,
        ownerReferences.filter(({ uid = "" }) => uid !== anchor.uid && !doomed.has(uid)),
      ));
    }
    throw new Error(`it was kept, but still lists its adopter and the namespace ${name} as owners`);
  };
  const describe = ({ resource, object }: Found): string => `the older ${resource.resource} ${objectName(object)}, which had been adopted`;
  return () =>
    Promise.all(
      adopted.map((one) =>
        release(one).then(
          () => `kept ${describe(one)}`,
          (error: unknown) => `cannot release ${describe(one)}: ${messageOf(error)}`,
        ),
      ),
    );
}
