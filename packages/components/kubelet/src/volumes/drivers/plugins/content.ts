// Volumes whose files are made from API objects: configMap, secret, downwardAPI, projected.
//
// Their content changes as a whole (atomic-writer.ts). Secrets and tokens are kept in memory and never reach the disk.
import { existsSync } from "node:fs";
import { chmod, mkdir, realpath } from "node:fs/promises";
import { podUID } from "../../../pods/core/identity.js";
import { nestedMountPoints } from "../../core/nested-mounts.js";
import { volumePayload } from "../../core/payload.js";
import { type ContentSources, payloadSources } from "../../payload-sources.js";
import type { VolumePlugin } from "../../plugin.js";
import type { MemoryDirectories } from "../tmpfs.js";
import { shownIn, writeAtomically } from "./atomic-writer.js";

/** `memory`: where files are that must not reach the disk; undefined: they may. */
export function contentPlugin(from: ContentSources, memory?: MemoryDirectories): VolumePlugin {
  return {
    async find({ directory }) {
      return shownIn(directory) === undefined ? undefined : { path: await realpath(directory), isReadOnly: true };
    },

    async setUp(request) {
      const { volume, facts, directory } = request;
      const payload = volumePayload(volume, await payloadSources(from, request));
      if (memory === undefined) await mkdir(directory, { recursive: true });
      const path = memory === undefined ? directory : await memory.ensure(podUID(facts.pod), directory);
      // Upstream's is an emptyDir, in memory except for a ConfigMap.
      if (shownIn(path) === undefined) await chmod(path, volume.configMap === undefined ? 0o1777 : 0o777);
      // Before the content, as upstream: a mount point is a directory even if a key has its name, so no file can be mounted over a key.
      for (const point of nestedMountPoints(facts.pod, volume.name))
        if (!existsSync(`${path}/${point}`)) await mkdir(`${path}/${point}`, { recursive: true, mode: 0o755 });
      writeAtomically(path, payload, { gid: facts.pod.spec?.securityContext?.fsGroup });
      return { path, isReadOnly: true };
    },
  };
}
