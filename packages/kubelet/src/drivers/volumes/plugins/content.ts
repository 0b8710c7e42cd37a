// Volumes whose files are made from API objects: configMap, secret, downwardAPI, projected.
//
// Their content changes as a whole (atomic-writer.ts). Secrets and tokens are kept in memory and never reach the disk.
import { mkdir, realpath } from "node:fs/promises";
import type { corev1 } from "@lenj/proto/k8s";
import { podUID } from "../../../core/pod/identity.js";
import { commonRunAsUser, volumePayload } from "../../../core/volumes/payload.js";
import { type ContentSources, payloadSources } from "../../../volumes/payload-sources.js";
import type { VolumePlugin } from "../../../volumes/plugin.js";
import type { MemoryFolders } from "../memory-folders.js";
import { type Ownership, shownIn, writeAtomically } from "./atomic-writer.js";

/** `memory`: where files are that must not reach the disk; undefined: they may. */
export function contentPlugin(from: ContentSources, memory?: MemoryFolders): VolumePlugin {
  return {
    async find({ folder }) {
      return shownIn(folder) === undefined ? undefined : { path: await realpath(folder), isReadOnly: true };
    },

    async setUp(request) {
      const { volume, facts, folder } = request;
      const payload = volumePayload(volume, await payloadSources(from, request));
      if (memory === undefined) await mkdir(folder, { recursive: true });
      const path = memory === undefined ? folder : await memory.ensure(podUID(facts.pod), folder);
      writeAtomically(path, payload, ownership(volume, facts.pod));
      return { path, isReadOnly: true };
    },
  };
}

// A token belongs to the one user that all containers run as, if they do; else files get the pod's group.
function ownership(volume: corev1.Volume, pod: corev1.Pod): Ownership {
  const gid = pod.spec?.securityContext?.fsGroup;
  const hasToken = (volume.projected?.sources ?? []).some((source) => source.serviceAccountToken !== undefined);
  const uid = hasToken ? commonRunAsUser(pod) : undefined;
  return { uid, gid };
}
