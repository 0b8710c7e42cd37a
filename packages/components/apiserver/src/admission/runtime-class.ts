// A pod that names a RuntimeClass takes over what the class costs and where it runs; a class that does not exist lets no pod in.
// Source: plugin/pkg/admission/runtimeclass.
import { isGivenEmpty, semanticEqual } from "@lenj/apimachinery";
import type { corev1, nodev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "./ports.js";
import { forbid } from "./refusal.js";
import { mergedTolerations } from "./tolerations.js";

type Pod = KubeObject & corev1.Pod;
type RuntimeClass = KubeObject & nodev1.RuntimeClass;

const runtimeClasses = { group: "node.k8s.io", resource: "runtimeclasses" };

export function runtimeClass({ reader }: AdmissionDependencies): AdmissionPlugin {
  const classOf = async (write: AdmissionAttributes): Promise<RuntimeClass | undefined> => {
    const name = (write.object as Pod).spec?.runtimeClassName;
    if (name === undefined) return undefined;
    const found =
      reader.get<RuntimeClass>(runtimeClasses, undefined, name) ??
      (await reader.getFresh<RuntimeClass>(runtimeClasses, undefined, name, write.signal));
    return found ?? refuse(write, `pod rejected: RuntimeClass ${JSON.stringify(name)} not found`);
  };
  return {
    name: "RuntimeClass",
    handles: (operation) => operation === "CREATE",
    admit: async (write) => {
      if (!isPod(write)) return;
      const found = await classOf(write);
      const { spec } = write.object as Pod;
      if (found === undefined || spec === undefined) return;
      const overhead = found.overhead?.podFixed;
      if (overhead !== undefined) {
        if (Object.keys(spec.overhead ?? {}).length > 0 && !semanticEqual(spec.overhead, overhead)) refuse(write, overheadDiffers);
        spec.overhead = { ...overhead };
      }
      if (found.scheduling !== undefined) setScheduling(write, spec, found.scheduling);
    },
    validate: async (write) => {
      if (!isPod(write)) return;
      const wanted = (await classOf(write))?.overhead?.podFixed;
      const { spec } = write.object as Pod;
      const overhead = spec?.overhead;
      if (wanted === undefined) {
        if (overhead !== undefined || isGivenEmpty(spec, "overhead"))
          refuse(write, "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead");
      } else if (!semanticEqual(overhead, wanted)) refuse(write, overheadDiffers);
    },
  };
}

const overheadDiffers = "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead";

function isPod({ resource, subresource }: AdmissionAttributes): boolean {
  return resource.group === "" && resource.resource === "pods" && subresource === "";
}

function refuse(write: AdmissionAttributes, why: string): never {
  throw forbid(write, why);
}

function setScheduling(write: AdmissionAttributes, spec: corev1.PodSpec, { nodeSelector = {}, tolerations = [] }: nodev1.Scheduling): void {
  for (const [key, value] of Object.entries(nodeSelector)) {
    const own = spec.nodeSelector?.[key];
    if (own !== undefined && own !== value)
      refuse(write, `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${own}`);
  }
  if (Object.keys(nodeSelector).length > 0) spec.nodeSelector = { ...spec.nodeSelector, ...nodeSelector };
  const merged = mergedTolerations([...(spec.tolerations ?? []), ...tolerations]);
  if (merged.length > 0) spec.tolerations = merged;
}
