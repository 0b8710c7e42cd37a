// Plays scheduler and kubelet for unit tests of whole controllers.
import type { TestServer } from "@lenj/apiserver/testing";
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";

/** One step of every pod: those being deleted vanish, the others run and are ready, or not. */
export async function runPods(client: TestServer, isHealthy: (pod: corev1.Pod) => boolean = () => true): Promise<void> {
  for (const pod of client.objects<corev1.Pod>(resources.pods)) {
    const { namespace = "", name = "", deletionTimestamp } = pod.metadata ?? {};
    const key = { namespace, name };
    if (deletionTimestamp !== undefined) await client.delete(resources.pods, key, { gracePeriodSeconds: 0 });
    else if (pod.status?.phase !== "Running") {
      const ready = isHealthy(pod) ? "True" : "False";
      const conditions = [{ type: "Ready", status: ready, lastTransitionTime: new Date(client.clock.wallMs()).toISOString() }];
      const body = { status: { phase: "Running", conditions } };
      await client.patch(resources.pods, key, { type: "merge", body }, { subresource: "status" });
    }
  }
}
