// Which Services a pod's change concerns. Source: staging/endpointslice/util/controller_utils.go.
import { compileLabelMap } from "@lenj/apimachinery";
import { type Informer, objectName } from "@lenj/client";
import type { ReconcileLoop } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { isSameJSON } from "../../core/canonical-json.js";
import { isPodReady } from "../../core/pod-state.js";
import { selectsPods } from "./endpoint.js";

/** Changes of many pods of one Service are taken together. */
const BATCH_MS = 50;

/** As upstream, the phase does not count: an unready pod that ends stays listed until its Service is reconciled for another reason. */
const hasEndpointChanged = (before: corev1.Pod, after: corev1.Pod): boolean =>
  after.metadata?.deletionTimestamp !== undefined ||
  isPodReady(before) !== isPodReady(after) ||
  !isSameJSON(before.status?.podIPs, after.status?.podIPs);

/** Enqueues the Services that a pod enters or leaves, and those in which its endpoint changes. */
export function enqueuePodChanges(pods: Informer<corev1.Pod>, services: Informer<corev1.Service>, { queue }: ReconcileLoop): void {
  const onChange = (before: corev1.Pod | undefined, after: corev1.Pod | undefined): void => {
    const isChanged = before === undefined || after === undefined || hasEndpointChanged(before, after);
    if (!isChanged && isSameJSON(before.metadata?.labels, after.metadata?.labels)) return;
    for (const service of services.lister.list((after ?? before)?.metadata?.namespace).filter(selectsPods)) {
      const selector = compileLabelMap(service.spec?.selector);
      const [was, is] = [before, after].map((pod) => pod !== undefined && selector.matches(pod.metadata?.labels));
      if (was !== is || (is && isChanged)) queue.addAfter(objectName(service), BATCH_MS);
    }
  };
  pods.addHandler({ onAdd: (pod) => onChange(undefined, pod), onUpdate: onChange, onDelete: (pod) => onChange(pod, undefined) });
}
