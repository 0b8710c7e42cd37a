// Pod directories and small pod files. The calls are synchronous, because a thread pool round trip would cost more than each call.
import { randomBytes } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { readdir, readFile, readlink, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import type { Logger } from "@lenj/base";
import { writeDurably } from "@lenj/base/durable";
import { removeFile, removeTree } from "@lenj/component-base";
import { containerLogPath } from "../../cri/core/container-config.js";
import { podLogDirectory } from "../core/identity.js";
import type { PodFiles, PodIdentity } from "../pod-ports.js";
import { heldContainers, takeKilledContainers } from "./holds.js";

export interface PodFilesOptions {
  readonly rootDirectory: string;
  readonly podLogRoot: string;
  /** Directory for symlinks to container logs, as log collectors look for them. */
  readonly containerLogRoot: string;
  readonly logger: Logger;
}

/** With ".log", what a file's name may have. Longer ones are cut, as upstream. */
const linkNameLengthMax = 251;

export function openPodFiles({ rootDirectory, podLogRoot, containerLogRoot, logger }: PodFilesOptions): PodFiles {
  const directoryOf = (uid: string): string => join(rootDirectory, "pods", uid);
  const logsOf = (pod: PodIdentity): string => podLogDirectory(podLogRoot, pod);
  const linkOf = (pod: PodIdentity, name: string, id: string): string =>
    join(containerLogRoot, `${`${pod.name}_${pod.namespace}_${name}-${id}`.slice(0, linkNameLengthMax)}.log`);
  return {
    prepare: async (pod) => {
      mkdirSync(join(directoryOf(pod.uid), "volumes"), { recursive: true, mode: 0o750 });
      mkdirSync(logsOf(pod), { recursive: true, mode: 0o755 });
    },

    nodeHosts: () => readFile("/etc/hosts", "utf8").catch(() => "127.0.0.1\tlocalhost\n"),

    writeHosts: async (uid, text) => {
      const path = join(directoryOf(uid), "etc-hosts");
      // In place, not by rename: running containers have this very file mounted.
      // They may also have written any amount to it, which is not read.
      const isSame = statSync(path, { throwIfNoEntry: false })?.size === Buffer.byteLength(text) && readFileSync(path, "utf8") === text;
      if (!isSame) writeFileSync(path, text, { mode: 0o644 });
      return path;
    },

    // Writable for whatever user the container runs as.
    makeTerminationLog: async (uid, containerName) => {
      const directory = join(directoryOf(uid), "containers", containerName);
      mkdirSync(directory, { recursive: true, mode: 0o750 });
      const path = join(directory, randomBytes(4).toString("hex"));
      writeFileSync(path, "", { flag: "wx" });
      chmodSync(path, 0o666);
      return path;
    },

    recordImageVolumes: (uid, containerName, ids) =>
      writeDurably(join(directoryOf(uid), `image-volumes-${containerName}.json`), JSON.stringify(Object.fromEntries(ids))),

    prepareLog: async (pod, containerName) => void mkdirSync(join(logsOf(pod), containerName), { recursive: true, mode: 0o755 }),

    linkLog: async (pod, { name, id, attempt }) => {
      const link = linkOf(pod, name, id);
      try {
        removeFile(link);
        symlinkSync(join(logsOf(pod), containerLogPath(name, attempt)), link);
      } catch (error) {
        // A container runs without one, too.
        logger.debug("Linking a container log failed", { error: (error as Error).message });
      }
    },

    removeLog: async (pod, { name, id, logPath }) => {
      removeFile(linkOf(pod, name, id));
      if (logPath === "" || !existsSync(dirname(logPath))) return;
      // With what was rotated away: "<log>.<time>" and "<log>.<time>.gz".
      for (const file of readdirSync(dirname(logPath)))
        if (`${file}.`.startsWith(`${basename(logPath)}.`)) removeFile(join(dirname(logPath), file));
    },
    heldContainers,
    takeKilledContainers,
    removeLogs: async (pod) => removeTree(logsOf(pod)),

    // Upstream: evictPodLogsDirectories in pkg/kubelet/kuberuntime/kuberuntime_gc.go.
    removeOrphanedLogs: (isOrphan) => {
      for (const entry of readdirSync(podLogRoot, { withFileTypes: true })) {
        const uid = /^[^_]+_[^_]+_(.+)$/.exec(entry.name)?.[1];
        if (entry.isDirectory() && uid !== undefined && isOrphan(uid)) removeTree(join(podLogRoot, entry.name));
      }
    },
  };
}

/** Removes links to the logs of pods that are gone, which a kubelet that was killed, or an older one, has left. */
export async function removeDeadLogLinks(containerLogRoot: string): Promise<void> {
  for (const entry of await readdir(containerLogRoot, { withFileTypes: true })) {
    if (!entry.isSymbolicLink() || !entry.name.endsWith(".log")) continue;
    const link = join(containerLogRoot, entry.name);
    const target = await readlink(link).catch(() => undefined);
    // By the directory: the file itself is absent before a container starts, and in the middle of a rotation.
    if (target !== undefined && !existsSync(dirname(resolve(containerLogRoot, target)))) await rm(link, { force: true });
  }
}
