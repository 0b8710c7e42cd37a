// Knows which volumes the pods of each node use, makes some of them volatile, and cuts those in a power-off.
//
// Owns:  a socket on each node, at which its kubelet announces volumes, and the volatile volumes.
// U1. A pod keeps the kind of volume that it got first, until it is removed or its node is powered off.
// U2. All users of one directory get the same kind, and share one volatile volume, because separate caches would not be coherent.
// U3. A volume is cut only after all its users are dead. Every other volume is reported as spared.
// U4. Once a cut has begun, the node's volumes stay as they are: none is set up, and none is saved by an unmount.
// U5. Only the lab's own files lose writes: see lab-files.ts.
import { createHash, randomInt } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { json } from "node:stream/consumers";
import { KeyedLock, messageOf, pollUntil, SystemClock } from "@lenj/base";
import { type VolumeMessage, type VolumeResponse, type VolumeUse, volumeSocket } from "@lenj/component-base";
import { allVolumesOf, type Fault, listedMax, type PowerCut, type VolumeCut } from "@lenj/faults";
import { type Loss, type VolatileVolume, VolumeServer } from "@lenj/volatile-fs";
import type { VolumePower } from "../supervision/drivers/fault-handlers.js";
import { findLinkedElsewhere, LabFiles } from "./lab-files.js";

/** A process in an uninterruptible sleep may never exit. */
const exitMsMax = 5_000;
/** After this time, a kernel with default settings would have written a volume back without an unmount. */
const writebackMs = 30_000;
const seedMax = 2 ** 31;

interface Node {
  readonly name: string;
  readonly initPid: number;
  /** Why its volumes are not known. */
  obstacle: string | undefined;
  readonly server: Server;
  /** By target. */
  readonly uses: Map<string, Use>;
  /** By name: the volatile PVCs that have lost their last user, which saved their writes. */
  readonly unmounted: Map<string, { readonly atMs: number; readonly path: string }>;
  cut?: Fault<"power-off"> & { readonly seed: number };
}

interface Use extends VolumeUse {
  readonly node: Node;
  readonly directory: Directory;
}

interface Directory {
  /** Its device and inode. */
  readonly key: string;
  readonly users: Set<Use>;
  /** Or why it is not volatile. */
  readonly volume: VolatileVolume | string;
  /** Of a volatile volume's directory, which a path no longer reaches once the node is off. */
  readonly handle: FileHandle | undefined;
  /** Of the volatile volume's mounts. */
  device?: number;
  readonly free: (() => void) | undefined;
}

export interface VolumeOptions {
  readonly areAllVolatile: boolean;
  /** Where the lab keeps the files of nodes and volumes. Absent in a Compose node, which sees no files of the host. */
  readonly hostsDirectory?: string;
  /** Whether the pods of a node that is powered off can write no more. */
  readonly isGone: (initPid: number) => boolean;
  /** Namespaces as for `request`, from another process. */
  readonly readRequests?: () => readonly string[];
  /** U2, for nodes that another process serves. Rejects if one of them is in the way, and else resolves with what ends the use. */
  readonly reserve?: (use: VolumeUse, key: string, isVolatile: boolean) => Promise<() => void>;
}

const notAskedFor = "it is not volatile; create its pod in the experiment, or use `lenj up --volatile-volumes`";
const notOwn = "it has files of the host, outside the lab's state directory";
const poweredOff = ({ name }: Node): Error => new Error(`${name} is powered off`);
const ignore = (): undefined => undefined;
const nothingLost = { mode: "", lostBytes: 0, files: [], fileCount: 0, changes: [], changeCount: 0 };

export const spareAll = (node: string, spared: string): VolumeCut => ({ ...nothingLost, volume: allVolumesOf(node), spared });

export class NodeVolumes implements VolumePower {
  readonly #server = new VolumeServer();
  readonly #nodes = new Map<string, Node>();
  readonly #directories = new Map<string, Directory>();
  readonly #requests = new Set<{ readonly namespace: string }>();
  readonly #cuts = new Map<string, PowerCut>();
  /** By node, by directory, and by device. */
  readonly #lock = new KeyedLock();

