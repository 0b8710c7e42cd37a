// The location of pod volumes on the host.
//
// Owns:  <root>/pods/<uid> and every mount below it.
// V4. A pod's directory is removed only when nothing is mounted below it any more.
import { existsSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { attempt, countMappedIDs, type Logger } from "@lenj/base";

import { removeTree } from "@lenj/component-base";
import { claimPlugin } from "../claim.js";
import type { ExpansionPorts } from "../claim-expansion.js";
import type { CSIVolumes } from "../csi/csi-volumes.js";
import { inlinePlugin } from "../csi/inline-plugin.js";
import type { ContentSources } from "../payload-sources.js";
import type { VolumePlace } from "../plugin.js";
import { fileSystems } from "./file-systems.js";
import { announcing, releaseVolumes } from "./lab-volumes.js";
import { unmountBelow } from "./mounts.js";
import { contentPlugin } from "./plugins/content.js";
import { emptyDirPlugin } from "./plugins/empty-dir.js";
import { hostPathPlugin, prepareHostPath } from "./plugins/host-path.js";
import { mountSubPath, readVolumeFile } from "./sub-path.js";
import { MemoryDirectories } from "./tmpfs.js";

export function openVolumeDisk(
  rootDirectory: string,
  { objects, tokens, logger, ...host }: ContentSources & ExpansionPorts & { readonly csi: CSIVolumes; readonly logger: Logger },
): VolumePlace {
  const { csi } = host;
  const sources = { objects, tokens };
  const pods = join(rootDirectory, "pods");
  const memory = new MemoryDirectories(rootDirectory);
  const onDisk = contentPlugin(sources);
  const inMemory = contentPlugin(sources, memory);
  return {
    plugins: {
      "host-path": announcing(hostPathPlugin),
      "empty-dir": announcing(emptyDirPlugin),
      configmap: onDisk,
      secret: inMemory,
      "downward-api": inMemory,
      projected: inMemory,
      csi: announcing(inlinePlugin(csi)),
      claim: announcing(claimPlugin({ objects, preparePath: prepareHostPath, host: { ...host, fileSystems } })),
    },
    idCounts: { users: countIDs("uid_map"), groups: countIDs("gid_map") },
    directoryOf: (uid) => join(pods, uid, "volumes"),
    makeParent: async (path) => void mkdirSync(dirname(path), { recursive: true }),
    remove: async (uid) => {
      const directory = join(pods, uid);
      // A container's view of a part of a volume keeps the volume busy.
      const subPaths = join(directory, "volume-subpaths");
      if (existsSync(subPaths)) await unmountBelow(subPaths);
      await releaseVolumes(uid, join(directory, "volumes"));
      await csi.tearDown(uid, new AbortController().signal);
      await unmountBelow(directory);
      memory.remove(uid);
      // Only here can a pod have written much.
      const written = join(directory, "volumes", "kubernetes.io~empty-dir");
      if (existsSync(written)) await rm(written, { recursive: true, force: true });
      removeTree(directory);
    },
    present: () => readdir(pods).catch(() => []),
    mountSubPath: async ({ uid, path, subPath, volumeName, containerName, position }) => {
      const target = join(pods, uid, "volume-subpaths", volumeName, containerName, String(position));
      // The cause is not in the message, because it would tell the pod about the node's files.
      await mountSubPath(path, subPath, target).catch((cause: unknown) => {
        logger.warn("Failed to mount a subPath", { path, subPath, error: cause });
        const what = lacks(join(path, subPath)) ? "create subPath directory" : "prepare subPath";
        throw new Error(`failed to ${what} for volumeMount ${JSON.stringify(volumeName)} of container ${JSON.stringify(containerName)}`, {
          cause,
        });
      });
      return target;
    },
    readFile: readVolumeFile,
  };
}

/** A kernel without user namespaces has no maps, and all IDs. */
const countIDs = (map: string): number => countMappedIDs(attempt(() => readFileSync(`/proc/self/${map}`, "utf8")) ?? "0 0 4294967295");

const lacks = (path: string): boolean => attempt(() => statSync(path, { throwIfNoEntry: false }) === undefined) === true;
