// The proxy's /healthz and /livez. Load balancers send a node traffic only while /healthz succeeds. Source: pkg/proxy/healthcheck/proxy_health.go.
import type { corev1 } from "@lenj/proto/k8s";

export interface ProxyState {
  /** Epoch milliseconds; undefined before the first sync. */
  readonly lastSyncMs: number | undefined;
  /** Since when a change has waited for the kernel; undefined if none does. */
  readonly pendingSinceMs: number | undefined;
  /** Those that have rules for Services. */
  readonly families: readonly string[];
  readonly node: corev1.Node | undefined;
}

/** The cluster autoscaler sets it on a node that it is about to remove. */
export const removalTaint = "ToBeDeletedByClusterAutoscaler";

const isEligible = (node: corev1.Node | undefined): boolean =>
  node !== undefined && node.metadata?.deletionTimestamp === undefined && !node.spec?.taints?.some(({ key }) => key === removalTaint);

/** Twice kube-proxy's default sync period. */
const pendingMsMax = 60_000;

/** A failed sync alone does not count, and a proxy that has yet to sync is healthy. */
export const isProxyHealthy = ({ lastSyncMs, pendingSinceMs }: Omit<ProxyState, "node" | "families">, nowMs: number): boolean =>
  lastSyncMs === undefined || nowMs - (pendingSinceMs ?? nowMs) < pendingMsMax;

const formatTime = (ms: number | undefined): string => (ms === undefined ? "0001-01-01T00:00:00Z" : new Date(ms).toISOString());

/** Liveness ignores the node. */
export function proxyHealth(path: "/healthz" | "/livez", state: ProxyState, nowMs: number): { status: number; document: object } {
  const healthy = isProxyHealthy(state, nowMs);
  const nodeEligible = path === "/healthz" ? isEligible(state.node) : undefined;
  const isServing = healthy && nodeEligible !== false;
  const [lastSync, currentTime] = [formatTime(state.lastSyncMs), formatTime(nowMs)];
  const families = state.families.map((family) => [family, { lastUpdated: lastSync, healthy }]);
  const status = state.lastSyncMs === undefined || families.length === 0 ? undefined : Object.fromEntries(families);
  return {
    status: isServing ? 200 : 503,
    document: { lastUpdated: isServing ? currentTime : lastSync, currentTime, nodeEligible, healthy, status },
  };
}
