import { SystemClock } from "@lenj/base";
import { HealthChecks } from "@lenj/component-base";
import { Registry } from "prom-client";
import { type ProxyState, removalTaint } from "../core/proxy-health.js";
import { serveStatus } from "./status-server.js";

const nowMs = 1_000_000;

async function get(role: "health" | "metrics", path: string, state: Partial<ProxyState> = {}): Promise<[number, string]> {
  const server = await serveStatus({
    role,
    address: "127.0.0.1",
    port: 0,
    mode: "nftables",
    clock: Object.assign(new SystemClock(), { wallMs: () => nowMs }),
    health: new HealthChecks(() => undefined),
    metrics: new Registry(),
    state: () => ({ lastSyncMs: 1, pendingSinceMs: undefined, families: ["IPv4"], node: {}, ...state }),
  });
  try {
    const response = await fetch(`http://127.0.0.1:${server.port}${path}`);
    const text = await response.text();
    expect(response.headers.get("content-length")).toBe(String(text.length));
    return [response.status, text];
  } finally {
    await server.close();
  }
}

const synced = (healthy: boolean) => ({ healthy, status: { IPv4: { lastUpdated: "1970-01-01T00:00:00.001Z", healthy } } });
const leaving = { node: { spec: { taints: [{ key: removalTaint, effect: "NoSchedule" as const }] } } };

it.each<[string, string, Partial<ProxyState>, number, object]>([
  ["/healthz", "in sync", {}, 200, { ...synced(true), nodeEligible: true }],
  ["/healthz", "before the first sync", { lastSyncMs: undefined, pendingSinceMs: 1 }, 200, { healthy: true, nodeEligible: true }],
  ["/healthz", "while a sync is being retried", { pendingSinceMs: nowMs - 59_999 }, 200, { ...synced(true), nodeEligible: true }],
  ["/healthz", "when syncs have failed for a minute", { pendingSinceMs: nowMs - 60_000 }, 503, { ...synced(false), nodeEligible: true }],
  ["/healthz", "on a node that is being removed", leaving, 503, { ...synced(true), nodeEligible: false }],
  ["/livez", "on a node that is being removed", leaving, 200, synced(true)],
])("%s %s", async (path, _, state, status, document) => {
  const [code, text] = await get("health", path, state);
  expect([code, JSON.parse(text)]).toEqual([status, { lastUpdated: expect.any(String), currentTime: expect.any(String), ...document }]);
});

it("names its mode on the metrics port", async () => expect(await get("metrics", "/proxyMode")).toEqual([200, "nftables"]));
