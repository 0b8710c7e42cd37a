// The built-in resources that a cluster may lack, because of its version, its feature gates or its `--runtime-config`.
import type { GroupVersionResource } from "./api-client.js";

/** Groups, and single resources of other groups. */
const optional: ReadonlySet<string> = new Set([
  "admissionregistration.k8s.io",
  "autoscaling",
  "batch",
  "metrics.k8s.io",
  "node.k8s.io",
  "policy",
  "resource.k8s.io",
  "storage.k8s.io/volumeattributesclasses",
  "storagemigration.k8s.io",
]);

export const isOptionalResource = ({ group, resource }: GroupVersionResource): boolean =>
  optional.has(group) || optional.has(`${group}/${resource}`);
