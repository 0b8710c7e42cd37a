// All nodes share one watch. This makes a node's share of it subject to the node's faults.
import { type InformerHandler, objectName } from "@lenj/client";
import type { FakeNodePorts } from "@lenj/fake-nodes";
import type { corev1 } from "@lenj/proto/k8s";

type View = NonNullable<FakeNodePorts["view"]>;

/** The node learns of each change to its pods only when `relay` runs it. */
export function relayedView(view: View, relay: (action: () => void) => void): View {
  const pods = new Map<string, corev1.Pod>();
  const handlers = new Set<InformerHandler<corev1.Pod>>();
  const put = (pod: corev1.Pod, isInInitialList: boolean): void => {
    const before = pods.get(objectName(pod));
    pods.set(objectName(pod), pod);
    for (const handler of [...handlers]) {
      if (before === undefined) handler.onAdd?.(pod, isInInitialList);
      else handler.onUpdate?.(before, pod);
    }
  };
  view.pods.addHandler({
    onAdd: (pod, isInInitialList) => relay(() => put(pod, isInInitialList)),
    onUpdate: (_, pod) => relay(() => put(pod, false)),
    onDelete: (pod) =>
      relay(() => {
        pods.delete(objectName(pod));
        for (const handler of [...handlers]) handler.onDelete?.(pod);
      }),
  });
  return {
    ...view,
    pods: {
      addHandler: (handler) => {
        for (const pod of pods.values()) handler.onAdd?.(pod, true);
        handlers.add(handler);
        return () => void handlers.delete(handler);
      },
      get: (namespace, name) => pods.get(`${namespace}/${name}`),
      list: () => [...pods.values()],
    },
  };
}
