// Chooses the file that a kill damages.
//
// D1. It is a regular file of a writable PVC or emptyDir. Symbolic links are not followed, so nothing outside those is changed.
import { createHash, randomUUID } from "node:crypto";
import { lstat, readdir } from "node:fs/promises";
import { posix } from "node:path";
import { SeededRandom } from "@lenj/base";
import { type Fault, listSome } from "@lenj/faults";
import { resolveInRoot } from "@lenj/runtime/faults";
import { LabError } from "../../../../api/errors.js";
import { compileGlob, isPathPattern } from "../file-calls.js";
import { damageFile, flipBitsMax, hasData, type PodFile } from "./damage-file.js";
import type { RunningPod } from "./running-pod.js";

export function checkDamage({ damage = "/", flipBits = 1 }: Fault<"kill">): void {
  const invalid = (reason: string): Error => new LabError("INVALID_ARGUMENT", `Invalid kill fault: ${reason}`);
  if (!isPathPattern(damage)) throw invalid("damage must be a pattern for absolute paths, such as /data/**/*.wal");
  if (flipBits > flipBitsMax) throw invalid(`flip must be at most ${flipBitsMax}`);
}

/** Throws if no file matches. Call the result once the containers are down; it returns what it did. */
export async function prepareDamage(fault: Fault<"kill">, pod: RunningPod): Promise<() => Promise<string>> {
  const { damage = "", seed = randomUUID(), target } = fault;
  const [pattern, mounts] = [compileGlob(damage), await findMounts(pod)];
  if (mounts.length === 0) throw new Error("it mounts no writable PVC or emptyDir, and only their files can be damaged");
  const listAll = async (): Promise<PodFile[]> => (await Promise.all(mounts.map(listFiles))).flat();
  const all = await listAll();
  const paths = all.map(({ path }) => path);
  let isFound = false;
  for (const file of all) isFound ||= pattern.test(file.path) && (await hasData(file).catch(() => false));
  if (!isFound)
    throw new Error(
      `no file with data other than zeros matches ${damage}. Its PVCs and emptyDirs have ${listSome(paths, paths.length) || "none"}.`,
    );
  return async () => {
    // Replicas with equal files get different damage. Other pods have another name in each run.
    const ordinal = /-\d{1,3}$/.exec(target)?.[0];
    const random = new SeededRandom(createHash("sha256").update(`${seed} ${ordinal}`).digest().readUInt32LE());
    const files = (await listAll()).filter(({ path }) => pattern.test(path));
    while (files.length > 0) {
      const done = await damageFile(files.splice(random.below(files.length), 1)[0] as PodFile, fault, random);
      if (done !== undefined) return done;
    }
    throw new Error(`the files that match ${damage} are gone, or have only zeros`);
  };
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
async function listFiles({ path, hostPath }: PodFile): Promise<PodFile[]> {
  const stats = await lstat(hostPath).catch(() => undefined);
  if (!stats?.isDirectory()) return stats?.isFile() && stats.size > 0 ? [{ path, hostPath }] : [];
  const names = (await readdir(hostPath, "buffer").catch(() => [])).sort(Buffer.compare);
  const directory = Buffer.concat([Buffer.from(hostPath), Buffer.from("/")]);
  const entries = names.map((name) => ({ path: posix.join(path, String(name)), hostPath: Buffer.concat([directory, name]) }));
  return (await Promise.all(entries.map(listFiles))).flat();
}
