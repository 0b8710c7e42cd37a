// Directories and records of storage drivers' volumes, where upstream's kubelet has them.
//
// Files:  <root>/plugins/kubernetes.io/csi/<driver>/<digest of the handle>/{vol_data.json,globalmount}
//         <root>/pods/<uid>/volumes/kubernetes.io~csi/<name>/{vol_data.json,mount}
//         <root>/plugins/kubernetes.io/csi/volumeDevices/{staging/<name>,publish/<name>/<uid>,<name>/data/vol_data.json}
//         <root>/pods/<uid>/volumeDevices/kubernetes.io~csi/<name> → the published device
// Source: pkg/volume/csi/{csi_mounter,csi_attacher,csi_block}.go.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm, rmdir, stat, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode, ignoring } from "@lenj/base";
import { makeDirectory, writeAllDurably } from "@lenj/base/durable";
import type { CSIDisk, PublishedVolume, StagedVolume } from "../csi/csi-disk.js";
import { giveToGroup } from "./group-ownership.js";
import { isMountPoint } from "./mounts.js";

const recordFile = "vol_data.json";
const pluginDirectory = "kubernetes.io~csi";

interface VolumeRecord {
  readonly specVolID?: string;
  readonly volumeHandle: string;
  readonly driverName: string;
  readonly nodeName?: string;
  readonly volumeLifecycleMode?: string;
  /** Ours: nothing is left to be done to the volume. */
  readonly isSetUp?: string;
}

export function openCSIDisk(rootDirectory: string, nodeName: string): CSIDisk {
  const plugin = join(rootDirectory, "plugins/kubernetes.io/csi");
  const devices = join(plugin, "volumeDevices");
  const pods = join(rootDirectory, "pods");
  const deviceRecord = (name: string): string => join(devices, name, "data");
  const deviceLinks = (uid: string): string => join(pods, uid, "volumeDevices", pluginDirectory);

  const disk: CSIDisk = {
    stagingPath: ({ driver, volumeHandle, specName, isBlock }) =>
      isBlock
        ? join(devices, "staging", specName)
        : join(plugin, driver, createHash("sha256").update(volumeHandle).digest("hex"), "globalmount"),
    targetPath: ({ specName, isBlock }, uid) =>
      isBlock ? join(devices, "publish", specName, uid) : join(pods, uid, "volumes", pluginDirectory, specName, "mount"),

    async isSetUp(target) {
      if (target.startsWith(devices)) return (await stat(target).catch(() => undefined))?.isBlockDevice() === true;
      const record = await readRecord(dirname(target));
      return record?.isSetUp !== undefined && (await isMountPoint(target));
    },
    async finish(target) {
      const record = target.startsWith(devices) ? undefined : await readRecord(dirname(target));
      if (record !== undefined) await writeRecord(dirname(target), { ...record, isSetUp: "true" });
    },

    async prepareStaging(source) {
      const path = disk.stagingPath(source);
      await mkdir(path, { recursive: true, mode: 0o750 });
      const { driver: driverName, volumeHandle } = source;
      await writeRecord(source.isBlock ? deviceRecord(source.specName) : dirname(path), { driverName, volumeHandle });
    },
    async preparePublishing(source, uid) {
      const { driver: driverName, volumeHandle, specName, isBlock, isInline } = source;
      const target = disk.targetPath(source, uid);
      await mkdir(dirname(target), { recursive: true, mode: 0o750 });
      const volumeLifecycleMode = isInline ? "Ephemeral" : "Persistent";
      const record = { specVolID: specName, driverName, volumeHandle, nodeName, volumeLifecycleMode };
      if (!isBlock) {
        const before = await readRecord(dirname(target));
        await writeRecord(dirname(target), { ...before, ...record });
        return;
      }
      await writeRecord(deviceRecord(specName), record);
      await mkdir(deviceLinks(uid), { recursive: true, mode: 0o750 });
      await symlink(target, join(deviceLinks(uid), specName)).catch(ignoring(hasCode("EEXIST")));
    },

    async published(only) {
      const found: PublishedVolume[] = [];
      for (const uid of only === undefined ? await names(pods) : [only]) {
        for (const [directory, isBlock] of [
          [join(pods, uid, "volumes", pluginDirectory), false],
          [deviceLinks(uid), true],
        ] as const) {
          for (const specName of await names(directory)) {
            const record = await readRecord(isBlock ? deviceRecord(specName) : join(directory, specName));
            if (record === undefined) continue;
            const { driverName: driver, volumeHandle } = record;
            found.push({ uid, driver, volumeHandle, specName, isBlock, target: disk.targetPath({ specName, isBlock }, uid) });
          }
        }
      }
      return found;
    },
    async staged() {
      const found: StagedVolume[] = [];
      const note = async (directory: string, specName: string, isBlock: boolean): Promise<void> => {
        // A corrupt record cannot be unstaged, and it must not prevent the kubelet from starting.
        const record = await readRecord(directory).catch(() => undefined);
        if (record !== undefined) found.push({ driver: record.driverName, volumeHandle: record.volumeHandle, specName, isBlock });
      };
      for (const specName of await names(join(devices, "staging"))) await note(deviceRecord(specName), specName, true);
      for (const driver of await names(plugin))
        for (const digest of driver === basename(devices) ? [] : await names(join(plugin, driver)))
          await note(join(plugin, driver, digest), "", false);
      return found;
    },
    hasStaged: async (volume) => (await stat(disk.stagingPath(volume)).catch(() => undefined)) !== undefined,

    async forgetPublished({ uid, specName, isBlock, target }) {
      // The driver removes the target; some leave it, empty.
      if (isBlock) {
        await rm(target, { force: true });
        await rm(join(deviceLinks(uid), specName), { force: true });
        return;
      }
      await removeUnmounted(target);
      await rm(dirname(target), { recursive: true, force: true });
    },
    async forgetStaged(volume) {
      const path = disk.stagingPath(volume);
      await removeUnmounted(path);
      await rm(volume.isBlock ? join(devices, volume.specName) : dirname(path), { recursive: true, force: true });
      if (volume.isBlock) await rmdir(join(devices, "publish", volume.specName)).catch(() => undefined);
    },
    giveToGroup,
  };
  return disk;
}

/** Rejects where something is mounted still: removing it would remove the volume's content. */
async function removeUnmounted(path: string): Promise<void> {
  if (await isMountPoint(path)) throw new Error(`${path} is still mounted`);
  await rmdir(path).catch(ignoring(hasCode("ENOENT")));
}

async function names(directory: string): Promise<string[]> {
  // Most pods have none.
  return existsSync(directory) ? readdir(directory).catch(() => []) : [];
}

async function readRecord(directory: string): Promise<VolumeRecord | undefined> {
  try {
    return JSON.parse(await readFile(join(directory, recordFile), "utf8")) as VolumeRecord;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT" || (error as NodeJS.ErrnoException).code === "ENOTDIR") return undefined;
    throw new Error(`failed to read ${join(directory, recordFile)}: ${(error as Error).message}`, { cause: error });
  }
}

async function writeRecord(directory: string, record: VolumeRecord): Promise<void> {
  makeDirectory(directory, 0o750);
  await writeAllDurably([{ path: join(directory, recordFile), content: JSON.stringify(record), mode: 0o640 }]);
}
