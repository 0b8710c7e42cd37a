// Pods of this node's files, and what they may not ask for. Upstream: pkg/kubelet/config/common.go.
import type { corev1 } from "@lenj/proto/k8s";
import { podContainers } from "./containers.js";
import { annotations, isStaticPod, podKey } from "./identity.js";
import { isTerminalPhase } from "./phase.js";
import { withSource } from "./pod-source.js";

/** The pod of a manifest as this node runs it; `hash` names the content of the file. */
export function placeStaticPod(
  pod: corev1.Pod,
  where: { readonly file?: string; readonly nodeName: string; readonly hash: string; readonly nowMs: number },
): corev1.Pod {
  const { file, nodeName } = where;
  const uid = pod.metadata?.uid || where.hash;
  const placed: corev1.Pod = {
    ...pod,
    metadata: {
      ...pod.metadata,
      name: `${pod.metadata?.name ?? ""}-${nodeName}`,
      namespace: pod.metadata?.namespace || "default",
      uid,
      annotations: {
        ...pod.metadata?.annotations,
        [annotations.configHash]: uid,
        ...(file !== undefined && { "lenj.dev/manifest": file }),
      },
    },
    spec: {
      ...(pod.spec as corev1.PodSpec),
      nodeName,
      // Node problems do not evict them.
      tolerations: [
        ...(pod.spec?.tolerations ?? []).filter(({ key, effect }) => key || effect !== "NoExecute"),
        { operator: "Exists", effect: "NoExecute" },
      ],
    },
  };
  return withSource(placed, "file", where.nowMs);
}

/** What of the API the pod refers to: it has to run before there is an api-server. Undefined: nothing. */
export function apiReference(pod: corev1.Pod): string | undefined {
  const { spec } = pod;
  if ((spec?.serviceAccountName ?? "") !== "") return "serviceaccounts";
  const containers = podContainers(pod).map(({ container }) => container);
  const sources = containers.flatMap((container) => container.envFrom ?? []);
  const values = containers.flatMap((container) => (container.env ?? []).map((variable) => variable.valueFrom));
  if ((spec?.imagePullSecrets ?? []).length > 0) return "secrets";
  if (sources.some((source) => source.secretRef !== undefined) || values.some((value) => value?.secretKeyRef !== undefined))
    return "secrets";
  if (sources.some((source) => source.configMapRef !== undefined) || values.some((value) => value?.configMapKeyRef !== undefined))
    return "configmaps";
  if ((spec?.resourceClaims ?? []).length > 0) return "resourceclaims";
  for (const volume of spec?.volumes ?? []) {
    const reference = volumeReference(volume);
    if (reference !== undefined) return reference;
  }
  return undefined;
}

function volumeReference(volume: corev1.Volume): string | undefined {
  if (volume.configMap !== undefined) return "configmaps (via configmap volumes)";
  if (volume.secret !== undefined) return "secrets (via secret volumes)";
  if (volume.csi !== undefined) return "csidrivers (via CSI volumes)";
  if (volume.persistentVolumeClaim !== undefined) return "persistentvolumeclaims";
  if (volume.ephemeral !== undefined) return "persistentvolumeclaims (via ephemeral volumes)";
  for (const source of volume.projected?.sources ?? []) {
    if (source.configMap !== undefined) return "configmaps (via projected volumes)";
    if (source.secret !== undefined) return "secrets (via projected volumes)";
    if (source.serviceAccountToken !== undefined) return "serviceaccounts (via projected volumes)";
    if (source.clusterTrustBundle !== undefined) return "clustertrustbundles";
    if (source.podCertificate !== undefined) return "podcertificates";
  }
  return undefined;
}

/** The mirror shows this very content of the file. */
export function isMirrorOf(mirror: corev1.Pod, pod: corev1.Pod): boolean {
  const hash = pod.metadata?.annotations?.[annotations.configHash];
  return hash !== undefined && podKey(mirror) === podKey(pod) && mirror.metadata?.annotations?.[annotations.configMirror] === hash;
}

/**
 * A static pod with the status its mirror shows, as pods of the api-server come with theirs: what a restarted kubelet
 * resumes from. A finished static pod starts afresh, because no controller would recreate it.
 */
export function withMirrorStatus(pod: corev1.Pod, mirror: corev1.Pod | undefined): corev1.Pod {
  if (mirror?.status === undefined || !isMirrorOf(mirror, pod) || isTerminalPhase(mirror.status.phase)) return pod;
  return { ...pod, status: mirror.status };
}

/** Two generations of one static pod must not run side by side: they share files and ports. */
export function isOtherGeneration(pod: corev1.Pod, other: corev1.Pod): boolean {
  return isStaticPod(pod) && isStaticPod(other) && podKey(pod) === podKey(other) && pod.metadata?.uid !== other.metadata?.uid;
}
