// What the dashboard's buttons do in the cluster: the same as the kubectl commands that they show.
import { ignoring } from "@lenj/base";
import { type ApiClient, isNotFound, type KubeObject, resources } from "@lenj/client";
import { demonstration } from "../model/demonstrations.js";
import type { Outcome } from "../protocol/commands.js";

const namespace = "default";
const { name, image } = demonstration;
const podName = `${name}-pod`;

/** Undefined for a path that is none of them. */
export async function demonstrate(client: ApiClient, path: string, parameters: URLSearchParams): Promise<Outcome | undefined> {
  switch (path) {
    case "/pod":
      await client.create<KubeObject>(resources.pods, pod());
      return { text: `pod/${podName} created`, pod: podName };
    case "/pod/delete": {
      const key = { namespace: parameters.get("namespace") ?? namespace, name: parameters.get("name") ?? "" };
      await client.delete(resources.pods, key);
      return { text: `pod "${key.name}" deleted` };
    }
    case "/deployment":
      await client.create<KubeObject>(resources.deployments, deployment(Number(parameters.get("replicas") ?? 1)));
      return { text: `deployment.apps/${name} created` };
    case "/deployment/delete":
      await client.delete(resources.deployments, { namespace, name }, { propagationPolicy: "Background" }).catch(ignoring(isNotFound));
      return { text: `deployment.apps "${name}" deleted` };
    default:
      return undefined;
  }
}

const pod = (): KubeObject & { spec: object } => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { namespace, name: podName, labels: { run: podName } },
  spec: { containers: [{ name: podName, image }] },
});

const deployment = (replicas: number): KubeObject & { spec: object } => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { namespace, name, labels: { app: name } },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: "web", image }] } },
  },
});
