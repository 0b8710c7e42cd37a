// Chooses the file that a kill damages.
//
// D1. It is a regular file of a writable PVC or emptyDir. Symbolic links are not followed.
// D2. It is the lab's own, with all its names. A pattern that matches another file is refused.
import { createHash, randomUUID } from "node:crypto";
import { type BigIntStats, existsSync } from "node:fs";
import { lstat, readdir } from "node:fs/promises";
import { posix } from "node:path";
import { coded, SeededRandom } from "@lenj/base";
import { type Fault, listSome } from "@lenj/faults";
import { resolveInRoot } from "@lenj/runtime/faults";
import { LabError } from "../../../../api/errors.js";
import { LabFiles } from "../../../drivers/lab-files.js";
import { compileGlob, isPathPattern } from "../file-calls.js";
import { damageFile, flipBitsMax, hasData, type PodFile } from "./damage-file.js";
import type { RunningPod } from "./running-pod.js";

interface ListedFile extends PodFile {
  readonly stats: BigIntStats;
}

export function checkDamage({ damage = "/", flipBits = 1 }: Fault<"kill">): void {
  const invalid = (reason: string): Error => new LabError("INVALID_ARGUMENT", `Invalid kill fault: ${reason}`);
  if (!isPathPattern(damage)) throw invalid("damage must be a pattern for absolute paths, such as /data/**/*.wal");
  if (flipBits > flipBitsMax) throw invalid(`flip must be at most ${flipBitsMax}`);
}

/** Throws if no file matches, or one that is not the lab's. Call the result once the containers are down; it returns what it did. */
export async function prepareDamage(fault: Fault<"kill">, pod: RunningPod): Promise<() => Promise<string>> {
  const { damage = "", seed = randomUUID(), target } = fault;
  const [pattern, mounts] = [compileGlob(damage), await findMounts(pod)];
  if (mounts.length === 0) throw new Error("it mounts no writable PVC or emptyDir, and only their files can be damaged");
  const listAll = async (): Promise<ListedFile[]> => (await Promise.all(mounts.map(listFiles))).flat();
  const all = await listAll();
  const paths = all.map(({ path }) => path);
  const labFiles = new LabFiles(pod.node, pod.host.hostsDirectory);
  const refuseForeign = (files: readonly ListedFile[]): void => {
    for (const file of files) if (pattern.test(file.path)) checkOwn(file, files, labFiles);
  };
  refuseForeign(all);
  let isFound = false;
  for (const file of all) isFound ||= pattern.test(file.path) && (await hasData(file).catch(() => false));
  if (!isFound)
    throw new Error(
      coded(
        "damage-matches-no-file",
        `no file with data other than zeros matches ${damage}. Its PVCs and emptyDirs have ${listSome(paths, paths.length) || "none"}.`,
      ),
    );
  return async () => {
    // Replicas with equal files get different damage. Other pods have another name in each run.
    const ordinal = /-\d{1,3}$/.exec(target)?.[0];
    const random = new SeededRandom(createHash("sha256").update(`${seed} ${ordinal}`).digest().readUInt32LE());
    const left = await listAll();
    refuseForeign(left);
    const files = left.filter(({ path }) => pattern.test(path));
    while (files.length > 0) {
      const file = files.splice(random.below(files.length), 1)[0] as PodFile;
      // Another pod may have put a symbolic link into its path since.
      const done = await damageFile(file, fault, random, (descriptor) => labFiles.has(descriptor));
      if (done !== undefined) return done;
    }
    throw new Error(`the files that match ${damage} are gone, or have only zeros`);
  };
}

/** D2. A volume may be mounted twice, so the same name can be listed twice. */
function checkOwn({ path, hostPath, stats }: ListedFile, all: readonly ListedFile[], labFiles: LabFiles): void {
  const isOwn = labFiles.identify(hostPath) !== undefined;
  if (!existsSync(hostPath)) return;
  const remedy = "Copy the data into a PVC of the lab, or use a narrower pattern.";
  if (!isOwn) throw new Error(`${path} is a file of the host, outside the lab's state directory. ${remedy}`);
  if (stats.nlink === 1n) return;
  const names = all
    .filter((one) => one.stats.ino === stats.ino && one.stats.dev === stats.dev)
    .map((one) => labFiles.identify(one.hostPath));
  if (new Set(names.filter((name) => name !== undefined)).size < stats.nlink)
    throw new Error(`${path} has a hard link outside the pod's volumes, which would be damaged too. ${remedy}`);
}

async function findMounts(pod: RunningPod): Promise<PodFile[]> {
  const volumes = pod.object.spec?.volumes?.filter((one) => one.persistentVolumeClaim ?? one.ephemeral ?? one.emptyDir) ?? [];
  const found = new Map<string, PodFile>();
  for (const { name = "", volumeMounts = [] } of pod.specsOf(undefined))
    for (const { containerPath, hostPath, readonly } of await pod.mountsOf(name)) {
      const path = posix.resolve("/", containerPath);
      const mount = volumeMounts.find(({ mountPath = "" }) => posix.resolve("/", mountPath) === path);
      if (!readonly && volumes.some((one) => one.name === mount?.name))
        found.set(`${hostPath} ${path}`, { path, hostPath: resolveInRoot(`${pod.node}/root`, hostPath) });
    }
  return [...found.values()];
}

/** Those that are not empty, sorted. A running pod may delete any of them meanwhile. */
async function listFiles({ path, hostPath }: PodFile): Promise<ListedFile[]> {
  const stats = await lstat(hostPath, { bigint: true }).catch(() => undefined);
  if (!stats?.isDirectory()) return stats?.isFile() && stats.size > 0 ? [{ path, hostPath, stats }] : [];
  const names = (await readdir(hostPath, "buffer").catch(() => [])).sort(Buffer.compare);
  const directory = Buffer.concat([Buffer.from(hostPath), Buffer.from("/")]);
  const entries = names.map((name) => ({ path: posix.join(path, String(name)), hostPath: Buffer.concat([directory, name]) }));
  return (await Promise.all(entries.map(listFiles))).flat();
}
