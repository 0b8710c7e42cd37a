// Metrics for portable code. It uses only the methods that metrics.web.ts also has.
export { Counter, exponentialBuckets, Gauge, Histogram, Registry } from "prom-client";
