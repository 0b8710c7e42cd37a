import type { corev1 } from "@lenj/proto/k8s";
import { admit, warningsOf } from "../../../testing/writes.js";

const app = { name: "app", image: "web:1" };
const pod = (spec: Partial<corev1.PodSpec>, annotations = {}) => ({
  metadata: { name: "web", annotations },
  spec: { containers: [app], ...spec },
});

it.each<[Partial<corev1.PodSpec>, string[]]>([
  [{ schedulingGroup: { podGroupName: "g" } }, ["spec.schedulingGroup: pods are not scheduled as a group; the field has no effect"]],
  [
    { volumes: [{ name: "v", gitRepo: { repository: "r" } }] },
    ["spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+"],
  ],
  [
    { securityContext: { seLinuxChangePolicy: "MountOption", windowsOptions: { runAsUserName: "u" } } },
    [
      "spec.securityContext.seLinuxChangePolicy: volumes are not mounted with a label; it is as with Recursive",
      "spec.securityContext.windowsOptions: has no effect on Linux nodes",
    ],
  ],
  [
    { containers: [{ ...app, securityContext: { seLinuxOptions: { type: "spc_t" } } }] },
    ["spec.containers[0].securityContext.seLinuxOptions: has no effect with the embedded runtime, or without SELinux"],
  ],
  [{ securityContext: { seLinuxOptions: {}, windowsOptions: {} } }, []],
  [{}, []],
])("%j", (spec, warnings) => expect(warningsOf("", "Pod", pod(spec), { SELinuxMount: true })).toEqual(warnings));

it("tells of annotations that fields have replaced, in the templates of Jobs too", () => {
  const annotations = { "seccomp.security.alpha.kubernetes.io/pod": "runtime/default" };
  const template = { metadata: { annotations }, spec: { containers: [app], restartPolicy: "Never" } };
  const text =
    'template.metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]: non-functional in v1.27+; use the "seccompProfile" field instead';
  const metadata = { name: "web" };
  expect(warningsOf("batch", "Job", { metadata, spec: { template } })).toEqual([`spec.${text}`]);
  expect(warningsOf("batch", "CronJob", { metadata, spec: { schedule: "@daily", jobTemplate: { spec: { template } } } })).toEqual([
    `spec.jobTemplate.spec.${text}`,
  ]);
});

it("says that a claim's limit bounds nothing", () => {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" }, limits: { storage: "2Gi" } } };
  expect(warningsOf("", "PersistentVolumeClaim", { metadata: { name: "data" }, spec })).toEqual([
    "spec.resources.limits: a volume may be larger; the field has no effect",
  ]);
});

describe("AppArmor by annotation", () => {
  const key = "container.apparmor.security.beta.kubernetes.io/app";

  it("becomes the container's field, with a warning", () => {
    const given = pod({ securityContext: { appArmorProfile: { type: "Unconfined" } } }, { [key]: "localhost/strict" });
    expect(admit<corev1.Pod>("", "Pod", given).spec?.containers[0]?.securityContext).toEqual({
      appArmorProfile: { type: "Localhost", localhostProfile: "strict" },
    });
    expect(warningsOf("", "Pod", given)).toEqual([
      `metadata.annotations[${key}]: deprecated since v1.30; use the "appArmorProfile" field instead`,
    ]);
  });

  it.each([
    [pod({}, { [key]: "strict" }), 'invalid AppArmor profile name: "strict"'],
    [pod({}, { [`${key}s`]: "unconfined" }), "container not found"],
    [
      pod({ containers: [{ ...app, securityContext: { appArmorProfile: { type: "Unconfined" } } }] }, { [key]: "runtime/default" }),
      "apparmor type in annotation and field must match",
    ],
  ])("is refused: %#", (given, message) => expect(() => admit("", "Pod", given)).toThrow(message));
});
