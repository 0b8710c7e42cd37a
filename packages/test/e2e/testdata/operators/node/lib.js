// What the five operators share: clients, informers and a work queue.

import { isDeepStrictEqual } from "node:util";
import * as k8s from "@kubernetes/client-node";

export const BUG = process.env.BUG === "1";
const config = new k8s.KubeConfig();
config.loadFromDefault();
export const objects = k8s.KubernetesObjectApi.makeApiClient(config);
export const core = config.makeApiClient(k8s.CoreV1Api);
const custom = config.makeApiClient(k8s.CustomObjectsApi);

export const keyOf = ({ metadata }) => `${metadata.namespace}.${metadata.name}`;
export const ownedBy = ({ apiVersion, kind, metadata: { name, namespace, uid } }) => ({
  name,
  namespace,
  ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
});
export const apply = (object) => objects.patch(object, undefined, undefined, "operators", true, k8s.PatchStrategy.ServerSideApply);

export function ignoreNotFound(error) {
  if (error.code !== 404) throw error;
}

// Calls back for each change. The library leaves the restart after an error to its caller.
export function watch(apiVersion, kind, plural, callback, selector) {
  const path = ["", apiVersion === "v1" ? "api" : "apis", apiVersion, plural].join("/");
  const list = () => objects.list(apiVersion, kind, undefined, undefined, undefined, undefined, undefined, selector);
  const informer = k8s.makeInformer(config, path, list, selector);
  informer.on("change", callback);
  informer.on("error", () => setTimeout(() => informer.start(), 5000));
  informer.start();
}

// Calls reconcile(object, key), one call at a time, with a fresh object or undefined. Failures are retried with backoff.
export function controller(kind, plural, reconcile) {
  const address = (key) => {
    const dot = key.indexOf(".");
    return { group: "example.com", version: "v1", plural, namespace: key.slice(0, dot), name: key.slice(dot + 1) };
  };
  const waiting = new Set();
  const failures = new Map();
  let queue = Promise.resolve();

  async function work(key) {
    waiting.delete(key);
    try {
      await reconcile(await custom.getNamespacedCustomObject(address(key)).catch(ignoreNotFound), key);
      failures.delete(key);
    } catch (error) {
      console.error(`${key}: ${error.message}`);
      const count = failures.get(key) ?? 0;
      failures.set(key, count + 1);
      setTimeout(enqueue, Math.min(1000 * 2 ** count, 300_000), key);
    }
  }

  function enqueue(key) {
    if (waiting.has(key)) return;
    waiting.add(key);
    queue = queue.then(() => work(key));
  }

  watch("example.com/v1", kind, plural, (object) => enqueue(keyOf(object)));
  return {
    enqueue,
    update: (body) => custom.replaceNamespacedCustomObject({ ...address(keyOf(body)), body }),
    async setStatus(object, status) {
      if (isDeepStrictEqual(object.status, status)) return;
      await custom.replaceNamespacedCustomObjectStatus({ ...address(keyOf(object)), body: { ...object, status } });
    },
  };
}
