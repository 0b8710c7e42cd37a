import { SystemClock } from "@lenj/base";
import { HealthChecks } from "@lenj/component-base";
import { Registry } from "prom-client";
import { type ProxyState, removalTaint } from "../core/proxy-health.js";
import { serveStatus } from "./status-server.js";

async function get(role: "health" | "metrics", path: string, state: Partial<ProxyState> = {}): Promise<[number, string]> {
  const server = await serveStatus({
    role,
    address: "127.0.0.1",
    port: 0,
    mode: "nftables",
    clock: new SystemClock(),
    health: new HealthChecks(() => undefined),
    metrics: new Registry(),
    state: () => ({ hasSynced: true, lastSyncMs: 1, node: {}, ...state }),
  });
  try {
    const response = await fetch(`http://127.0.0.1:${server.port}${path}`);
    return [response.status, await response.text()];
  } finally {
    await server.close();
  }
}

const leaving = { node: { spec: { taints: [{ key: removalTaint, effect: "NoSchedule" as const }] } } };

it.each<[string, string, Partial<ProxyState>, number, object]>([
  ["/healthz", "in sync", {}, 200, { healthy: true, nodeEligible: true }],
  ["/healthz", "after a failed sync", { hasSynced: false }, 503, { healthy: false, nodeEligible: true }],
  ["/healthz", "on a node that is being removed", leaving, 503, { healthy: true, nodeEligible: false }],
  ["/livez", "on a node that is being removed", leaving, 200, { healthy: true }],
])("%s %s", async (path, _, state, status, document) => {
  const [code, text] = await get("health", path, state);
  expect([code, JSON.parse(text)]).toEqual([status, { lastUpdated: expect.any(String), currentTime: expect.any(String), ...document }]);
});

it("names its mode on the metrics port", async () => expect(await get("metrics", "/proxyMode")).toEqual([200, "nftables"]));
