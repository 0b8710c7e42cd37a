// Reads /stats/summary of a node's kubelet.
import { request } from "node:https";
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
    const { host, port } = kubeletOf(node, nodeName, kubelets.preferredAddressTypes);
    const { cert, key, ca } = kubelets;
    return new Promise<UsageSummary>((resolve, reject) => {
      const asked = request({ host, port, path: "/stats/summary", cert, key, ca, rejectUnauthorized: ca !== undefined, signal });
      asked.on("error", reject);
      asked.on("response", (response) => {
        const chunks: Buffer[] = [];
        let sizeBytes = 0;
        response.on("data", (chunk: Buffer) => {
          sizeBytes += chunk.length;
          if (sizeBytes > answerBytesMax) response.destroy(new Error(`the response of the kubelet of ${nodeName} is too large`));
          else chunks.push(chunk);
        });
        response.on("error", reject);
        response.on("end", () => {
          const text = Buffer.concat(chunks).toString("utf8");
          if (response.statusCode !== 200)
            return reject(new Error(`the kubelet of ${nodeName} responded with ${response.statusCode}: ${text}`));
          try {
            resolve(JSON.parse(text) as UsageSummary);
          } catch (error) {
            reject(error as Error);
          }
        });
      });
      asked.end();
    });
  };
}
