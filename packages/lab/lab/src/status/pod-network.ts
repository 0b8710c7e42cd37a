// What a Node says about its pod network. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import { singleNetworkCondition } from "@lenj/runtime/core";

/** How a CNI plugin of the node conflicts with the built-in network. */
export const findSecondNetwork = ({ status }: corev1.Node): string | undefined =>
  status?.conditions?.find(({ type, status }) => type === singleNetworkCondition && status === "False")?.message;

/** Why the runtime has no network. Every kubelet passes the runtime's reason on in this form, and has no field for it. */
export const findMissingPlugin = (ready: corev1.NodeCondition | undefined): string | undefined =>
  ready?.status === "False"
    ? /^container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:(.*)$/s.exec(ready.message ?? "")?.[1]
    : undefined;
