// The state of a rotated certificate. Source: pkg/kubelet/certificate/kubelet.go.
import { Counter, Gauge, type Registry } from "prom-client";
import type { RenewalPorts } from "../../identity/certificate-renewal.js";

const names = {
  client: ["kubelet_certificate_manager_client_ttl_seconds", "kubelet_certificate_manager_client_expiration_renew_errors"],
  serving: ["kubelet_certificate_manager_server_ttl_seconds", "kubelet_server_expiration_renew_errors"],
} as const;

/** `ports` with a count of failed renewals. The time to live is +Inf while there is no certificate. */
export function withCertificateMetrics(
  ports: RenewalPorts & { readonly kind: keyof typeof names },
  registry: Registry | undefined,
): RenewalPorts {
  if (registry === undefined) return ports;
  const [ttlName, errorsName] = names[ports.kind];
  new Gauge({
    name: ttlName,
    help: `Seconds until the kubelet's ${ports.kind} certificate expires.`,
    registers: [registry],
    collect() {
      const untilMs = ports.validity()?.untilMs ?? 0;
      this.set(untilMs === 0 ? Number.POSITIVE_INFINITY : Math.trunc((untilMs - ports.clock.wallMs()) / 1_000));
    },
  });
  const errors = new Counter({
    name: errorsName,
    help: `Failed renewals of the kubelet's ${ports.kind} certificate.`,
    registers: [registry],
  });
  return { ...ports, onFailure: () => errors.inc() };
}
