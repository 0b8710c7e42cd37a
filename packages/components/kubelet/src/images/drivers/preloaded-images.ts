// Asks a lab's registry whether an image was loaded for all nodes (--preloaded-images-url).
import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import type { Logger } from "@lenj/base";
import type { FindPreloaded, PreloadedImage } from "../image-puller.js";

/** A node that is cut off from the registry starts its containers this much later. */
const timeoutMs = 10_000;

export function askForPreloadedImages(url: string, logger: Logger): FindPreloaded {
  return async (image, signal) => {
    const target = new URL(url);
    target.searchParams.set("image", image);
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const request = get(target, { signal, timeout: timeoutMs, agent: false }, resolve).on("error", reject);
        request.once("timeout", () => request.destroy(new Error(`no response in ${timeoutMs} ms`)));
      });
      const body = await json(response);
      if (response.statusCode !== 200 && response.statusCode !== 404) throw new Error(`status ${response.statusCode}`);
      return response.statusCode === 200 ? (body as PreloadedImage) : undefined;
    } catch (error) {
      signal.throwIfAborted();
      logger.warn("Cannot check whether an image is preloaded; using the images on the node", { image, error });
      return undefined;
    }
  };
}
