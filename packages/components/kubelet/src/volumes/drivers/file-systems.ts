// Creates, mounts and expands file systems on block devices and in files, using util-linux and e2fsprogs.
//
// F1. Nothing is formatted that has any known content.
// F2. Nodes of a lab share a kernel. They take turns by a lock on the volume's path, so that `mount` finds the loop device that another one
//     has for the file: one file system, however many mount it. The device goes with the last mount, after a crash too.
// F3. What another pod of the node has mounted keeps its owners and modes.
import { mkdir, stat } from "node:fs/promises";
import { diskFileOf } from "@lenj/api/volume-matching";
import { KeyedLock } from "@lenj/base";
import { runCommand } from "../../drivers/run-command.js";
import type { FileSystems, FileSystemVolume } from "../file-systems.js";
import { giveToGroup } from "./group-ownership.js";
import { isMountPoint, twinsOf, unmount } from "./mounts.js";

const preamble = 'set -e; exec >&2; path=$1 file=$2 type=$3 size=$4 options=$5 target=$6; PATH="$PATH:/usr/sbin:/sbin"';

/** blkid ends with 2 where it knows nothing, or cannot read. */
const mountDevice = `
head -c 1 "$path" > /dev/null
blkid -p "$path" > /dev/null || case $? in 2) mkfs -t "$type" "$path" ;; *) exit 1 ;; esac
mount -t "$type" -o "$options" "$path" "$target"`;

const growFile = `
[ -e "$file" ] || exit 0
truncate -s ">$size" "$file"
device=$(losetup -n -O NAME -j "$file")
if [ -n "$device" ]; then losetup -c "$device"; else e2fsck -fp "$file" || [ $? = 1 ]; fi
resize2fs "\${device:-$file}"`;

/** It begins with what the directory holds. e2fsck ends with 1 when it has mended something, as in a copy of one that was in use; a copy may be too small, too. */
const mountFile = `
if [ -e /proc/self/uid_map ] && read -r _ _ ids < /proc/self/uid_map && [ "$ids" != 4294967295 ]; then
  echo "a volume with a size limit needs root, and this node is rootless: start the lab as root, or use the StorageClass standard"
  exit 1
fi
if [ ! -e "$file" ]; then
  rm -f "$file.new"
  (umask 077; truncate -s "$size" "$file.new")
  mkfs.ext4 -q -m 0 -d "$path" -E "root_owner=$(stat -c %u:%g "$path")" "$file.new"
  debugfs -w -R "set_inode_field / mode 0x$(stat -c %f "$path")" "$file.new"
  mv "$file.new" "$file"
fi
if [ -z "$(losetup -j "$file")" ]; then
  e2fsck -p "$file" || [ $? = 1 ]
  [ "$(stat -c %s "$file")" -ge "$size" ] || { ${growFile}; }
fi
mount -t ext4 -o "loop,$options" "$file" "$target"`;

/** A device that is mounted cannot be checked, and needs no check. */
const growDevice = `
case $type in
xfs) xfs_growfs "$path" ;;
*) e2fsck -fp "$path" || true; resize2fs "$path" ;;
esac`;

const turns = new KeyedLock();

export const fileSystems: FileSystems = {
  // In turn, or each of two pods would leave it to the other (F3).
  mount: (volume, target) => turns.run(volume.path, () => mount(volume, target)),
  grow: (volume) => runLocked("growing", volume.kind === "device" ? growDevice : growFile, volume),
};

async function mount(volume: FileSystemVolume, target: string): Promise<number | undefined> {
  if (await isMountPoint(target)) return undefined;
  await mkdir(target, { recursive: true, mode: 0o750 });
  await (volume.kind === "directory"
    ? bindDirectory(volume, target)
    : runLocked("mount", volume.kind === "device" ? mountDevice : mountFile, volume, target));
  if (volume.group === undefined) return undefined;
  if (await isOfAnotherPod(target)) return (await stat(target)).gid;
  await giveToGroup(target, volume.group.id, volume.group.always).catch(async (error: unknown) => {
    // Else the next try would take it for done.
    await unmount(target);
    throw error;
  });
  return undefined;
}

function bindDirectory({ path, mountOptions }: FileSystemVolume, target: string): Promise<void> {
  return runCommand("mount", ["-o", ["bind", ...mountOptions].join(), "--", path, target]);
}

/** F3. */
const isOfAnotherPod = async (target: string): Promise<boolean> =>
  (await twinsOf(target)).some((point) => point.includes("/volumes/kubernetes.io~"));

function runLocked(what: string, script: string, { path, fsType, sizeBytes, mountOptions }: FileSystemVolume, target = ""): Promise<void> {
  const values = [path, diskFileOf(path), fsType, String(sizeBytes), ["defaults", ...mountOptions].join(), target];
  return runCommand("flock", ["--", path, "sh", "-c", preamble + script, "sh", ...values], { name: `${what} of ${path}` });
}
