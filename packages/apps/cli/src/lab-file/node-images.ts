// The Kubernetes version that a node image of kind or k3d stands for. Pure.
import { releaseOf, versionRange } from "../version-options.js";

/** Only the tag matters. */
export const releaseOfImage = (image: string): string | undefined => releaseOf(/:([^:/@]+)(@|$)/.exec(image)?.[1] ?? "");

export const describeImage = (image: string): string =>
  `Lenj emulates Kubernetes ${versionRange}, and the tag of the node image ${image} names none of these`;
