import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { Registry } from "prom-client";
import { renewCertificates } from "../../identity/certificate-renewal.js";
import { clientCertificateOf } from "../../identity/request-certificate.js";
import { withCertificateMetrics } from "./certificate-metrics.js";

it("shows how long a certificate lasts, and counts failed renewals", async () => {
  const clock = new ManualClock();
  const registry = new Registry();
  const stop = new AbortController();
  const ports = withCertificateMetrics(
    {
      kind: "client" as const,
      options: clientCertificateOf("a"),
      clock,
      random: new SeededRandom(1),
      logger: { ...silentLogger, warn: () => stop.abort() },
      client: { create: () => Promise.reject(new Error("refused")) } as never,
      validity: () => ({ fromMs: clock.wallMs() - 3_600_000, untilMs: clock.wallMs() + 90_000 }),
      use: () => Promise.resolve(),
    },
    registry,
  );
  await expect(renewCertificates(ports, stop.signal)).rejects.toThrow();
  const text = await registry.metrics();
  expect(text).toContain("\nkubelet_certificate_manager_client_ttl_seconds 90\n");
  expect(text).toContain("\nkubelet_certificate_manager_client_expiration_renew_errors 1\n");
});
