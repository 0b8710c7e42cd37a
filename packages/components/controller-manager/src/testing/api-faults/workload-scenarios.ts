// Scenarios for the controllers of workloads.
import { type GroupVersionResource, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { runPods } from "../run-pods.js";
import { all, containers, inDefault, longAgo, node, patch, pod, remove, type Scenario, type Step, seed } from "./scenario.js";

const { pods, deployments, replicaSets, daemonSets, statefulSets, jobs, cronJobs } = resources;
const web = "default/web";
const labels = { app: "web" };
const selector = { matchLabels: labels };
const template = { metadata: { labels }, spec: { containers: containers() } };
const jobTemplate = { ...template, spec: { ...template.spec, restartPolicy: "Never" } };
const image = (name: string): object => ({ spec: { template: { spec: { containers: containers(name) } } } });
const scale = (resource: GroupVersionResource, replicas: number): Step => patch(resource, web, { spec: { replicas } });
const workload = (resource: GroupVersionResource, spec: object): Step =>
  seed(resource, inDefault("web", { uid: "web" }), { spec: { selector, template, ...spec } });
const orphan =
  (resource: GroupVersionResource): Step =>
  async (server) => {
    for (const { metadata } of server.objects(resource))
      await patch(resource, `default/${metadata?.name}`, { metadata: { ownerReferences: null } })(server);
  };
const ownedBy = (...names: string[]): object => ({
  ownerReferences: names.map((name) => ({ apiVersion: "v1", kind: "ConfigMap", name, uid: name, blockOwnerDeletion: true })),
});
const owner = (name: string): Step => seed(resources.configMaps, inDefault(name, { uid: name }));

const replicated = (resource: GroupVersionResource, spec: object): Scenario => ({
  others: runPods,
  steps: [all(pod("stray", { labels }), workload(resource, { replicas: 3, ...spec })), scale(resource, 0)],
  later: scale(resource, 1),
});

const finishPods: Step = async (server) => {
  for (const { metadata } of server.objects<corev1.Pod>(pods))
    await patch(pods, `default/${metadata?.name}`, { status: { phase: "Succeeded" } })(server);
};

const finishedJob = (spec: object): Step =>
  seed(jobs, inDefault("web"), {
    spec: { template: jobTemplate, ...spec },
    status: { conditions: [{ type: "Complete", status: "True", lastTransitionTime: longAgo }] },
  });

const claimTemplate = { metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } };
const disrupted = { conditions: [{ type: "DisruptionTarget", status: "True", lastTransitionTime: longAgo }] };
const terminatingNamespace = all(
  seed(resources.namespaces, { name: "shop" }, { spec: { finalizers: ["kubernetes"] } }),
  seed(resources.configMaps, { namespace: "shop", name: "content" }),
  seed(pods, { namespace: "shop", name: "content" }, { spec: template.spec }),
  remove(resources.namespaces, "shop"),
);

export const workloadScenarios: Readonly<Record<string, Scenario>> = {
  replicaset: replicated(replicaSets, {}),
  replicationcontroller: replicated(resources.replicationControllers, { selector: labels }),
  deployment: {
    beside: ["replicaset"],
    others: runPods,
    stepMs: 150_000,
    steps: [
      workload(deployments, { replicas: 1, revisionHistoryLimit: 0 }),
      orphan(replicaSets),
      patch(deployments, web, image("app:2")),
      patch(deployments, web, { metadata: { annotations: { "deprecated.deployment.rollback.to": "1" } } }),
    ],
    later: scale(deployments, 2),
  },
  daemonset: {
    others: runPods,
    steps: [
      all(node("n1"), workload(daemonSets, { revisionHistoryLimit: 1 })),
      orphan(pods),
      ...["app:2", "app:1", "app:3"].map((name) => patch(daemonSets, web, image(name))),
    ],
    later: node("n2"),
  },
  statefulset: {
    others: runPods,
    steps: [
      workload(statefulSets, { replicas: 1, serviceName: "web", revisionHistoryLimit: 1, volumeClaimTemplates: [claimTemplate] }),
      all(orphan(pods), patch(pods, "default/web-0", { metadata: { labels: { "statefulset.kubernetes.io/pod-name": null } } })),
      patch(statefulSets, web, { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete" } } }),
      ...["app:2", "app:1", "app:3"].map((name) => patch(statefulSets, web, image(name))),
    ],
    later: scale(statefulSets, 2),
  },
  job: {
    steps: [
      workload(jobs, { manualSelector: true, completions: 3, parallelism: 1, template: jobTemplate }),
      finishPods,
      patch(jobs, web, { spec: { suspend: true } }),
      pod("left-over", { finalizers: ["batch.kubernetes.io/job-tracking"] }),
    ],
    later: patch(jobs, web, { spec: { suspend: false } }),
  },
  cronjob: {
    // One run in each step, and none near its end.
    stepMs: 3_600_000,
    steps: [
      seed(cronJobs, inDefault("web", { uid: "web" }), {
        spec: { schedule: "10 * * * *", timeZone: "UTC", concurrencyPolicy: "Replace", jobTemplate: { spec: { template: jobTemplate } } },
      }),
      all(),
    ],
    later: all(),
  },
  "ttl-after-finished": {
    steps: [finishedJob({ ttlSecondsAfterFinished: 1 })],
    later: all(patch(jobs, web, { metadata: { finalizers: null } }), finishedJob({ ttlSecondsAfterFinished: 1 })),
  },
  horizontalpodautoscaling: {
    // It waits for one period before its first attempt, and after each further one.
    stepMs: 150_000,
    steps: [
      all(
        workload(deployments, { replicas: 1 }),
        seed(resources.horizontalPodAutoscalers, inDefault("web"), {
          spec: { minReplicas: 2, maxReplicas: 5, scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" } },
        }),
      ),
    ],
    later: scale(deployments, 9),
  },
  disruption: {
    steps: [
      all(pod("a", { labels }), seed(resources.podDisruptionBudgets, inDefault("web"), { spec: { selector, minAvailable: 1 } })),
      pod("b", {}, {}, disrupted),
    ],
    later: all(pod("c", { labels }), patch(pods, "default/b", { status: disrupted })),
  },
  resourcequota: {
    steps: [all(pod("a"), seed(resources.resourceQuotas, inDefault("web"), { spec: { hard: { pods: "5", "count/secrets": "5" } } }))],
    later: remove(pods, "default/a"),
  },
  namespace: { steps: [terminatingNamespace], later: terminatingNamespace },
  garbagecollector: {
    steps: [
      all(
        ...["a", "b", "c", "d", "e"].map(owner),
        ...["a", "b", "c"].map((name) => seed(resources.secrets, inDefault(name, ownedBy(name)))),
        seed(resources.secrets, inDefault("shared", ownedBy("a", "d"))),
        seed(resources.secrets, inDefault("guarded", { ...ownedBy("e"), finalizers: ["example.com/guard"] })),
      ),
      remove(resources.configMaps, "default/a"),
      remove(resources.configMaps, "default/b", "Foreground"),
      remove(resources.configMaps, "default/c", "Orphan"),
      remove(resources.configMaps, "default/e"),
    ],
    later: remove(resources.configMaps, "default/d"),
  },
};
