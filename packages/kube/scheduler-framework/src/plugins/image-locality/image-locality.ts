import { type Plugin, scoreMax } from "../../core/framework.js";
import { nodeStatsOf } from "../../core/node-snapshot.js";

const mebibyte = 1024 * 1024;
/** Below the first an image is not worth a preference; above the second (a container) more does not count. */
const leastBytes = 23 * mebibyte;
const mostBytesPerContainer = 1_000 * mebibyte;

interface WantedImage {
  readonly name: string;
  /** Of all nodes. */
  readonly share: number;
}

/** Prefers nodes that already have the pod's images, weighed by how many nodes have them. */
export const imageLocality: Plugin<{ readonly wanted: readonly WantedImage[]; readonly most: number }> = {
  name: "ImageLocality",
  weight: 1,
  isLocal: true,
  wakesOn: {},
  preScore: ({ pod }, _nodes, snapshot) => {
    const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
    const images = [
      ...containers.map(({ image = "" }) => image),
      ...(pod.spec?.volumes ?? []).flatMap(({ image }) => image?.reference ?? []),
    ];
    const nodeStats = nodeStatsOf(snapshot);
    const wanted = images.map((image) => {
      const name = withTag(image);
      return { name, share: nodeStats.shareWithImage(name) };
    });
    return wanted.some(({ share }) => share > 0) ? { wanted, most: mostBytesPerContainer * containers.length } : "skip";
  },
  score: (_pod, { images }, { wanted, most }) => {
    const bytes = wanted.reduce((sum, { name, share }) => sum + Math.floor((images.get(name) ?? 0) * share), 0);
    return Math.floor((scoreMax * (Math.min(Math.max(bytes, leastBytes), most) - leastBytes)) / (most - leastBytes));
  },
};

function withTag(image: string): string {
  return image.lastIndexOf(":") <= image.lastIndexOf("/") ? `${image}:latest` : image;
}
