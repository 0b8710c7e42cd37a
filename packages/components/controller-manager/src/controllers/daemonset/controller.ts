// DaemonSet controller: a pod on every node that fits.
import { compileLabelSelector, type Selector, semanticEqual } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { observeClaims } from "../../observe/claims.js";
import { addControllerIndex, addNodeIndex } from "../../observe/index-names.js";
import { isNoLeavingOrphan, ownerNames } from "../../observe/owner-names.js";
import { fitsOf, DAEMON_SET_KIND as KIND, nodeOf } from "./daemon-pods.js";
import { FailedPods } from "./failed-pods.js";
import { planDaemonSet } from "./plan.js";

export function createDaemonSetController(context: ControllerContext): Controller {
  const { client, informers, clock, config } = context;
  const resource = resources.daemonSets;
  const sets = informers.informer<appsv1.DaemonSet>(resource);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const nodes = informers.informer<corev1.Node>(resources.nodes);
  const revisions = informers.informer<appsv1.ControllerRevision>(resources.controllerRevisions);
  const podIndex = addControllerIndex(pods);
  const podsOn = addNodeIndex(pods);
  const revisionIndex = addControllerIndex(revisions);
  const failedPods = new FailedPods();
  const selectorOf = ({ spec }: appsv1.DaemonSet): Selector => compileLabelSelector(spec?.selector);
  const ownersOf = ownerNames(sets, KIND.kind, selectorOf);

  /** Sets that lack a pod on this node, have one that may not stay, or count it wrongly. A deleted node counts until its pod is gone. */
  function setsConcernedBy({ metadata }: corev1.Node): string[] {
    const name = metadata?.name ?? "";
    const node = nodes.lister.getByKey(name);
    if (node === undefined) return [];
    const served = new Set(podsOn(name).map((pod) => controllerOf(pod)?.uid));
    return sets.lister
      .list()
      .filter((set) => {
        const { shouldRun, mayStay } = fitsOf(set)(node);
        const hasPod = served.has(set.metadata?.uid);
        return hasPod ? !mayStay || (set.status?.numberMisscheduled ?? 0) > 0 : shouldRun;
      })
      .map(objectName);
  }

  return defineController(context, {
    ...KIND,
    name: "daemonset",
    component: "daemonset-controller",
    resource,
    workers: config.concurrentDaemonSetSyncs,
    writesStatusWhileTerminating: true,
    watches: [
      watch(sets, itself),
      watch(pods, ownersOf, { predicate: isNoLeavingOrphan }),
      // A new one that has its controller is ours, or a user's to play with until something else happens.
      watch(revisions, ownersOf, { predicate: (before, after) => before !== undefined || controllerOf(after ?? {}) === undefined }),
      watch(nodes, setsConcernedBy, {
        predicate: (before, after) =>
          !semanticEqual(before?.metadata?.labels, after?.metadata?.labels) ||
          !semanticEqual(before?.spec?.taints, after?.spec?.taints) ||
          (before === undefined) !== (after === undefined),
      }),
    ],
    observe: async (name, signal) => {
      const object = sets.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "", uid = "" } = object.metadata ?? {};
      const scope = { owner: object, resource, selector: selectorOf(object) };
      const podCandidates = [...podIndex.ofController(uid), ...podIndex.orphansIn(namespace)];
      const revisionCandidates = [...revisionIndex.ofController(uid), ...revisionIndex.orphansIn(namespace)];
      const nowMs = clock.wallMs();
      return {
        object,
        pods: await observeClaims(client, { ...scope, candidates: podCandidates }, signal),
        revisions: await observeClaims(client, { ...scope, candidates: revisionCandidates }, signal),
        nodes: nodes.lister.list(),
        // A new generation may have mended what made them fail.
        failedDueMs: (pod: corev1.Pod) =>
          failedPods.dueMs(`${uid}/${object.status?.observedGeneration ?? 0}/${nodeOf(pod) ?? ""}`, pod.metadata?.uid ?? "", nowMs),
        revisionNamed: (wanted: string) => revisions.lister.get(namespace, wanted),
        nowMs,
      };
    },
    plan: planDaemonSet,
  });
}
