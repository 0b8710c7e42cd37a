// Volumes that a storage driver makes for one pod alone, and that end with it.
import { podUID } from "../../pods/core/identity.js";
import { inlineSource } from "../core/csi/source.js";
import type { VolumePlugin } from "../plugin.js";
import { type CSIVolumes, inlineHandle } from "./csi-volumes.js";

export function inlinePlugin(volumes: Pick<CSIVolumes, "setUp">): VolumePlugin {
  return {
    find: () => Promise.resolve(undefined),
    setUp: ({ volume, facts: { pod }, signal }) =>
      volumes.setUp(inlineSource(volume, pod, inlineHandle(podUID(pod), volume.name)), pod, signal),
  };
}
