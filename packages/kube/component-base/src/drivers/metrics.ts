import { Gauge, Registry } from "prom-client";

/**
 * A registry with the process_* gauges of Prometheus' client conventions, read only when scraped.
 * prom-client's own default set is left out: its event loop sampler wakes an idle process 100 times a second.
 */
export function createMetrics(): Registry {
  const registry = new Registry();
  gauge(registry, "process_resident_memory_bytes", "Resident memory size in bytes.", () => process.memoryUsage.rss());
  gauge(registry, "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", () => {
    const usage = process.cpuUsage();
    return (usage.user + usage.system) / 1e6;
  });
  gauge(
    registry,
    "process_start_time_seconds",
    "Start time of the process since unix epoch in seconds.",
    () => Date.now() / 1000 - process.uptime(),
  );
  return registry;
}

function gauge(registry: Registry, name: string, help: string, read: () => number): void {
  new Gauge({
    name,
    help,
    registers: [registry],
    collect() {
      this.set(read());
    },
  });
}

/** Which release of Kubernetes the process answers to. */
export function registerBuildInfo(registry: Registry, gitVersion: string): void {
  const [major = "", minor = ""] = gitVersion.replace(/^v/, "").split(".");
  const labels = { major, minor, git_version: gitVersion, platform: `${process.platform}/${process.arch}` };
  // Upstream's others speak of its compiler and its repository.
  const others = { build_date: "", compiler: "", git_commit: "", git_tree_state: "", go_version: "" };
  new Gauge({
    name: "kubernetes_build_info",
    labelNames: Object.keys({ ...labels, ...others }),
    registers: [registry],
    help: "A metric with a constant '1' value labeled by major, minor, git version and platform.",
  }).set({ ...labels, ...others }, 1);
}
