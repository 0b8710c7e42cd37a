// What a process sends to api-servers and webhooks, under client-go's names. Source: k8s.io/component-base metrics/prometheus/restclient.
import { Counter, Histogram, type Registry } from "prom-client";

export interface ClientRequest {
  /** The HTTP method; for gRPC, that of the same request over REST. */
  readonly method: string;
  /** "host:port". */
  readonly host: string;
  /** Undefined if there was no response. */
  readonly code: number | undefined;
  readonly seconds: number;
}

/** Registers the metrics and returns the function that counts a finished request. */
export function createClientMetrics(registry: Registry): (request: ClientRequest) => void {
  const total = new Counter({
    name: "rest_client_requests_total",
    help: "Requests sent, by status code, method and host.",
    labelNames: ["code", "method", "host"],
    registers: [registry],
  });
  const duration = new Histogram({
    name: "rest_client_request_duration_seconds",
    help: "Latency of requests sent, by verb and host.",
    labelNames: ["verb", "host"],
    buckets: [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60],
    registers: [registry],
  });
  return ({ method, host, code, seconds }) => {
    total.inc({ code: code ?? "<error>", method, host });
    duration.observe({ verb: method, host }, seconds);
  };
}
