// Where the built-in kinds that make pods hold their template.
import type { corev1 } from "@lenj/proto/k8s";
import type { AdmissionAttributes } from "./ports.js";

const inSpec = "spec.template";
const templatePaths: Readonly<Record<string, string>> = {
  "/podtemplates": "template",
  "/replicationcontrollers": inSpec,
  "apps/daemonsets": inSpec,
  "apps/deployments": inSpec,
  "apps/replicasets": inSpec,
  "apps/statefulsets": inSpec,
  "batch/jobs": inSpec,
  "batch/cronjobs": `spec.jobTemplate.${inSpec}`,
};

/** Undefined for subresources and for other kinds. */
export const templatePathOf = ({ resource, subresource }: AdmissionAttributes): string | undefined =>
  subresource === "" ? templatePaths[`${resource.group}/${resource.resource}`] : undefined;

export const templateAt = (path: string, object: unknown): corev1.PodTemplateSpec | undefined =>
  path.split(".").reduce((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], object) as
    | corev1.PodTemplateSpec
    | undefined;