  constructor(private readonly options: VolumeOptions) {}

  /** Of the volatile volumes' mounts. */
  get devices(): number[] {
    return [...this.#directories.values()].flatMap(({ device }) => device ?? []);
  }

  /** Until the result is called, new pods of this namespace get volatile volumes where that is possible. "" means all namespaces. */
  request(namespace: string): () => void {
    const request = { namespace };
    this.#requests.add(request);
    return () => void this.#requests.delete(request);
  }

  /** Call it before the kubelet starts. */
  async onPoweredOn(name: string, initPid: number, hasOwnKubelet: boolean): Promise<void> {
    const server = createServer((request, response) => {
      this.#serve(node, request).then(
        (body) => response.end(JSON.stringify(body)),
        (error: unknown) => response.end(JSON.stringify({ error: messageOf(error) })),
      );
    });
    const node: Node = {
      name,
      initPid,
      server,
      uses: new Map(),
      unmounted: new Map(),
      obstacle: hasOwnKubelet ? undefined : "its kubelet is not Lenj's",
    };
    this.#nodes.set(name, node);
    await once(server.listen(`/proc/${initPid}/root${volumeSocket}`), "listening").catch((error: unknown) => {
      if (this.options.areAllVolatile) throw error;
      node.obstacle = `its kubelet cannot announce them: ${messageOf(error)}`;
    });
  }

  async beginCut(fault: Fault<"power-off">): Promise<void> {
    const node = this.#nodes.get(fault.target);
    if (node === undefined) return;
    node.cut = { ...fault, seed: fault.seed ?? randomInt(1, seedMax) };
    const stopping = directoriesOf(node).filter((directory) => survivorOf(directory) === undefined);
    // `cut` reports a volume that has failed.
    await Promise.allSettled(stopping.map(({ volume }) => typeof volume !== "string" && volume.halt()));
    for (const [name, { path }] of node.unmounted) if (!existsSync(`/proc/${node.initPid}/root${path}`)) node.unmounted.delete(name);
  }

  /** Call it when nothing that the node's pods do can be seen any more. */
  async onUnplugged(name: string): Promise<void> {
    const node = this.#nodes.get(name);
    if (node !== undefined)
      await Promise.allSettled(directoriesOf(node).map(({ volume }) => typeof volume !== "string" && volume.release()));
  }

  takeCut(node: string): PowerCut {
    const cut = this.#cuts.get(node) ?? { seed: 0, volumes: [] };
    this.#cuts.delete(node);
    return cut;
  }

  /** Call it after the node's init has been killed. */
  async onPoweredOff(name: string): Promise<void> {
    const node = this.#nodes.get(name);
    if (node === undefined) return;
    this.#nodes.delete(name);
    node.server.close().closeAllConnections();
    await this.#lock.run(name, async () => {
      const { cut, initPid, obstacle } = node;
      const [directories, unmounted] = [directoriesOf(node), listUnmounted(node)];
      if (directories.some(({ volume }) => typeof volume !== "string"))
        await pollUntil(() => this.options.isGone(initPid), { clock: new SystemClock(), intervalMs: 2, timeoutMs: exitMsMax });
      const seedOf = (index: number): number => createHash("sha256").update(`${cut?.seed} ${name} ${index}`).digest().readUInt32LE();
      const volumes = await Promise.all(directories.map((directory, index) => this.#leave(node, directory, seedOf(index))));
      const unknown = obstacle === undefined ? [] : [spareAll(name, obstacle)];
      if (cut !== undefined) this.#cuts.set(name, { seed: cut.seed, volumes: [...volumes.flat(), ...unmounted, ...unknown] });
    });
  }

