import type { VolumeFolders } from "./controller-context.js";

/** Volumes that are only paths below `root`. Fake nodes write nothing to them. */
export const fakeVolumes = (root: string): VolumeFolders => ({
  create: async (name) => `${root}/${name}`,
  copy: async (_from, name) => `${root}/${name}`,
  remove: async () => {},
});
