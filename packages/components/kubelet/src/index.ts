// The kubelet as a library: `Kubelet`, the ports that it is assembled from, and the parts needed to implement those ports.
export { KubeletMetrics } from "./metrics/drivers/kubelet-metrics.js";
export * from "./portable.js";
export { Gate } from "./server/drivers/caller.js";
export { sendJSON, sendText } from "./server/drivers/responses.js";
