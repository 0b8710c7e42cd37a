// The reclaim policy Recycle: a pod empties a released hostPath or NFS volume, which then becomes Available again. Pure.
//
// RC1. The pod is deleted before the volume is unbound, so its success never counts for a later claim's data.
// Source: pkg/controller/volume/persistentvolume/pv_controller.go recycleVolumeOperation, pkg/volume/util/recyclerclient.
import { Quantity } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";

export const RECYCLER_PREFIX = "recycler-for-";
const RETRY_MS = 15_000;

export interface Recycling {
  readonly recycler: corev1.Pod | undefined;
  /** Pods that have not ended, and name the volume's last claim. */
  readonly users: readonly corev1.Pod[];
}

/** `fail` gives the plan for the phase Failed. */
export function planRecycling(
  volume: corev1.PersistentVolume,
  { recycler, users }: Recycling,
  unbind: Action,
  fail: (message: string) => Plan,
): Plan {
  const resource = resources.pods;
  if (users.length > 0) {
    const message = `Volume is used by pods: ${users.map(objectName).sort().join(",")}`;
    return { events: [{ type: "Normal", reason: "VolumeFailedRecycle", message }], requeueAfterMs: RETRY_MS };
  }
  const object = recyclerOf(volume);
  if (object === undefined) return fail("No recycler plugin found for the volume!");
  if (recycler === undefined) {
    const failed = { reason: "VolumeFailedRecycle", text: "Recycle failed: unexpected error creating recycler pod:  " };
    return {
      actions: [{ verb: "create", resource, object, because: "the volume's reclaim policy is Recycle", report: { failed } }],
      status: (failure) => failure && fail(failed.text + failure.error.message).status?.(failure, []),
    };
  }
  if (!isPodFinished(recycler) || recycler.metadata?.deletionTimestamp !== undefined) return { requeueAfterMs: RETRY_MS };
  const deletion: Action = { verb: "delete", resource, object: recycler, because: "it has ended" };
  if (recycler.status?.phase === "Succeeded")
    return { actions: [deletion, unbind], outcomeEvents: [{ type: "Normal", reason: "VolumeRecycled", message: "Volume recycled" }] };
  const cause = recycler.status?.message || "pod failed, pod.Status.Message unknown";
  return { ...fail(`Recycle failed: failed to recycle volume: ${cause}`), actions: [deletion], requeueAfterMs: RETRY_MS };
}

function recyclerOf({ metadata, spec }: corev1.PersistentVolume): corev1.Pod | undefined {
  const { hostPath, nfs, capacity } = spec ?? {};
  const source = hostPath ? { hostPath: { path: hostPath.path } } : nfs && { nfs: { server: nfs.server, path: nfs.path } };
  const gibibytes = Math.floor(Number(Quantity.parse(String(capacity?.["storage"] ?? 0)).value()) / 2 ** 30);
  const container = {
    name: "pv-recycler",
    image: "registry.k8s.io/build-image/debian-base:bookworm-v1.0.6",
    command: ["find", "/scrub", "-mindepth", "1", "-delete"],
    volumeMounts: [{ name: "vol", mountPath: "/scrub" }],
  };
  return (
    source && {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { namespace: "default", name: RECYCLER_PREFIX + metadata?.name },
      spec: {
        activeDeadlineSeconds: Math.max(hostPath ? 60 : 300, gibibytes * 30),
        restartPolicy: "Never",
        volumes: [{ name: "vol", ...source }],
        containers: [container],
      },
    }
  );
}
