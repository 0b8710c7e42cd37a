// The proxy's /healthz and /livez. Load balancers send a node traffic only while /healthz succeeds. Source: pkg/proxy/healthcheck/proxy_health.go.
import type { corev1 } from "@lenj/proto/k8s";

export interface ProxyState {
  /** The kernel has the current rules. */
  readonly hasSynced: boolean;
  /** Epoch milliseconds; 0 before the first sync. */
  readonly lastSyncMs: number;
  readonly node: corev1.Node | undefined;
}

/** The cluster autoscaler sets it on a node that it is about to remove. */
export const removalTaint = "ToBeDeletedByClusterAutoscaler";

const isEligible = (node: corev1.Node | undefined): boolean =>
  node !== undefined && node.metadata?.deletionTimestamp === undefined && !node.spec?.taints?.some(({ key }) => key === removalTaint);

/** Liveness ignores the node, and a restart would not help a proxy that has yet to sync. */
export function proxyHealth(path: "/healthz" | "/livez", state: ProxyState, nowMs: number): { status: number; document: object } {
  const healthy = state.hasSynced || (path === "/livez" && state.lastSyncMs === 0);
  const nodeEligible = path === "/healthz" ? isEligible(state.node) : undefined;
  const isServing = healthy && nodeEligible !== false;
  const [lastUpdated, currentTime] = [isServing ? nowMs : state.lastSyncMs, nowMs].map((ms) => new Date(ms).toISOString());
  return { status: isServing ? 200 : 503, document: { lastUpdated, currentTime, nodeEligible, healthy } };
}
