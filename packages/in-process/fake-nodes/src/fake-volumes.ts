// Volumes and pod files on a node without a disk. A volume's source objects must exist, as on any node, but nothing is written.
import type { KubeObject } from "@lenj/client";
import {
  type APIObjects,
  claimPlugin,
  type PodFiles,
  payloadSources,
  type VolumePlace,
  type VolumePlugin,
  volumePayload,
} from "@lenj/kubelet";
import type { corev1 } from "@lenj/proto/k8s";
import type { GeneratedSecrets } from "./generated-secrets.js";

/** Every pod mounts this ConfigMap and nothing reads it here, so it is not fetched. */
const rootCA = "kube-root-ca.crt";

export function fakeVolumePlace(objects: APIObjects, generatedSecrets?: GeneratedSecrets): VolumePlace {
  const directories = new Set<string>();
  const empty: VolumePlugin = {
    find: () => Promise.resolve(undefined),
    setUp: ({ directory }) => Promise.resolve({ path: directory }),
  };
  const content: VolumePlugin = {
    ...empty,
    async setUp(request) {
      volumePayload(request.volume, await payloadSources(contentSources(objects), request));
      return { path: request.directory, isReadOnly: true };
    },
  };
  return {
    plugins: {
      "host-path": { ...empty, setUp: ({ volume }) => Promise.resolve({ path: volume.hostPath?.path ?? "/" }) },
      "empty-dir": empty,
      configmap: content,
      secret: {
        ...content,
        setUp: (request) =>
          generatedSecrets?.has(request.facts.pod.metadata?.namespace, request.volume.secret?.secretName) === true
            ? Promise.resolve({ path: request.directory, isReadOnly: true })
            : content.setUp(request),
      },
      "downward-api": content,
      projected: content,
      csi: empty,
      claim: claimPlugin({ objects, preparePath: () => Promise.resolve(true) }),
    },
    directoryOf: (uid) => `/var/lib/kubelet/pods/${uid}/volumes`,
    makeParent: (path) => {
      directories.add(path.split("/")[5] ?? "");
      return Promise.resolve();
    },
    remove: (uid) => {
      directories.delete(uid);
      return Promise.resolve();
    },
    present: () => Promise.resolve([...directories]),
    mountSubPath: ({ path, subPath }) => Promise.resolve(`${path}/${subPath}`),
    readFile: () => Promise.resolve(undefined),
  };
}

/** Service account tokens and the root CA are empty. */
export const contentSources = (objects: APIObjects): Parameters<typeof payloadSources>[0] => ({
  objects: withRootCA(objects),
  tokens: { token: () => Promise.resolve("") },
});

function withRootCA(objects: APIObjects): APIObjects {
  const authority: corev1.ConfigMap = { metadata: { name: rootCA }, data: { "ca.crt": "" } };
  return {
    get: (...asked) => objects.get(...asked),
    async getAll<T extends KubeObject>(...[gvr, namespace, names, ...rest]: Parameters<APIObjects["getAll"]>): Promise<Map<string, T>> {
      const wanted = [...names];
      const others = wanted.filter((name) => name !== rootCA || gvr.resource !== "configmaps");
      const found = others.length === 0 ? new Map<string, T>() : await objects.getAll<T>(gvr, namespace, others, ...rest);
      if (others.length < wanted.length) found.set(rootCA, authority as unknown as T);
      return found;
    },
  };
}

export const fakeFiles: PodFiles = {
  prepare: () => Promise.resolve(),
  nodeHosts: () => Promise.resolve(""),
  writeHosts: (uid) => Promise.resolve(`/var/lib/kubelet/pods/${uid}/etc-hosts`),
  makeTerminationLog: (uid, containerName) => Promise.resolve(`/var/lib/kubelet/pods/${uid}/containers/${containerName}`),
  prepareLog: () => Promise.resolve(),
  linkLog: () => Promise.resolve(),
  removeLog: () => Promise.resolve(),
  removeLogs: () => Promise.resolve(),
};
