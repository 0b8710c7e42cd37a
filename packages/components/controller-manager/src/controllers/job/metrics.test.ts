import { resources } from "@lenj/client";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { Registry } from "prom-client";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createJobController } from "./controller.js";

it("jobs and their pods are counted once, by how they ended", async () => {
  const metrics = new Registry();
  const cluster = await startTestCluster({ controllers: [createJobController], metrics });
  const { client, pass } = cluster;
  const job: batchv1.Job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { namespace: "default", name: "once" },
    spec: {
      backoffLimit: 0,
      template: { spec: { restartPolicy: "Never", containers: [{ name: "app", image: "app:1" }] } },
    } as batchv1.JobSpec,
  };
  await client.create(resources.jobs, job);
  await client.create(resources.jobs, { ...job, metadata: { namespace: "default", name: "fails" } });
  await pass(1_000);
  for (const { metadata } of (await client.list<corev1.Pod>(resources.pods, { namespace: "default" })).items) {
    const phase = metadata?.labels?.["job-name"] === "once" ? "Succeeded" : "Failed";
    const key = { namespace: "default", name: metadata?.name ?? "" };
    await client.patch(resources.pods, key, { type: "merge", body: { status: { phase } } }, { subresource: "status" });
  }
  await pass(10_000);
  const text = await metrics.metrics();
  expect(text).toContain('jobs_finished_total{completion_mode="NonIndexed",result="succeeded",reason="CompletionsReached"} 1');
  expect(text).toContain('jobs_finished_total{completion_mode="NonIndexed",result="failed",reason="BackoffLimitExceeded"} 1');
  expect(text).toContain('job_pods_finished_total{completion_mode="NonIndexed",result="succeeded"} 1');
  expect(text).toContain('job_syncs_total{completion_mode="NonIndexed",result="success",action="pods_created"} 2');
  expect(text).toContain('terminated_pods_tracking_finalizer_total{event="add"} 2');
  expect(text).toContain('terminated_pods_tracking_finalizer_total{event="delete"} 2');
  await cluster.close();
}, 60_000);
