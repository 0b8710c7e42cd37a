// Deployment controller: drives a Deployment's ReplicaSets; the ReplicaSet controller drives the pods.
// Source: pkg/controller/deployment.
import { compileLabelSelector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { hasChange } from "@lenj/component-base/emulation";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { observeClaims } from "../../observe/claims.js";
import { addControllerIndex } from "../../observe/index-names.js";
import { ownerNames } from "../../observe/owner-names.js";
import { DEPLOYMENT_KIND as KIND } from "./replica-sets.js";
import { planRollout } from "./writes.js";

export function createDeploymentController(context: ControllerContext): Controller {
  const deployments = context.informers.informer<appsv1.Deployment>(resources.deployments);
  const replicaSets = context.informers.informer<appsv1.ReplicaSet>(resources.replicaSets);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const replicaSetIndex = addControllerIndex(replicaSets);
  const podIndex = addControllerIndex(pods);

  const ownersOf = ownerNames(deployments, KIND.kind, ({ spec }) => compileLabelSelector(spec?.selector));

  /**
   * A Recreate rollout continues when the last old pod is gone; ReplicaSet status alone shows only running ones. Before 1.37, any pod that
   * is left, even an evicted one, makes it wait for another event.
   */
  function recreatedFrom(pod: corev1.Pod): readonly string[] {
    const owner = controllerOf(pod);
    const replicaSet = owner?.kind === "ReplicaSet" ? replicaSets.lister.get(pod.metadata?.namespace, owner.name) : undefined;
    return (replicaSet === undefined ? [] : ownersOf(replicaSet)).filter((name) => {
      const { metadata, spec } = deployments.lister.getByKey(name) ?? {};
      const hasPods = (set: appsv1.ReplicaSet): boolean => podIndex.ofController(set.metadata?.uid ?? "").length > 0;
      if (spec?.strategy?.type !== "Recreate") return false;
      return hasChange("recreateFollowsEveryPod", context.emulation) || !replicaSetIndex.ofController(metadata?.uid ?? "").some(hasPods);
    });
  }

  return defineController(context, {
    ...KIND,
    name: "deployment",
    component: "deployment-controller",
    resource: resources.deployments,
    workers: context.config.concurrentDeploymentSyncs,
    // Source: maxRetries in deployment_controller.go. The last retry comes after 164 seconds.
    retriesMax: 15,
    watches: [
      watch(deployments, itself),
      watch(replicaSets, ownersOf),
      watch(pods, recreatedFrom, { predicate: (_, after) => after === undefined }),
    ],
    observe: async (name, signal) => {
      const object = deployments.lister.getByKey(name);
      if (object === undefined) return undefined;
      const selector = compileLabelSelector(object.spec?.selector);
      const { namespace = "", uid = "" } = object.metadata ?? {};
      const candidates = [...replicaSetIndex.ofController(uid), ...replicaSetIndex.orphansIn(namespace)];
      return {
        object,
        claims: await observeClaims(context.client, { owner: object, resource: resources.deployments, selector, candidates }, signal),
        replicaSetNamed: (wanted: string) => replicaSets.lister.get(namespace, wanted),
        podsOf: podIndex.ofController,
        emulation: context.emulation,
        nowMs: context.clock.wallMs(),
      };
    },
    plan: planRollout,
  });
}
