// Clients, informers and a work queue that the operators share.
import * as k8s from "@kubernetes/client-node";

export const BUG = process.env.BUG === "1";
export const API = { group: "bench.example.com", version: "v1" };
export const MERGE = k8s.setHeaderOptions("Content-Type", k8s.PatchStrategy.MergePatch);

const config = new k8s.KubeConfig();
config.loadFromFile(process.env.KUBECONFIG);
export const core = config.makeApiClient(k8s.CoreV1Api);
export const apps = config.makeApiClient(k8s.AppsV1Api);
export const batch = config.makeApiClient(k8s.BatchV1Api);
export const policy = config.makeApiClient(k8s.PolicyV1Api);
export const custom = config.makeApiClient(k8s.CustomObjectsApi);

export function informer(path, list) {
  const result = k8s.makeInformer(config, path, list);
  result.on("error", (error) => {
    console.error(`watch of ${path} failed: ${error.message}`);
    setTimeout(() => result.start(), 5000);
  });
  return result;
}

export const customInformer = (plural) =>
  informer(`/apis/${API.group}/${API.version}/${plural}`, () => custom.listClusterCustomObject({ ...API, plural }));

/** Returns a function that queues an object. One reconcile runs at a time, and a failed one is retried. */
export function workQueue(reconcile, retryMs = 5000) {
  const waiting = new Set();
  let tail = Promise.resolve();
  return function enqueue({ metadata: { name, namespace } }) {
    const key = `${namespace}/${name}`;
    if (waiting.has(key)) return;
    waiting.add(key);
    tail = tail.then(async () => {
      waiting.delete(key);
      try {
        await reconcile(name, namespace);
      } catch (error) {
        console.error(`${key}: ${error.message}`);
        setTimeout(enqueue, retryMs, { metadata: { name, namespace } });
      }
    });
  };
}

/** A catch handler that turns one HTTP status into undefined. */
export const tolerate = (code) => (error) => {
  if (error.code !== code) throw error;
};

/** Metadata for a child with the name of its owner. */
export function child({ apiVersion, kind, metadata: { name, namespace, uid } }) {
  return { name, namespace, ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] };
}
