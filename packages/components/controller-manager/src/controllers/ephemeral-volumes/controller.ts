// Makes the claims of volumes that live and die with their pod. Source: pkg/controller/volume/ephemeral.

import { claimNamesOf, ownerProblem } from "@lenj/api/volume-matching";
import { defined } from "@lenj/base";
import { objectName, resources } from "@lenj/client";
import { type Action, defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { controllerReference } from "../../core/owner.js";

const POD_KIND = { apiVersion: "v1", kind: "Pod" } as const;

export interface ObservedPodVolumes {
  readonly object: corev1.Pod;
  readonly claimNamed: (name: string) => corev1.PersistentVolumeClaim | undefined;
}

export function planEphemeralClaims({ object: pod, claimNamed }: ObservedPodVolumes): Plan {
  const { namespace, deletionTimestamp } = pod.metadata ?? {};
  if (deletionTimestamp !== undefined) return {};
  const actions: Action[] = [];

  for (const { volume, claim, isEphemeral } of claimNamesOf(pod)) {
    const template = pod.spec?.volumes?.find((candidate) => candidate.name === volume)?.ephemeral?.volumeClaimTemplate;
    if (!isEphemeral || template === undefined) continue;
    const existing = claimNamed(claim);
    if (existing !== undefined) {
      const conflict = ownerProblem(existing, pod);
      if (conflict === undefined) continue;
      // The PVCs of later volumes wait.
      const problem = `ephemeral volume ${volume}: ${conflict}`;
      return { actions, problem, events: [{ type: "Warning", reason: "FailedBinding", message: problem }] };
    }
    const { labels, annotations } = template.metadata ?? {};
    const object: corev1.PersistentVolumeClaim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: {
        name: claim,
        ...defined({ namespace, labels, annotations }),
        ownerReferences: [controllerReference(pod, POD_KIND)],
      },
      spec: template.spec,
    };
    const report = { failed: { reason: "FailedBinding", text: `ephemeral volume ${volume}: create PVC ${claim}: ` } };
    actions.push({
      verb: "create",
      resource: resources.persistentVolumeClaims,
      object,
      because: `the ephemeral volume ${volume} needs it`,
      report,
    });
  }
  return { actions };
}

export function createEphemeralVolumeController(context: ControllerContext): Controller {
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const claims = context.informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const isConcerned = (pod: corev1.Pod | undefined): boolean =>
    pod?.spec?.volumes?.some(({ ephemeral }) => ephemeral !== undefined) === true;
  return defineController(context, {
    ...POD_KIND,
    name: "ephemeral_volume",
    component: "ephemeral_volume",
    resource: resources.pods,
    watches: [
      watch(pods, itself, { predicate: (before, after) => before === undefined && isConcerned(after) }),
      watch(
        claims,
        // Also the claim of another owner, which was in the way.
        ({ metadata }) =>
          pods.lister
            .list(metadata?.namespace)
            .filter((pod) => claimNamesOf(pod).some(({ claim, isEphemeral }) => isEphemeral && claim === metadata?.name))
            .map(objectName),
        { predicate: (_, after) => after === undefined },
      ),
    ],
    observe: (name) => {
      const object = pods.lister.getByKey(name);
      if (object === undefined || !isConcerned(object)) return undefined;
      return { object, claimNamed: (wanted: string) => claims.lister.get(object.metadata?.namespace, wanted) };
    },
    plan: planEphemeralClaims,
  });
}
