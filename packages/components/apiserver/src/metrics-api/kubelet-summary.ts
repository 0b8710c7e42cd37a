// Reads /stats/summary of a node's kubelet.
import { newNotFound } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../auth/ports.js";
import { kubeletOf } from "../proxy/kubelet-location.js";
import type { Relay, RelayTarget } from "../proxy/relay.js";
import type { KubeletAccess } from "../proxy/subresource-proxies.js";
import type { UsageSummary } from "./usage.js";
import type { AskKubelet } from "./usage-reader.js";

export function kubeletSummaries(reader: ObjectReader, kubelets: KubeletAccess, relay: Relay): AskKubelet {
  return async (nodeName, signal) => {
    const node = reader.get<corev1.Node>({ group: "", resource: "nodes" }, undefined, nodeName);
    if (node === undefined) throw newNotFound({ group: "", resource: "nodes" }, nodeName);
    const { host, port } = kubeletOf(node, kubelets.preferredAddressTypes);
    const { cert, key, ca, connectTimeoutMs } = kubelets;
    const tls = { cert, key, ca, isVerified: ca !== undefined };
    const target: RelayTarget = { scheme: "https", host, port, path: "/stats/summary", tls, connectTimeoutMs };
    const { code, text } = await relay.get(target, { headers: {}, signal });
    if (code !== 200) throw new Error(`the kubelet of ${nodeName} responded with ${code}: ${text}`);
    return JSON.parse(text) as UsageSummary;
  };
}
