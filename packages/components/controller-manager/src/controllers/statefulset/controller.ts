// StatefulSet controller: pods with names and storage of their own, made and replaced in order.
import { compileLabelSelector, type Selector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { observeClaims } from "../../observe/claims.js";
import { addControllerIndex } from "../../observe/index-names.js";
import { ownerNames } from "../../observe/owner-names.js";
import { isMember, STATEFUL_SET_KIND as KIND } from "./identity.js";
import { planStatefulSet } from "./plan.js";

export function createStatefulSetController(context: ControllerContext): Controller {
  const { client, informers, clock, config } = context;
  const resource = resources.statefulSets;
  const sets = informers.informer<appsv1.StatefulSet>(resource);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const revisions = informers.informer<appsv1.ControllerRevision>(resources.controllerRevisions);
  const podIndex = addControllerIndex(pods);
  const revisionIndex = addControllerIndex(revisions);
  const selectorOf = ({ spec }: appsv1.StatefulSet): Selector => compileLabelSelector(spec?.selector);
  const ownersOf = ownerNames(sets, KIND.kind, selectorOf);

  return defineController(context, {
    ...KIND,
    name: "statefulset",
    component: "statefulset-controller",
    resource,
    workers: config.concurrentStatefulSetSyncs,
    writesStatusWhileTerminating: true,
    watches: [
      watch(sets, itself),
      watch(pods, ownersOf),
      // As upstream, revisions and claims start no reconcile: a pod that waits for an earlier one's claim also waits for the next event.
      watch(revisions),
      watch(claims),
    ],
    observe: async (name, signal) => {
      const object = sets.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "", uid = "" } = object.metadata ?? {};
      const scope = { owner: object, resource, selector: selectorOf(object) };
      const podCandidates = [...podIndex.ofController(uid), ...podIndex.orphansIn(namespace)];
      const revisionCandidates = [...revisionIndex.ofController(uid), ...revisionIndex.orphansIn(namespace)];
      return {
        object,
        pods: await observeClaims(client, { ...scope, candidates: podCandidates, isMember: (pod) => isMember(object, pod) }, signal),
        revisions: await observeClaims(client, { ...scope, candidates: revisionCandidates }, signal),
        claimNamed: (wanted: string) => claims.lister.get(namespace, wanted),
        hasPodNamed: (wanted: string) => pods.lister.get(namespace, wanted) !== undefined,
        revisionNamed: (wanted: string) => revisions.lister.get(namespace, wanted),
        emulation: context.emulation,
        nowMs: clock.wallMs(),
      };
    },
    plan: planStatefulSet,
  });
}
