// What the api-server of unit tests serves.
import { type Discovery, type GroupVersionResource, resources, type ServedResource } from "@lenj/client";

const verbs = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"];
const served = (gvr: GroupVersionResource, kind: string, namespaced = true): ServedResource => ({
  ...gvr,
  kind,
  namespaced,
  verbs,
  subresources: [],
});

export const testResources: Discovery = {
  resources: [
    served(resources.configMaps, "ConfigMap"),
    served(resources.namespaces, "Namespace", false),
    served(resources.nodes, "Node", false),
    served(resources.pods, "Pod"),
    served(resources.secrets, "Secret"),
    served(resources.services, "Service"),
    served(resources.deployments, "Deployment"),
    served(resources.replicaSets, "ReplicaSet"),
    served(resources.jobs, "Job"),
  ],
  stale: [],
};
