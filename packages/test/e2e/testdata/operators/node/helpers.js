import { setTimeout as sleep } from "node:timers/promises";
import { KubeConfig, KubernetesObjectApi, PatchStrategy, Watch } from "@kubernetes/client-node";

const config = new KubeConfig();
config.loadFromDefault();

export const bug = process.env.BUG === "1";
export const api = KubernetesObjectApi.makeApiClient(config);
export const list = (kind) => api.list("example.com/v1", kind, "default");

export const apply = (object) => api.patch(object, undefined, undefined, "operator", true, PatchStrategy.ServerSideApply);

export function ignoreMissing(error) {
  if (error.code !== 404) throw error;
}

export const reference = ({ apiVersion, kind, metadata: { name, uid } }) => ({ apiVersion, kind, name, uid });

/** An object with the name of its owner. */
export function child(owner, apiVersion, kind, fields) {
  const { name, namespace } = owner.metadata;
  return { apiVersion, kind, metadata: { name, namespace, ownerReferences: [reference(owner)] }, ...fields };
}

async function retry(task) {
  for (;;) {
    try {
      return await task();
    } catch (error) {
      console.error(error.message);
      await sleep(5000);
    }
  }
}

/** Calls sync with all current resources of a kind after each change, one call at a time. */
export async function control(kind, sync, { syncAfterRelist = true } = {}) {
  const path = `/apis/example.com/v1/namespaces/default/${kind.toLowerCase()}s`;
  let queue = Promise.resolve();
  const enqueue = () => {
    queue = queue.then(() => retry(async () => sync((await list(kind)).items)));
  };
  for (let first = true; ; first = false) {
    let { resourceVersion } = (await retry(() => list(kind))).metadata;
    if (first || syncAfterRelist) enqueue();
    const onEvent = (type, object) => {
      resourceVersion = type === "ERROR" ? undefined : object.metadata.resourceVersion;
      if (resourceVersion) enqueue();
    };
    while (resourceVersion) {
      const error = await new Promise((done) => {
        new Watch(config).watch(path, { resourceVersion }, onEvent, done).catch(done);
      });
      if (error?.statusCode === 410) resourceVersion = undefined;
      await sleep(500);
    }
  }
}
