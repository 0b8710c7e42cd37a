// ReplicaSet controller and its elder, the ReplicationController's: keep the number of pods that is asked for.

import { compileLabelSelector, type Selector } from "@lenj/apimachinery";
import { type GroupVersionResource, type Informer, type KubeObject, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { isGateOn } from "@lenj/component-base/emulation";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isPodActive } from "../../core/pod-state.js";
import { observeClaims } from "../../observe/claims.js";
import { addControllerIndex } from "../../observe/index-names.js";
import { isNoLeavingOrphan, ownerNames } from "../../observe/owner-names.js";
import { type ObservedReplicas, planPods } from "./pods-plan.js";

/** Pods that come up together are one change of the status. */
const POD_BATCH_MS = 100;

export interface ReplicasDefinition<T extends KubeObject> {
  readonly name: string;
  readonly component: string;
  readonly workers: number;
  readonly resource: GroupVersionResource;
  readonly apiVersion: string;
  readonly kind: string;
  /** The object in the shape of a ReplicaSet. */
  readonly asReplicaSet: (object: T) => appsv1.ReplicaSet;
  readonly plan: (observed: ObservedReplicas) => Plan;
}

export function createReplicaSetController(context: ControllerContext): Controller {
  return createReplicasController<appsv1.ReplicaSet>(context, {
    name: "replicaset",
    component: "replicaset-controller",
    workers: context.config.concurrentReplicaSetSyncs,
    resource: resources.replicaSets,
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    asReplicaSet: (replicaSet) => replicaSet,
    plan: planPods,
  });
}

export function createReplicasController<T extends KubeObject>(context: ControllerContext, definition: ReplicasDefinition<T>): Controller {
  const { resource, apiVersion, kind, asReplicaSet } = definition;
  const owners: Informer<T> = context.informers.informer<T>(resource);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const podIndex = addControllerIndex(pods);
  const ownerIndex = addControllerIndex(owners);
  const selectorOf = (owner: T): Selector => compileLabelSelector(asReplicaSet(owner).spec?.selector);

  /** Pods of this owner and of its siblings under the same Deployment, counted a node. Without a Deployment, crowding does not count. */
  function relatedPodsByNode(object: T): Map<string, number> {
    const owner = controllerOf(object);
    const family = owner === undefined ? [] : ownerIndex.ofController(owner.uid);
    const counts = new Map<string, number>();
    for (const pod of family.flatMap((member) => podIndex.ofController(member.metadata?.uid ?? ""))) {
      const node = pod.spec?.nodeName ?? "";
      if (isPodActive(pod)) counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    return counts;
  }

  return defineController(context, {
    ...definition,
    writesStatusWhileTerminating: true,
    watches: [
      watch(owners, itself),
      watch(pods, ownerNames(owners, kind, selectorOf), { batchMs: POD_BATCH_MS, predicate: isNoLeavingOrphan }),
      // A client that deletes a pod and then waits for the status must not find the old one.
      watch(pods, ownerNames(owners, kind, selectorOf), {
        predicate: (before, after) =>
          before !== undefined && isPodActive(before) && (after === undefined || after.metadata?.deletionTimestamp !== undefined),
      }),
    ],
    observe: async (name, signal) => {
      const object = owners.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "", uid = "" } = object.metadata ?? {};
      const replicaSet = asReplicaSet(object);
      const candidates = [...podIndex.ofController(uid), ...podIndex.orphansIn(namespace).filter(isPodActive)];
      return {
        object,
        kind: { apiVersion, kind },
        replicaSet,
        claims: await observeClaims(context.client, { owner: object, resource, selector: selectorOf(object), candidates }, signal),
        relatedPodsByNode: relatedPodsByNode(object),
        ignoresCost: !isGateOn("PodDeletionCost", context.emulation),
        nowMs: context.clock.wallMs(),
      };
    },
    plan: definition.plan,
  });
}
