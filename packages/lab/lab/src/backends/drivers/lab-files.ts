// Tells the lab's own files from the host's, for the faults that alter files.
//
// L1. A file is the lab's if it is stored below the hosts directory, or in a file system that its node created.
//     The kernel says where an open file is, so bind mounts and symbolic links cannot disguise it.
// L2. A file with hard links is the lab's only if all its names are.
import { closeSync, constants, openSync, readFileSync, readlinkSync, realpathSync } from "node:fs";
import { lstat, readdir } from "node:fs/promises";
import { posix } from "node:path";
import { attempt, type Mount, parseMountInfo } from "@lenj/base";
import { fileSystemType } from "@lenj/volatile-fs";

const O_PATH = 0o10000000;

/** Paths are Latin-1, which keeps any bytes. */

interface Place {
  readonly mount: Mount;
  /** From the root of its file system. */
  readonly path: string;
}

const isWithin = (directory: string, path: string): boolean => `${path}/`.startsWith(directory === "/" ? "/" : `${directory}/`);
const latin1 = (path: string): string => Buffer.from(path).toString("latin1");

/** Its writes go to memory, to the node's own layer, to a disk image, or to a directory that was the lab's when the view was created. */
const isPrivate = ({ type, source }: Mount): boolean =>
  ["tmpfs", fileSystemType].includes(type) || source === "lenj-node" || source.startsWith("/dev/loop");

const readMounts = (processDirectory: string): Mount[] => parseMountInfo(readFileSync(`${processDirectory}/mountinfo`, "latin1"));

/** Undefined for a file on none of `mounts`. */
function placeOf(descriptor: number, mounts: readonly Mount[]): Place | undefined {
  const id = /^mnt_id:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, "utf8"))?.[1];
  const mount = mounts.find((one) => one.id === id);
  const shown = readlinkSync(`/proc/self/fd/${descriptor}`, "latin1");
  return mount && isWithin(mount.point, shown) ? { mount, path: posix.join(mount.root, shown.slice(mount.point.length)) } : undefined;
}

function withOpen<T>(path: string | Buffer, use: (descriptor: number) => T): T {
  const descriptor = openSync(path, O_PATH | constants.O_NOFOLLOW);
  try {
    return use(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** L1, with the mounts that a node has now. */
export class LabFiles {
  readonly #nodeMounts: readonly Mount[];
  readonly #hostMounts = readMounts("/proc/self");
  readonly #own: readonly Place[] | undefined;

  /** `node` is the /proc directory of its init process. Without `hosts`, as in a Compose node, it sees no files of the host. */
  constructor(
    private readonly node: string,
    hosts: string | undefined,
  ) {
    this.#nodeMounts = readMounts(node);
    if (hosts === undefined) return;
    const real = realpathSync(hosts);
    const below = this.#hostMounts.filter(({ point }) => isWithin(latin1(real), point)).map((mount) => ({ mount, path: mount.root }));
    this.#own = [...below, withOpen(real, (descriptor) => placeOf(descriptor, this.#hostMounts)) ?? []].flat();
  }

  has(descriptor: number): boolean {
    return this.#isOwn(placeOf(descriptor, this.#nodeMounts));
  }

  /** The same for all paths that lead to one directory entry. Undefined if that is not the lab's, or is gone. */
  identify(path: string | Buffer): string | undefined {
    const place = attempt(() => withOpen(path, (descriptor) => placeOf(descriptor, this.#nodeMounts)));
    return this.#isOwn(place) ? `${place?.mount.device} ${place?.path}` : undefined;
  }

  /** Whether a directory of the node, given without symbolic links, and all that is mounted below it are the lab's. */
  hasTree(directory: string): boolean {
    const below = this.#nodeMounts.filter(({ point }) => point !== latin1(directory) && isWithin(latin1(directory), point));
    return (
      withOpen(`${this.node}/root${directory}`, (descriptor) => this.has(descriptor)) &&
      below.every((mount) => this.#isOwn({ mount, path: mount.root }))
    );
  }

  #isOwn(place: Place | undefined): boolean {
    if (this.#own === undefined) return true;
    if (place === undefined) return false;
    const { mount, path } = place;
    if (!this.#hostMounts.some(({ device }) => device === mount.device)) return isPrivate(mount);
    return this.#own.some((own) => own.mount.device === mount.device && isWithin(own.path, path));
  }
}

/** L2. The regular files below `directory` that also have a name elsewhere: a relative path for each inode number. */
export async function findLinkedElsewhere(directory: string): Promise<Map<bigint, string>> {
  const linked = new Map<bigint, { readonly name: string; readonly missing: bigint }>();
  const visit = async (name: string): Promise<void> => {
    const path = Buffer.from(`${latin1(directory)}/${name}`, "latin1");
    // A running pod may delete any of them meanwhile.
    const stats = await lstat(path, { bigint: true }).catch(() => undefined);
    if (stats?.isFile() && stats.nlink > 1n) linked.set(stats.ino, { name, missing: (linked.get(stats.ino)?.missing ?? stats.nlink) - 1n });
    const names = stats?.isDirectory() ? await readdir(path, "latin1").catch(() => []) : [];
    await Promise.all(names.map((entry) => visit(posix.join(name, entry))));
  };
  await visit(".");
  return new Map([...linked].flatMap(([inode, { name, missing }]) => (missing > 0n ? [[inode, String(Buffer.from(name, "latin1"))]] : [])));
}
