// Warns of image pull secrets that the kubelet cannot read. Upstream: getPullSecretsForPod in pkg/kubelet/kubelet_pods.go.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { podNamespace } from "../pods/core/identity.js";
import type { PodPorts } from "../pods/pod-ports.js";

/** Also when no image needs them. A secret that cannot be read counts as missing. */
export async function reportMissingPullSecrets(
  { objects, events }: Pick<PodPorts, "objects" | "events">,
  pod: corev1.Pod,
  signal: AbortSignal,
): Promise<void> {
  const names = (pod.spec?.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
  const isMissing = (name: string): Promise<boolean> =>
    objects.getAll(resources.secrets, podNamespace(pod), [name], signal, pod).then(
      (found) => !found.has(name),
      () => !signal.aborted,
    );
  const verdicts = await Promise.all(names.map(isMissing));
  const missing = names.filter((_, position) => verdicts[position]);
  if (missing.length === 0) return;
  const message = `Unable to retrieve some image pull secrets (${missing.join(", ")}); attempting to pull the image may not succeed.`;
  events.record(pod, "Warning", "FailedToRetrieveImagePullSecret", message);
}