  /** Brings the directories up to date with what pods have written through mmap. */
  async drain(): Promise<void> {
    await Promise.all([...this.#directories.values()].map(({ volume }) => typeof volume !== "string" && volume.drain()));
  }

  async #serve(node: Node, request: IncomingMessage): Promise<VolumeResponse> {
    const message = (await json(request)) as VolumeMessage;
    if (message.type === "failWriteback") return { droppedBytes: await this.#failWriteback(message.path, message.errno) };
    return await this.#lock.run(node.name, async () => {
      if (!this.#hasPower(node)) throw poweredOff(node);
      if (message.type === "use") return { isMounted: typeof (await this.#use(node, message)).directory.volume !== "string" };
      for (const use of node.uses.values()) if (use.podUID === message.podUID) await this.#release([use]);
      return {};
    });
  }

  /** U4 */
  #hasPower(node: Node): boolean {
    return this.#nodes.get(node.name) === node && node.cut === undefined;
  }

  async #failWriteback(path: string, errno: number): Promise<number | undefined> {
    const stats = await stat(path, { bigint: true });
    const { volume, handle } = [...this.#directories.values()].find(({ device }) => device === Number(stats.dev)) ?? {};
    if (typeof volume !== "object" || !stats.isFile()) return undefined;
    if (stats.nlink > 1n && (await linkedIn(handle)).has(stats.ino)) return undefined; // U5
    return await this.#lock.run(`device ${stats.dev}`, () => volume.failWriteback(path, stats.ino, errno));
  }

  async #use(node: Node, given: VolumeUse): Promise<Use> {
    const known = node.uses.get(given.target); // U1
    if (known !== undefined) return known;
    const path = `/proc/${node.initPid}/root${given.path}`;
    const key = given.obstacle === undefined ? await stat(path).then(({ dev, ino }) => `${dev}:${ino}`) : `${node.name}:${given.target}`;
    const use = await this.#lock.run(key, async (): Promise<Use> => {
      const directory = this.#directories.get(key) ?? (await this.#add(key, node, given)); // U2
      const added = { ...given, node, directory };
      directory.users.add(added);
      this.#directories.set(key, directory);
      return added;
    });
    node.uses.set(use.target, use);
    await this.#mount(use).catch(async (error: unknown) => {
      await this.#release([use]);
      throw error;
    });
    for (const { unmounted } of this.#nodes.values()) unmounted.delete(use.name);
    return use;
  }

  async #mount({ node, directory, target }: Use): Promise<void> {
    // The path vanishes with the node, which is no reason to call the volume a plain one.
    if (!this.#hasPower(node)) throw poweredOff(node);
    if (typeof directory.volume === "string") return;
    await directory.volume.mount(target, ["nsenter", `--target=${node.initPid}`, "--mount", "--pid", "--"]).catch((cause: unknown) => {
      throw new Error(`cannot mount a volatile volume, which needs Linux 5.15: ${messageOf(cause)}`, { cause });
    });
    directory.device ??= (await stat(`/proc/${node.initPid}/root${target}`)).dev;
  }

  async #add(key: string, node: Node, given: VolumeUse): Promise<Directory> {
    const volume = await this.#open(`/proc/${node.initPid}`, given);
    let handle: FileHandle | undefined;
    try {
      if (typeof volume !== "string") handle = await open(`/proc/${node.initPid}/root${given.path}`);
      return { key, users: new Set(), volume, handle, free: await this.options.reserve?.(given, key, typeof volume !== "string") };
    } catch (error) {
      await Promise.all([handle?.close(), typeof volume !== "string" && volume.close()]);
      throw this.#hasPower(node) ? error : poweredOff(node);
    }
  }

  /** A volume that the user has asked for must not silently be a plain one. */
  async #open(init: string, { path, obstacle, isVolatile, namespace }: VolumeUse): Promise<Directory["volume"]> {
    if (obstacle !== undefined) return obstacle;
    const isRequired = isVolatile || this.options.areAllVolatile;
    const requested = [...[...this.#requests].map((request) => request.namespace), ...(this.options.readRequests?.() ?? [])];
    if (!isRequired && !requested.some((one) => ["", namespace].includes(one))) return notAskedFor;
    if (!new LabFiles(init, this.options.hostsDirectory).hasTree(path)) return notOwn; // U5
    return await this.#server.open(`${init}/root${path}`).catch((cause: unknown) => {
      const isDevice = messageOf(cause).includes("/dev/fuse");
      const problem = isDevice ? "a volatile volume needs read and write access to /dev/fuse" : "cannot set up a volatile volume";
      const reason = `${problem}: ${messageOf(cause)}`;
      if (isRequired) throw new Error(reason, { cause });
      return reason;
    });
  }

  /** Removes users of one directory. `end` gets its volume after the last one; by default, nothing is lost. */
  #release<T>(uses: readonly Use[], end?: (volume: VolatileVolume) => Promise<T>): Promise<T | undefined> {
    const { directory } = uses[0] as Use;
    const { key, users, volume, handle, free } = directory;
    return this.#lock.run(key, async () => {
      for (const use of uses) {
        users.delete(use);
        use.node.uses.delete(use.target);
      }
      if (users.size > 0) return undefined;
      this.#directories.delete(key);
      if (typeof volume === "string") return void free?.();
      await handle?.close();
      for (const { node, name, path } of directory.device === undefined ? [] : uses)
        if (name.startsWith("pvc/")) node.unmounted.set(name, { atMs: performance.now(), path });
      // A volume that has failed has nothing left to close.
      return await (end?.(volume) ?? volume.close().then(ignore, ignore)).finally(free);
    });
  }

  /** U3. Of several nodes that lose power together, the last reports a volume that they share. */
  async #leave(node: Node, directory: Directory, seed: number): Promise<VolumeCut[]> {
    const { volume } = directory;
    const uses = [...directory.users].filter((use) => use.node === node);
    const name = uses[0]?.name ?? "";
    const survivor = survivorOf(directory);
    const spare = (spared: string): VolumeCut[] => (uses.some((use) => use.isWritable) ? [{ ...nothingLost, volume: name, spared }] : []);
    try {
      if (typeof volume === "string" || survivor !== undefined) {
        // A later cut of another node must not lose this one's writes.
        if (typeof volume !== "string") await volume.sync().catch(() => {});
        await this.#release(uses);
        return spare(typeof volume === "string" ? volume : `${survivor} uses it too`);
      }
      const [linked] = (await linkedIn(directory.handle)).values();
      if (linked !== undefined) {
        await this.#release(uses);
        return spare(`its file ${linked} has a hard link outside it`); // U5
      }
      const loss = await this.#release(uses, (last) => last.cut(seed, node.cut?.lose));
      return loss === undefined ? [] : [summarize(name, loss)];
    } catch (error) {
      return spare(`the cut failed: ${messageOf(error)}`).map((cut) => ({ ...cut, hasFailed: true }));
    }
  }
}

