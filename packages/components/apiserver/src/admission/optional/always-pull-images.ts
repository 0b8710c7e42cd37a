// Every start of a container asks the registry: who may not pull a private image cannot use the copy that lies on a node.
// Source: plugin/pkg/admission/alwayspullimages.
import { newPlainError } from "@lenj/apimachinery";
import type { AdmissionAttributes, AdmissionPlugin } from "../ports.js";
import { aggregate, forbid } from "../refusal.js";
import { containersOf, isMadeOrChanged, type Pod, podOf } from "./pod-write.js";

/** The pod whose images have to be asked for: one that brings images which it did not have. */
function concerned(write: AdmissionAttributes): Pod | undefined {
  const pod = podOf(write);
  if (pod === undefined || write.operation !== "UPDATE") return pod;
  const known = new Set(containersOf((write.oldObject ?? {}) as Pod).map(({ container }) => container.image));
  return containersOf(pod).some(({ container }) => !known.has(container.image)) ? pod : undefined;
}

export const alwaysPullImages: AdmissionPlugin = {
  name: "AlwaysPullImages",
  handles: isMadeOrChanged,
  admit: (write) => {
    const pod = concerned(write);
    if (pod === undefined) return;
    for (const { container } of containersOf(pod)) container.imagePullPolicy = "Always";
    for (const { image } of pod.spec?.volumes ?? []) if (image !== undefined) image.pullPolicy = "Always";
  },
  validate: (write) => {
    const pod = concerned(write);
    if (pod === undefined) return;
    const found = [
      ...containersOf(pod).map(({ path, container }) => ({ path: `${path}.imagePullPolicy`, policy: container.imagePullPolicy })),
      ...(pod.spec?.volumes ?? []).flatMap(({ image }, i) =>
        image === undefined ? [] : [{ path: `spec.volumes[${i}].image.pullPolicy`, policy: image.pullPolicy }],
      ),
    ].filter(({ policy }) => policy !== "Always");
    const refusals = found.map(
      ({ path, policy = "" }) => forbid(write, `${path}: Unsupported value: "${policy}": supported values: "Always"`).message,
    );
    if (refusals.length > 0) throw newPlainError(aggregate(refusals));
  },
};
