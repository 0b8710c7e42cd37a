// Dashboards and alerts are written for upstream's metrics: those that it keeps stable have their names and labels here, too.
// Source: test/instrumentation/documentation of kubernetes 1.36, levels STABLE and BETA. Left out: what counts upstream's own metrics and
// feature gates (registered_metrics_total, kubernetes_feature_enabled and their like), and in the scheduler, which has none, work queues.
import { TestServer } from "@lenj/apiserver/testing";
import { SeededRandom, silentLogger } from "@lenj/base";
import { HealthChecks, registerBuildInfo } from "@lenj/component-base";
import { createControllerManager, defaultConfig } from "@lenj/controller-manager/assembly";
import { createQueueMetrics } from "@lenj/controller-runtime";
import { createScheduler } from "@lenj/scheduler/assembly";
import { Registry } from "prom-client";

type Names = Readonly<Record<string, string>>;

const everywhere: Names = {
  kubernetes_build_info: "build_date compiler git_commit git_tree_state git_version go_version major minor platform",
};
const controllerManager: Names = {
  ...everywhere,
  cronjob_controller_job_creation_skew_duration_seconds: "",
  job_controller_job_pods_finished_total: "completion_mode result",
  job_controller_job_sync_duration_seconds: "action completion_mode result",
  job_controller_job_syncs_total: "action completion_mode result",
  job_controller_jobs_finished_total: "completion_mode reason result",
  job_controller_pod_failures_handled_by_failure_policy_total: "action",
  job_controller_terminated_pods_tracking_finalizer_total: "event",
  node_collector_evictions_total: "zone",
  running_managed_controllers: "manager name",
  workqueue_adds_total: "name",
  workqueue_depth: "name",
  workqueue_longest_running_processor_seconds: "name",
  workqueue_queue_duration_seconds: "name",
  workqueue_retries_total: "name",
  workqueue_unfinished_work_seconds: "name",
  workqueue_work_duration_seconds: "name",
};
const scheduler: Names = {
  ...everywhere,
  scheduler_framework_extension_point_duration_seconds: "extension_point profile status",
  scheduler_pending_pods: "queue",
  scheduler_pod_scheduling_attempts: "",
  scheduler_pod_scheduling_sli_duration_seconds: "attempts",
  scheduler_preemption_attempts_total: "",
  scheduler_preemption_victims: "",
  scheduler_queue_incoming_pods_total: "event queue",
  scheduler_schedule_attempts_total: "profile result",
  scheduler_scheduling_attempt_duration_seconds: "profile result",
};
const schedulerResources: Names = {
  kube_pod_resource_limit: "namespace node pod priority resource scheduler unit",
  kube_pod_resource_request: "namespace node pod priority resource scheduler unit",
};
const health: Names = { kubernetes_healthcheck: "name type", kubernetes_healthchecks_total: "name status type" };

/** Those that are wanted, as the registry has them. */
function namesIn(registry: Registry, wanted: Names): Names {
  const found = registry.getMetricsAsArray() as unknown as readonly { name: string; labelNames: readonly string[] }[];
  return Object.fromEntries(
    found
      .filter(({ name }) => name in wanted)
      .map(({ name, labelNames }) => [name, [...labelNames].sort().join(" ")])
      .sort(),
  );
}

it("metrics that upstream keeps stable have its names and labels", async () => {
  const client = await TestServer.start();
  const ports = { client, clock: client.clock, random: new SeededRandom(1), logger: silentLogger };
  const metrics = new Registry();
  registerBuildInfo(metrics, "v1.36.0");
  const manager = createControllerManager(
    {
      ...ports,
      metrics,
      queueMetrics: createQueueMetrics(metrics),
      discovery: { discover: () => Promise.reject(new Error("not needed")) },
    },
    defaultConfig,
  );
  manager.start();
  expect(namesIn(metrics, controllerManager)).toEqual(controllerManager);
  await manager.close();

  const ofScheduler = new Registry();
  registerBuildInfo(ofScheduler, "v1.36.0");
  const own = createScheduler({ ...ports, metrics: ofScheduler });
  expect(namesIn(ofScheduler, scheduler)).toEqual(scheduler);
  expect(namesIn(own.resourceMetrics(), schedulerResources)).toEqual(schedulerResources);
  expect(namesIn(new HealthChecks().results, health)).toEqual(health);
  await own.close();
  await client.close();
});
