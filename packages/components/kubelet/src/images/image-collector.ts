// Image garbage collection: removes unused images when the node's disk fills up.
//
// Owns:  since when each image is here, and when a pod last used it.
// C1. An image stays while a pod of this node names it or a container was made from it, also when that has yet to start.
// Source: pkg/kubelet/images/image_gc_manager.go.
import type { Clock, Logger } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { ImageService } from "../cri/container-runtime.js";
import { describeCRIError } from "../cri/core/errors.js";
import type { cri } from "../cri/core/messages.js";
import type { PodRuntimeState } from "../cri/core/runtime-state.js";
import type { NodeMeter } from "../node/node-meter.js";
import { podContainers } from "../pods/core/containers.js";
import { type ImageGCPolicy, type ImageUse, planImageGC } from "./core/image-gc.js";

export interface ImageCollectorOptions {
  readonly cri: ImageService;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Pick<NodeMeter, "supply">;
  readonly policy: ImageGCPolicy;
  readonly pods: () => readonly corev1.Pod[];
  readonly runtime: () => readonly PodRuntimeState[];
  readonly warnNode: (reason: string, message: string) => void;
}

export class ImageCollector {
  /** By image ID. */
  readonly #known = new Map<string, { readonly firstSeenMs: number; lastUsedMs: number }>();

  #hasFailed = false;

  constructor(readonly options: ImageCollectorOptions) {}

  /** Records which images are in use, and removes others if disk usage exceeds the policy. Returns true if any were removed. */
  async onListed(images: readonly cri.Image[], signal: AbortSignal): Promise<boolean> {
    const uses = this.#note(images);
    const { meter, policy, warnNode } = this.options;
    if (policy.highThresholdPercent === 100) return false;
    const { nodefsCapacityBytes: capacityBytes, nodefsAvailableBytes: availableBytes } = await meter.supply();
    const chosen = planImageGC(uses, { capacityBytes, availableBytes }, policy, this.options.clock.monotonicMs());
    const usedPercent = capacityBytes === 0 ? 0 : 100 - Math.floor((availableBytes * 100) / capacityBytes);
    const freedBytes = chosen.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const isFailure =
      usedPercent >= policy.highThresholdPercent &&
      (availableBytes + freedBytes) * 100 < capacityBytes * (100 - policy.lowThresholdPercent);
    if (isFailure) {
      const message =
        `Insufficient free disk space on the node's image filesystem (${usedPercent}% of ${formatSize(capacityBytes)} used). ` +
        `Failed to free sufficient space by deleting unused images (freed ${freedBytes} bytes). ` +
        "Investigate disk usage, as it could be used by active images, logs, volumes, or other data.";
      warnNode("FreeDiskSpaceFailed", message);
      if (this.#hasFailed) warnNode("ImageGCFailed", message);
    }
    this.#hasFailed = isFailure;
    return this.#remove(chosen, signal);
  }

  /** Removes every image that is free and old enough. */
  async removeUnused(signal: AbortSignal): Promise<void> {
    const uses = this.#note(await this.options.cri.listImages({ signal }));
    const everything = { ...this.options.policy, highThresholdPercent: 0, lowThresholdPercent: 0 };
    const sizes = uses.reduce((sum, { sizeBytes }) => sum + sizeBytes, 1);
    await this.#remove(
      planImageGC(uses, { capacityBytes: sizes, availableBytes: 0 }, everything, this.options.clock.monotonicMs()),
      signal,
    );
  }

  #note(images: readonly cri.Image[]): ImageUse[] {
    const nowMs = this.options.clock.monotonicMs();
    const used = this.#namesInUse();
    for (const id of this.#known.keys()) if (!images.some((image) => image.id === id)) this.#known.delete(id);
    return images.map((image) => {
      const inUse = [image.id, ...image.repoTags, ...image.repoDigests].some((name) => used.has(name));
      const known = this.#known.get(image.id) ?? { firstSeenMs: nowMs, lastUsedMs: 0 };
      if (inUse) known.lastUsedMs = nowMs;
      this.#known.set(image.id, known);
      return { id: image.id, sizeBytes: Number(image.size), pinned: image.pinned, ...known, inUse };
    });
  }

  /** C1. */
  #namesInUse(): ReadonlySet<string> {
    const { pods, runtime } = this.options;
    const made = runtime().flatMap(({ containers }) => containers.flatMap(({ image, imageID }) => [image, imageID]));
    const named = pods().flatMap((pod) => [
      ...podContainers(pod).map(({ container }) => container.image ?? ""),
      ...(pod.spec?.volumes ?? []).map((volume) => volume.image?.reference ?? ""),
    ]);
    return new Set([...made, ...named].flatMap((name) => [name, `${name}:latest`]));
  }

  async #remove(chosen: readonly ImageUse[], signal: AbortSignal): Promise<boolean> {
    const { cri, logger } = this.options;
    for (const { id, sizeBytes } of chosen) {
      try {
        await cri.removeImage(id, { signal });
        logger.info("Removed an unused image", { image: id, sizeBytes });
      } catch (error) {
        if (signal.aborted) throw error;
        logger.warn("Removing an image failed", { image: id, error: describeCRIError(error) });
      }
    }
    return chosen.length > 0;
  }
}

function formatSize(bytes: number): string {
  const power = Math.min(Math.max(Math.floor(Math.log2(bytes) / 10), 1), 4);
  return `${(bytes / 1024 ** power).toFixed(1)} ${" KMGT"[power]}iB`;
}
