// ReplicationController controller: the same as for ReplicaSets, with a selector that is a plain map of labels.
// Source: pkg/controller/replication.
import { resources } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { createReplicasController } from "../replicaset/controller.js";
import { planPods } from "../replicaset/pods-plan.js";

export function createReplicationController(context: ControllerContext): Controller {
  return createReplicasController<corev1.ReplicationController>(context, {
    name: "replicationmanager",
    component: "replication-controller",
    workers: context.config.concurrentRCSyncs,
    resource: resources.replicationControllers,
    apiVersion: "v1",
    kind: "ReplicationController",
    asReplicaSet: ({ metadata, spec, status }) => ({
      ...(metadata !== undefined && { metadata }),
      spec: { ...spec, selector: { matchLabels: spec?.selector ?? {} } } as appsv1.ReplicaSetSpec,
      ...(status !== undefined && { status: status as appsv1.ReplicaSetStatus }),
    }),
    plan: (observed) => {
      const { status, ...plan } = planPods(observed);
      return { ...plan, status: (failure) => withoutTerminating(status(failure)) };
    },
  });
}

/** Only a ReplicaSet tells how many pods are going. */
function withoutTerminating({ terminatingReplicas: _, ...status }: appsv1.ReplicaSetStatus): corev1.ReplicationControllerStatus {
  return status;
}
