// The pod that an owner makes from its template. Source: pkg/controller/controller_utils.go GetPodFromTemplate.
import { defined } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { controllerReference, type OwnerKind } from "./owner.js";

export function podFromTemplate(owner: KubeObject, template: corev1.PodTemplateSpec, kind: OwnerKind): corev1.Pod {
  const { labels, annotations, finalizers } = template.metadata ?? {};
  const { namespace, name = "" } = owner.metadata ?? {};
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      generateName: `${name}-`,
      ...defined({ namespace, labels, annotations, finalizers }),
      ownerReferences: [controllerReference(owner, kind)],
    },
    ...(template.spec !== undefined && { spec: template.spec }),
  };
}
