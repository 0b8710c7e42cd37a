// More bases for pods and for the kinds that have pod templates.
import type { Base } from "./mutations.js";
import { sampleTime } from "./sample-values.js";

const labels = { app: "sample" };
const selector = { matchLabels: labels };
const container = { name: "c", image: "i" };
const template = { metadata: { labels }, spec: { containers: [container] } };
const jobTemplate = { metadata: { labels }, spec: { containers: [container], restartPolicy: "Never" } };
const exec = { exec: { command: ["true"] } };
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const amounts = { cpu: "1", memory: "1Gi" };
const term = { topologyKey: "zone", labelSelector: selector, matchLabelKeys: ["app"] };
const pod = (title: string, own: object, spec: object = {}): Base => ({
  title,
  object: { spec: { containers: [{ ...container, ...own }], ...spec } },
});

export const workloadBases: Readonly<Record<string, readonly Base[]>> = {
  "Pod./v1": [
    pod(
      "mounts",
      {
        volumeMounts: [{ name: "scratch", mountPath: "/a", readOnly: true }],
        volumeDevices: [{ name: "disk", devicePath: "/dev/a" }],
        env: [{ name: "A", valueFrom: { resourceFieldRef: { resource: "limits.cpu" } } }],
      },
      {
        volumes: [
          { name: "scratch", emptyDir: {} },
          { name: "disk", ephemeral: { volumeClaimTemplate: { spec: claim } } },
        ],
      },
    ),
    pod(
      "resources",
      { resources: { requests: amounts, limits: amounts, claims: [{ name: "gpu" }] }, restartPolicy: "Never" },
      {
        resourceClaims: [{ name: "gpu", resourceClaimName: "a" }],
        initContainers: [{ name: "side", image: "i", restartPolicy: "Always" }],
      },
    ),
    pod("host", { ports: [{ containerPort: 80 }], livenessProbe: exec }, { hostNetwork: true, os: { name: "windows" }, nodeName: "n" }),
    {
      title: "gated",
      object: {
        metadata: {
          labels,
          annotations: { "scheduler.alpha.kubernetes.io/critical-pod": "", "controller.kubernetes.io/pod-deletion-cost": "1" },
        },
        spec: {
          containers: [container],
          schedulingGates: [{ name: "wait" }],
          nodeSelector: { "node-role.kubernetes.io/master": "" },
          affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ ...term, labelSelector: {} }] } },
        },
      },
    },
  ],
  "StatefulSet.apps/v1": [
    { title: "claims", object: { spec: { selector, template, volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }] } } },
  ],
  "Job.batch/v1": [
    {
      title: "indexed",
      object: {
        spec: {
          manualSelector: true,
          selector,
          template: jobTemplate,
          completionMode: "Indexed",
          completions: 2,
          backoffLimitPerIndex: 1,
          podFailurePolicy: { rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }] },
        },
      },
      status: { startTime: sampleTime, completedIndexes: "0" },
    },
    { title: "suspended", object: { spec: { suspend: true, template: { spec: jobTemplate.spec } } } },
  ],
};
