// Refuses an update of a bound pod that its node does not declare support for. Source: plugin/pkg/admission/nodedeclaredfeatures.
import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionDependencies, AdmissionPlugin } from "./ports.js";
import { forbid } from "./refusal.js";

/** For each feature, the part of a pod that changes only on a node that has it. */
const changedBy: Readonly<Record<string, (spec: corev1.PodSpec | undefined) => unknown>> = {
  InPlacePodLevelResourcesVerticalScaling: (spec) => spec?.resources,
  InPlacePodVerticalScalingInitContainers: (spec) =>
    spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy !== "Always").map(({ resources }) => resources),
};

export function declaredFeatureValidator({ reader }: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "NodeDeclaredFeatureValidator",
    handles: (operation) => operation === "UPDATE",
    validate: (write) => {
      if (write.resource.group !== "" || write.resource.resource !== "pods" || write.subresource !== "resize") return;
      const [spec, old] = [write.object, write.oldObject].map((pod) => (pod as corev1.Pod).spec);
      const needed = Object.entries(changedBy).flatMap(([name, partOf]) => (semanticEqual(partOf(spec), partOf(old)) ? [] : name));
      if (!spec?.nodeName || needed.length === 0) return;
      const node = reader.get<KubeObject & corev1.Node>({ group: "", resource: "nodes" }, undefined, spec.nodeName);
      if (node === undefined) throw forbid(write, `node "${spec.nodeName}" not found`);
      const missing = needed.filter((name) => node.status?.declaredFeatures?.includes(name) !== true);
      if (missing.length > 0)
        throw forbid(write, `pod update requires features ${missing.join(", ")} which are not available on node "${spec.nodeName}"`);
    },
  };
}
