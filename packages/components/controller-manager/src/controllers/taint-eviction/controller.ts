// Taint eviction: deletes pods from nodes whose NoExecute taints they do not tolerate, or no longer.
import { objectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { addNodeIndex } from "../../observe/index-names.js";
import { cancellation, type ObservedPodOnNode, planTaintEviction } from "./plan.js";

export function createTaintEvictionController(context: ControllerContext): Controller {
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const podsOf = addNodeIndex(pods);
  /** The deadlines of pods and the taints that set them, by uid; those that are gone are forgotten with them. */
  const waiting = new Map<string, Pick<ObservedPodOnNode, "deadlineMs" | "taints">>();
  const recorder = context.recorder("taint-eviction-controller");
  pods.addHandler({
    onDelete: (pod) => {
      const { namespace = "", name = "", uid = "" } = pod.metadata ?? {};
      const { type, reason, message } = cancellation(pod);
      if ((waiting.get(uid)?.deadlineMs ?? 0) > context.clock.wallMs())
        recorder.event({ apiVersion: "v1", kind: "Pod", namespace, name }, type, reason, message);
      waiting.delete(uid);
    },
  });
  const taintsOf = (nodeName: string): readonly corev1.Taint[] =>
    (nodes.lister.get(undefined, nodeName)?.spec?.taints ?? []).filter(({ effect }) => effect === "NoExecute");
  const isConcerned = (pod: corev1.Pod): boolean => taintsOf(pod.spec?.nodeName ?? "").length > 0 || waiting.has(pod.metadata?.uid ?? "");
  return defineController(context, {
    name: "taint_eviction",
    component: "taint-eviction-controller",
    resource: resources.pods,
    apiVersion: "v1",
    kind: "Pod",
    workers: 4,
    keepsCauses: true,
    watches: [
      watch(pods, (pod) => (isConcerned(pod) ? itself(pod) : [])),
      watch(nodes, (node) => podsOf(objectName(node)).filter(isConcerned).map(objectName)),
    ],
    observe: (name) => {
      const object = pods.lister.getByKey(name);
      const nodeName = object?.spec?.nodeName ?? "";
      if (object === undefined || nodeName === "") return undefined;
      const { deadlineMs, taints = [] } = waiting.get(object.metadata?.uid ?? "") ?? {};
      // Deleting a node cancels no eviction.
      const isNodeGone = nodes.lister.get(undefined, nodeName) === undefined;
      return { object, taints: isNodeGone ? taints : taintsOf(nodeName), deadlineMs, nowMs: context.clock.wallMs() };
    },
    plan: (observed) => {
      const plan = planTaintEviction(observed);
      const uid = observed.object.metadata?.uid ?? "";
      if (plan.deadlineMs === undefined) waiting.delete(uid);
      else waiting.set(uid, { deadlineMs: plan.deadlineMs, taints: observed.taints });
      return plan;
    },
  });
}
