// The images of this node, as the Node object shows them, listed now and then.
import { type Clock, type Logger, pause } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { ImageService } from "../cri/container-runtime.js";
import type { ImageCollector } from "./image-collector.js";
import type { PullRecords } from "./image-puller.js";

export class ImageList {
  #images: readonly corev1.ContainerImage[] = [];

  constructor(
    readonly options: {
      readonly cri: ImageService;
      readonly records: PullRecords;
      readonly clock: Clock;
      readonly logger: Logger;
      readonly intervalMs: number;
      readonly collector: Pick<ImageCollector, "onListed">;
    },
  ) {}

  get images(): readonly corev1.ContainerImage[] {
    return this.#images;
  }

  /** Lists until `signal` is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { cri, collector, records, clock, logger, intervalMs } = this.options;
    while (!signal.aborted) {
      try {
        let images = await cri.listImages({ signal });
        if (await collector.onListed(images, signal)) images = await cri.listImages({ signal });
        await records.keepOnly(images.map((image) => image.id));
        this.#images = images.map((image) => ({ names: [...image.repoDigests, ...image.repoTags], sizeBytes: Number(image.size) }));
      } catch (error) {
        if (!signal.aborted) logger.debug("Listing images failed", { error: (error as Error).message });
      }
      await pause(clock, intervalMs, signal);
    }
  }
}
