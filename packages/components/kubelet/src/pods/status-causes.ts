// The causes of pod status updates.
//
// SC1. The write that last changed a pod's desired state (its binding, spec or deletion) causes the updates until the pod is Ready.
// SC2. Later updates report something that happened on the node, such as a crash, and name no write.

import { eventRevision, type WriteCause } from "@lenj/client/cause";
import { isReady } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";

interface Desired {
  readonly generation: number | undefined;
  readonly deletionTimestamp: string | undefined;
  revision: number | undefined;
}

export class StatusCauses {
  readonly #pods = new Map<string, Desired>();

  /** Call it inside the informer's event handler. */
  onPod(uid: string, { metadata }: corev1.Pod): void {
    const { generation, deletionTimestamp } = metadata ?? {};
    const known = this.#pods.get(uid);
    if (known === undefined || known.generation !== generation || known.deletionTimestamp !== deletionTimestamp)
      this.#pods.set(uid, { generation, deletionTimestamp, revision: eventRevision() });
  }

  onWritten(uid: string, status: corev1.PodStatus): void {
    const known = this.#pods.get(uid);
    if (known === undefined || known.deletionTimestamp !== undefined) return;
    if (status.observedGeneration === known.generation && isReady({ status })) known.revision = undefined;
  }

  causeOf(uid: string, because: string): WriteCause {
    const revision = this.#pods.get(uid)?.revision;
    return { revisions: revision === undefined ? [] : [revision], because };
  }

  forget(uid: string): void {
    this.#pods.delete(uid);
  }
}

export function describeStatus(status: corev1.PodStatus): string {
  const [reason] = (status.containerStatuses ?? []).flatMap(({ state }) => (state?.waiting ?? state?.terminated)?.reason ?? []);
  return `the pod is ${status.phase} and ${isReady({ status }) ? "Ready" : "not Ready"}${reason === undefined ? "" : ` (${reason})`}`;
}
