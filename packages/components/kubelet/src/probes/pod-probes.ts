// The probes of this node's pods, joined to what workers and runtime know of them.
import type { corev1 } from "@lenj/proto/k8s";
import type { RuntimeObserver } from "../cri/container-runtime.js";
import { ProbeSet, type ProbeSetOptions } from "./probe-set.js";
import { probeSubject } from "./probe-subject.js";

export interface PodProbesOptions extends Pick<ProbeSetOptions, "probe" | "clock" | "random" | "logger" | "onChange"> {
  readonly observer: Pick<RuntimeObserver, "get">;
  readonly worker: (uid: string) => { readonly pod: corev1.Pod; readonly stage: "running" | "stopping" | "stopped" } | undefined;
  /** Where pods on the node's own network are reached. */
  readonly nodeIP: string | undefined;
  readonly warn: (pod: corev1.Pod, reason: string, message: string, containerName: string) => void;
}

export function createPodProbes(options: PodProbesOptions): ProbeSet {
  const { observer, worker, nodeIP, warn, ...rest } = options;
  const probes: ProbeSet = new ProbeSet({
    ...rest,
    subject: (uid, name, kind) =>
      probeSubject({ pod: worker(uid)?.pod, stage: worker(uid)?.stage, runtime: observer.get(uid), probes, uid, name, kind }),
    podIP: (uid) => (worker(uid)?.pod.spec?.hostNetwork === true ? nodeIP : observer.get(uid)?.sandboxes[0]?.ips[0]) ?? "",
    onUnhealthy: (uid, name, reason, message) => {
      const pod = worker(uid)?.pod;
      if (pod !== undefined) warn(pod, reason, message, name);
    },
  });
  return probes;
}