const linkedIn = async (handle: FileHandle | undefined): Promise<Map<bigint, string>> =>
  handle === undefined || handle.fd < 0 ? new Map() : await findLinkedElsewhere(`/proc/self/fd/${handle.fd}`);

const listUnmounted = ({ unmounted }: Node): VolumeCut[] =>
  [...unmounted].flatMap(([volume, { atMs }]) => {
    const agoMs = performance.now() - atMs;
    const spared = `it was unmounted ${(agoMs / 1_000).toFixed(1)} s earlier, when its pod was removed, and that saved its writes`;
    return agoMs < writebackMs ? { ...nothingLost, volume, spared } : [];
  });

/** In an order that does not depend on timing. */
const directoriesOf = ({ uses }: Node): Directory[] => [
  ...new Set([...uses.values()].sort((one, other) => one.name.localeCompare(other.name)).map(({ directory }) => directory)),
];

/** A node that uses the directory and is not being cut. */
const survivorOf = ({ users }: Directory): string | undefined => [...users].find(({ node }) => node.cut === undefined)?.node.name;

const summarize = (volume: string, { files, changes, ...rest }: Loss): VolumeCut => ({
  volume,
  ...rest,
  lostBytes: files.reduce((sum, { lostBytes }) => sum + lostBytes, 0),
  files: files.toSorted((one, other) => other.lostBytes - one.lostBytes).slice(0, listedMax),
  fileCount: files.length,
  changes: changes.slice(-listedMax),
  changeCount: changes.length,
});
