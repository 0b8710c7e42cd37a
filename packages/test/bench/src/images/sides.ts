// The two sides of the images benchmark: a lab, and one containerd for each of its nodes.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { createApiClient, type KubeObject, loadKubeconfig, resources } from "@lenj/client";
import { PullImageRequest } from "@lenj/proto/cri";
import type { appsv1 } from "@lenj/proto/k8s";
import { call, connectCRI, startContainerdWith } from "@lenj/runtime/testing";
import { until } from "../until.js";

export interface Side {
  /** Resolves when every node has the image. */
  deploy(image: string): Promise<void>;
  /** The directories of unpacked images. */
  readonly unpacked: readonly string[];
}

export interface SideOptions {
  readonly directory: string;
  readonly nodes: number;
  readonly signal: AbortSignal;
  /** Registers what stops the side, also if its start fails. */
  readonly onClose: (close: () => Promise<unknown>) => void;
}

export const run = promisify(execFile);
const waitMsMax = 600_000;

/** A deployment is the rollout of a DaemonSet, until its new pods are Ready. */
export async function startLab(cli: string, { directory, nodes, signal, onClose }: SideOptions): Promise<Side & { registry: string }> {
  const state = `${directory}/lab`;
  const lenj = (...args: string[]): Promise<{ stdout: string }> => run(process.execPath, [cli, "--state", state, ...args]);
  onClose(() => lenj("down", "--purge"));
  const { stdout } = await lenj("up", "--nodes", String(nodes), "--no-pull-through");
  const registry = /(localhost:\d+) +image registry/.exec(stdout)?.[1];
  if (registry === undefined) throw new Error("the lab has no image registry");
  const client = await createApiClient(await loadKubeconfig(`${state}/kubeconfig`));
  onClose(() => client.close());
  const key = { namespace: "default", name: "large" };
  let exists = false;
  const deploy = async (image: string): Promise<void> => {
    const labels = { app: key.name };
    const spec = {
      selector: { matchLabels: labels },
      updateStrategy: { rollingUpdate: { maxUnavailable: "100%" } },
      template: { metadata: { labels }, spec: { containers: [{ name: "app", image }] } },
    };
    if (exists) await client.patch(resources.daemonSets, key, { type: "merge", body: { spec } });
    else await client.create(resources.daemonSets, { apiVersion: "apps/v1", kind: "DaemonSet", metadata: key, spec } as KubeObject, key);
    exists = true;
    await until(`${image} is rolled out`, { signal, timeoutMs: waitMsMax }, async () => {
      const { metadata, status } = await client.get<appsv1.DaemonSet>(resources.daemonSets, key);
      return (
        status?.observedGeneration === metadata?.generation && status?.updatedNumberScheduled === nodes && status.numberReady === nodes
      );
    });
  };
  return { registry, deploy, unpacked: [`${state}/hosts/images`] };
}

/** A deployment is only the CRI's PullImage on all instances at once. No pod is started. */
export async function startContainerds({ directory, nodes, signal, onClose }: SideOptions): Promise<Side> {
  const namespaces = ["unshare", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"];
  const enter = ["setpriv", "--pdeathsig=KILL", ...namespaces, "sh", "-c", 'mount -t tmpfs lenj-run /run && exec "$@"', "sh"];
  const roots = Array.from({ length: nodes }, (_, node) => `${directory}/peer-${node}`);
  const clients = roots.map((root) => {
    const child = startContainerdWith("overlayfs")({ directory: root, socket: `${root}/cri.sock`, enter });
    const exited = once(child, "exit");
    const client = connectCRI(`${root}/cri.sock`);
    onClose(() => {
      client.close();
      child.kill("SIGKILL");
      return exited;
    });
    return client.images;
  });
  await until("containerd has started", { signal, timeoutMs: waitMsMax }, async () => {
    const results = await Promise.allSettled(clients.map((images) => call(images, images.listImages, { filter: undefined })));
    return results.every(({ status }) => status === "fulfilled");
  });
  return {
    deploy: async (image) => {
      await Promise.all(clients.map((images) => call(images, images.pullImage, PullImageRequest.fromPartial({ image: { image } }))));
    },
    unpacked: roots.map((root) => `${root}/containerd/root/io.containerd.snapshotter.v1.overlayfs`),
  };
}
