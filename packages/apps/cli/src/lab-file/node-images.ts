// The Kubernetes version that a node image of kind or k3d stands for. Pure.
import { releaseOf, versionRange } from "../version-options.js";

/** How the digests of the node images of kind 0.28 to 0.33 begin. Scripts that pin an image may leave out its tag. */
const kindDigests: Readonly<Record<string, readonly string[]>> = {
  "1.33": ["8d866994839c", "050072256b9a", "25a6018e48df", "d26ef333bdb2", "3f5c8443c620"],
  "1.34": ["7416a61b42b1", "08497ee19eac", "02722c2deddd", "44e222ee2132"],
  "1.35": ["452d707d4862", "05d7bcdefbda", "ce977ae6d659", "07b2536e30b8"],
  "1.36": ["3489c7674813", "099e049362a1"],
  "1.37": ["a1ed56cfb0e7"],
};

/** As in Docker, a digest takes precedence over the tag. */
export function releaseOfImage(image: string): string | undefined {
  const [name = "", digest = ""] = image.split("@sha256:");
  const known = Object.entries(kindDigests).find(([, starts]) => starts.some((start) => digest.startsWith(start)));
  return releaseOf(known?.[0] ?? /:([^:/]+)$/.exec(name)?.[1] ?? "");
}

export const describeImage = (image: string): string =>
  `Lenj emulates Kubernetes ${versionRange}, and the tag of the node image ${image} names none of these`;
