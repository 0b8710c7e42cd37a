// Which APIServices are unavailable, as their conditions say. Source: k8s.io/kube-aggregator pkg/controllers/status/metrics.
import { Counter, Gauge, type Registry } from "@lenj/component-base/metrics";
import type { ObjectReader } from "../auth/ports.js";
import type { APIService } from "./availability.js";

const resource = { group: "apiregistration.k8s.io", resource: "apiservices" };

/** The reason, if it is unavailable. */
const failureOf = (service: APIService | undefined): string | undefined =>
  service?.status?.conditions?.find(({ type, status }) => type === "Available" && status === "False")?.reason;

/** Returns the function that stops counting. */
export function registerAvailabilityMetrics(registry: Registry, reader: ObjectReader): () => void {
  new Gauge({
    name: "aggregator_unavailable_apiservice",
    help: "1 for each APIService that is unavailable, 0 for the others.",
    labelNames: ["name"],
    registers: [registry],
    collect() {
      this.reset();
      for (const service of reader.list<APIService>(resource))
        this.set({ name: service.metadata?.name ?? "" }, failureOf(service) === undefined ? 0 : 1);
    },
  });
  const total = new Counter({
    name: "aggregator_unavailable_apiservice_total",
    help: "How often an APIService became unavailable, by name and reason.",
    labelNames: ["name", "reason"],
    registers: [registry],
  });
  return reader.observe<APIService>(resource, (before, after) => {
    const reason = failureOf(after);
    if (reason !== undefined && failureOf(before) === undefined) total.inc({ name: after?.metadata?.name ?? "", reason });
  });
}
