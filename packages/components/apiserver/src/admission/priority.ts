// Turns the name of a priority class into the number that the scheduler compares.
// Source: plugin/pkg/admission/priority.
import { newForbidden } from "@lenj/apimachinery";
import type { corev1, schedulingv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import type { AdmissionDependencies, AdmissionPlugin } from "./ports.js";
import { forbidPod } from "./refusal.js";

type PriorityClass = KubeObject & schedulingv1.PriorityClass;
type Pod = KubeObject & corev1.Pod;
const classes = { group: "scheduling.k8s.io", resource: "priorityclasses" };

export function priority({ reader }: AdmissionDependencies): AdmissionPlugin {
  const all = (): readonly PriorityClass[] => reader.list<PriorityClass>(classes);
  const classOf = async (pod: Pod, signal: AbortSignal): Promise<PriorityClass | undefined> => {
    const { priorityClassName: name } = pod.spec ?? {};
    if (!name) return defaultClass(all());
    const found =
      reader.get<PriorityClass>(classes, undefined, name) ?? (await reader.getFresh<PriorityClass>(classes, undefined, name, signal));
    if (found === undefined) throw forbidPod(pod, `no PriorityClass with name ${name} was found`);
    return found;
  };
  return {
    name: "Priority",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    admit: async ({ operation, resource, subresource, object, oldObject, signal }) => {
      if (resource.group !== "" || resource.resource !== "pods" || subresource !== "") return;
      const pod = object as Pod;
      if (pod.spec === undefined) return;
      if (operation === "CREATE") settle(pod, pod.spec, await classOf(pod, signal));
      else keep(pod.spec, (oldObject as Pod | undefined)?.spec);
    },
    validate: ({ operation, resource, subresource, object, name }) => {
      if (resource.group !== classes.group || resource.resource !== classes.resource || subresource !== "") return;
      const present = defaultClass(all());
      if ((object as PriorityClass).globalDefault !== true || present === undefined) return;
      if (operation === "UPDATE" && present.metadata?.name === name) return;
      throw newForbidden(
        resource,
        name,
        `PriorityClass ${present.metadata?.name} is already marked as default. Only one default can exist`,
      );
    },
  };
}

function settle(pod: Pod, spec: corev1.PodSpec, found: PriorityClass | undefined): void {
  const value = found?.value ?? 0;
  const policy = found?.preemptionPolicy ?? "PreemptLowerPriority";
  const refuse = (what: string, given: unknown, computed: unknown): never => {
    const why = `must not be provided in pod spec; priority admission controller computed ${computed} from the given PriorityClass name`;
    throw forbidPod(pod, `${what} (${given}) ${why}`);
  };
  if (spec.priority !== undefined && spec.priority !== value) refuse("the integer value of priority", spec.priority, value);
  if (spec.preemptionPolicy !== undefined && spec.preemptionPolicy !== policy)
    refuse("the string value of PreemptionPolicy", spec.preemptionPolicy, policy);
  if (found !== undefined && !spec.priorityClassName) spec.priorityClassName = found.metadata?.name ?? "";
  spec.priority = value;
  spec.preemptionPolicy = policy;
}

/** Manifests do not have what was settled here, and may replace the pod nevertheless. */
function keep(spec: corev1.PodSpec, old: corev1.PodSpec | undefined): void {
  if (old?.priority !== undefined) spec.priority ??= old.priority;
  if (old?.preemptionPolicy !== undefined) spec.preemptionPolicy ??= old.preemptionPolicy;
}

/** Of several global defaults the lowest counts. */
function defaultClass(all: readonly PriorityClass[]): PriorityClass | undefined {
  return all.filter((candidate) => candidate.globalDefault === true).sort((a, b) => (a.value ?? 0) - (b.value ?? 0))[0];
}
