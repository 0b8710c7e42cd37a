// A pod that runs cannot grow beyond its node. Source: plugin/pkg/admission/podresize.
import { addAmounts, parseAmounts, sumContainers } from "@lenj/api/quota";
import { newForbidden, StatusError, semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionDependencies, AdmissionPlugin } from "./ports.js";

type Pod = KubeObject & corev1.Pod;
type Node = KubeObject & corev1.Node;

export function podResizeValidator({ reader }: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "PodResizeValidator",
    handles: (operation) => operation === "UPDATE",
    validate: ({ resource, subresource, object, oldObject, name }) => {
      if (resource.group !== "" || resource.resource !== "pods" || subresource !== "resize") return;
      const pod = object as Pod;
      const nodeName = pod.spec?.nodeName;
      if (!nodeName || semanticEqual(pod.spec, (oldObject as Pod | undefined)?.spec)) return;
      const node = reader.get<Node>({ group: "", resource: "nodes" }, undefined, nodeName);
      if (node === undefined) throw newForbidden(resource, name, `node ${JSON.stringify(nodeName)} not found`);
      const system = node.metadata?.labels?.["kubernetes.io/os"] ?? "linux";
      const refusal =
        system === "linux"
          ? { reason: "NodeCapacity", why: lackOf(pod, node) }
          : {
              reason: "UnsupportedPlatform",
              why: `pod resize is only supported on linux nodes, node ${JSON.stringify(nodeName)} is ${JSON.stringify(system)}`,
            };
      if (refusal.why === undefined) return;
      const { status } = newForbidden(resource, name, refusal.why);
      const causes = [...(status.details?.causes ?? []), { reason: refusal.reason }];
      throw new StatusError({ ...status, details: { ...status.details, causes } });
    },
  };
}

function lackOf(pod: Pod, { status }: Node): string | undefined {
  const wanted = addAmounts(sumContainers(pod, "requests"), parseAmounts(pod.spec?.overhead));
  const there = parseAmounts(status?.allocatable);
  const lacks = (["cpu", "memory"] as const).flatMap((name) => {
    const scale = name === "cpu" ? 1_000 : 1;
    const [requested = 0, allocatable = 0] = [wanted, there].map((amounts) => amounts.get(name)?.multiply(scale).value());
    return requested > allocatable ? [`${name}, requested: ${requested}, allocatable: ${allocatable}`] : [];
  });
  return lacks.length === 0 ? undefined : `node didn't have enough allocatable resources: ${lacks.join("; ")}`;
}
