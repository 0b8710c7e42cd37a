// Pods carry the zone and region of their node, so that what runs in them can be told where it is.
// Source: plugin/pkg/admission/podtopologylabels.
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionDependencies, AdmissionPlugin } from "./ports.js";

const copied = ["topology.kubernetes.io/zone", "topology.kubernetes.io/region"];

export function podTopologyLabels({ reader }: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "PodTopologyLabels",
    handles: (operation) => operation === "CREATE",
    admit: ({ resource, subresource, object }) => {
      if (resource.group !== "" || resource.resource !== "pods" || object === undefined) return;
      const nodeName = subresource === "" ? (object as corev1.Pod).spec?.nodeName : subresource === "binding" ? nodeOf(object) : undefined;
      if (!nodeName) return;
      const labels = reader.get<KubeObject>({ group: "", resource: "nodes" }, undefined, nodeName)?.metadata?.labels ?? {};
      const place = Object.fromEntries(copied.flatMap((name) => (labels[name] === undefined ? [] : [[name, labels[name]]])));
      if (Object.keys(place).length === 0) return;
      // A binding hands its labels on to the pod.
      const metadata = (object.metadata ??= {});
      metadata.labels = { ...metadata.labels, ...place };
    },
  };
}

function nodeOf(binding: KubeObject): string | undefined {
  const { target } = binding as corev1.Binding;
  return target?.kind === "Node" ? target.name : undefined;
}
