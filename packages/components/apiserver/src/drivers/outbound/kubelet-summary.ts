// Reads /stats/summary of a node's kubelet.

import { request } from "node:https";
import { newNotFound } from "@lenj/apimachinery";
import { fetchText } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../../auth/ports.js";
import type { UsageSummary } from "../../metrics-api/usage.js";
import type { AskKubelet } from "../../metrics-api/usage-reader.js";
import { kubeletOf } from "../../proxy/kubelet-location.js";
import type { KubeletAccess } from "../../proxy/subresource-proxies.js";

/** A thousand pods take less. */
const answerBytesMax = 16 << 20;

export function kubeletSummaries(reader: ObjectReader, kubelets: KubeletAccess): AskKubelet {
  return async (nodeName, signal) => {
    const node = reader.get<corev1.Node>({ group: "", resource: "nodes" }, undefined, nodeName);
    if (node === undefined) throw newNotFound({ group: "", resource: "nodes" }, nodeName);
    const { host, port } = kubeletOf(node, kubelets.preferredAddressTypes);
    const { cert, key, ca } = kubelets;
    const asked = request({ host, port, path: "/stats/summary", cert, key, ca, rejectUnauthorized: ca !== undefined, signal });
    const { code, text } = await fetchText(asked, answerBytesMax);
    if (code !== 200) throw new Error(`the kubelet of ${nodeName} responded with ${code}: ${text}`);
    return JSON.parse(text) as UsageSummary;
  };
}
