// Delays and fails a container's system calls on the files of its volumes. Only `dropDirty` changes the volume itself.

import { constants, existsSync, lstatSync, readlinkSync } from "node:fs";
import { posix } from "node:path";
import { attempt } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { resolveInRoot } from "@lenj/runtime/faults";
import { AT_FDCWD } from "@lenj/syscalls";
import { readMemory } from "@lenj/syscalls/memory";
import { LabError } from "../../../../api/errors.js";
import {
  compileGlob,
  type FileCall,
  fileMethods,
  isPathPattern,
  literalPrefixOf,
  methodsNeedingSpace,
  methodsOnLinks,
} from "../file-calls.js";
import { FailedWritebacks, requireVolatileVolume } from "./failed-writebacks.js";
import { followContainers } from "./follow-containers.js";
import type { PodInjector } from "./pod-faults.js";
import { type Observer, observe } from "./tracing.js";

type OnFileCall = NonNullable<Observer["onFileCall"]>;

const errorNumbers = { full: 28, broken: 5 } as const;
const errorNumberMax = 133;
/** A link may be created or changed while the fault lasts. */
const resolveEveryMs = 50;
const [PATH_MAX, AT_REMOVEDIR] = [4096, 0x200];
/** With O_DIRECTORY, it is O_TMPFILE. */
const tmpfileFlag = 0o20000000;

const methodsOf = ({ dropDirty, methods = dropDirty ? "fsync" : undefined, error }: Fault<"io-fault">): readonly string[] =>
  methods?.toLowerCase().split(",") ?? (error === "full" ? methodsNeedingSpace : fileMethods);

export const ioFault: PodInjector<"io-fault"> = {
  check(fault) {
    const { errorNumber = 0, path = "/" } = fault;
    const invalid = (reason: string): Error => new LabError("INVALID_ARGUMENT", `Invalid io-fault fault: ${reason}`);
    const unknown = methodsOf(fault).find((method) => !fileMethods.includes(method));
    if (unknown !== undefined) throw invalid(`method ${JSON.stringify(unknown)} must be one of ${fileMethods.join(", ")}`);
    if (errorNumber > errorNumberMax) throw invalid(`errno must be at most ${errorNumberMax}`);
    if (!isPathPattern(path)) throw invalid("path must be a pattern for absolute paths, such as /data/**/*.log");
  },
  async start(fault, pod, undo) {
    const { volume, delayMs = 0, percent = 100, dropDirty, error = dropDirty ? "broken" : undefined } = fault;
    const { errorNumber = error === undefined ? 0 : errorNumbers[error] } = fault;
    const directories = new Map<string, string[]>();
    const running = await pod.requireContainers(fault.container);
    for (const spec of pod.unfinishedSpecsOf(fault.container)) {
      // The files of a container that is down cannot be looked at.
      const root = running.find(({ name }) => name === spec.name)?.main.directory.concat("/root");
      const found = directoriesOf(pod.object, spec, volume).filter((path) => root === undefined || existsSync(resolveInRoot(root, path)));
      if (found.length > 0) directories.set(spec.name ?? "", found);
    }
    if (directories.size === 0)
      throw new Error(
        volume === undefined
          ? "it mounts no writable volume. Name a directory as the volume, such as /tmp."
          : `it has no volume or directory ${JSON.stringify(volume)}`,
      );
    let hits = 0;
    undo.count(() => hits);
    if (dropDirty) requireVolatileVolume(running);
    const writebacks = dropDirty ? new FailedWritebacks(pod, errorNumber, undo) : undefined;
    const onMatch: OnFileCall = (tid, [call], args) => {
      const isDrawn = Math.random() * 100 < percent;
      if (writebacks !== undefined) {
        const shouldFail = isDrawn && ["fsync", "fdatasync"].includes(call?.name ?? "");
        return { delayMs: 0, errorNumber: 0, pending: writebacks.beforeSync(tid, integerAt(args, 0) ?? -1, shouldFail) };
      }
      if (isDrawn) hits++;
      return isDrawn ? { delayMs, errorNumber } : undefined;
    };
    await followContainers(
      pod,
      [...directories.keys()].join(","),
      undo,
      (container, own) => observe(pod, container, observerOf(fault, directories.get(container.name) ?? [], onMatch), own),
      { isGated: true },
    );
    undo.add(() => writebacks?.close());
  },
};

function directoriesOf({ spec }: corev1.Pod, { volumeMounts = [] }: corev1.Container, volume: string | undefined): string[] {
  if (volume?.startsWith("/")) return [volume];
  const isContent = (name: string | undefined): boolean =>
    spec?.volumes?.some((one) => one.name === name && (one.configMap ?? one.secret ?? one.projected ?? one.downwardAPI ?? one.image)) ===
    true;
  return volumeMounts
    .filter(({ name, readOnly }) => (volume === undefined ? readOnly !== true && !isContent(name) : name === volume))
    .flatMap(({ mountPath }) => mountPath ?? []);
}

/** The path in the container, without symbolic links. */
const realPathOf = (tid: number, path: string): string => resolveInRoot(`/proc/${tid}/root`, path).slice(`/proc/${tid}/root`.length) || "/";

const isWithin = (directory: string, file: string): boolean => directory === "/" || `${file}/`.startsWith(`${directory}/`);

/** Files are compared by their real paths, such as /run for /var/run. So are the directories, and the pattern up to its first wildcard. */
function observerOf(fault: Fault<"io-fault">, directories: readonly string[], onMatch: OnFileCall): Observer {
  const { error, path = "**" } = fault;
  const [methods, pattern, prefix] = [methodsOf(fault), compileGlob(path), literalPrefixOf(path)];
  let real = { atMs: Number.NEGATIVE_INFINITY, directories, prefix };
  const isAffected = (tid: number, file: string): boolean => {
    if (performance.now() - real.atMs > resolveEveryMs)
      real = {
        atMs: performance.now(),
        directories: directories.map((one) => realPathOf(tid, one)),
        prefix: prefix && realPathOf(tid, prefix),
      };
    const spelled = isWithin(real.prefix, file) ? prefix + file.slice(real.prefix.length) : file;
    return real.directories.some((directory) => isWithin(directory, file)) && (pattern.test(file) || pattern.test(spelled));
  };
  return {
    onFileCall(tid, calls, args) {
      const isHit = (call: FileCall, hostPath: string): boolean =>
        methods.includes(methodOf(tid, call, args, hostPath)) &&
        !bypassesDisk(call, hostPath) &&
        !(error === "full" && isRefusedAsExisting(call, hostPath));
      const matches = calls.some((call) =>
        filesOf(tid, call, args).some((file) => isAffected(tid, file) && isHit(call, `/proc/${tid}/root${file}`)),
      );
      return matches ? onMatch(tid, calls, args) : undefined;
    },
  };
}

/** A named pipe or a device has only its name on the disk. */
function bypassesDisk({ method }: FileCall, hostPath: string): boolean {
  const stats = ["read", "write"].includes(method) ? attempt(() => lstatSync(hostPath)) : undefined;
  return stats !== undefined && (stats.isFIFO() || stats.isCharacterDevice());
}

/** On a full disk too, the kernel answers EEXIST, which many programs expect at each start. */
const isRefusedAsExisting = ({ method }: FileCall, hostPath: string): boolean =>
  ["mkdir", "mknod", "symlink", "link"].includes(method) && attempt(() => lstatSync(hostPath)) !== undefined;

const integerAt = (args: readonly bigint[], position: number | undefined): number | undefined =>
  position === undefined ? undefined : Number(BigInt.asIntN(32, args[position] ?? 0n));

/** /proc/self would mean the tracer. */
function withoutOwnLink(tid: number, path: string, { method }: FileCall): string {
  const [, link, rest = ""] = /^\/(?:proc\/(?:thread-)?self|dev(?=\/fd))\/(fd\/\d+|cwd|root)(\/.*)?$/s.exec(path) ?? [];
  const target = link && (rest || !methodsOnLinks.includes(method)) ? attempt(() => readlinkSync(`/proc/${tid}/${link}`)) : undefined;
  return target?.startsWith("/") ? target + rest : path;
}

/** Real paths in the container: a symbolic link, and its target if the call follows it. None for a socket or pipe. */
function filesOf(tid: number, call: FileCall, args: readonly bigint[]): string[] {
  const address = call.path === undefined ? undefined : args[call.path];
  const bytes = address ? readMemory(tid, address, PATH_MAX) : undefined;
  const path = withoutOwnLink(tid, bytes?.toString("utf8", 0, bytes.indexOf(0)) ?? "", call);
  const descriptor = integerAt(args, call.descriptor) ?? AT_FDCWD;
  const base = path.startsWith("/") ? "/" : readlinkSync(`/proc/${tid}/${descriptor === AT_FDCWD ? "cwd" : `fd/${descriptor}`}`);
  if (path === "" || !base.startsWith("/")) return base.startsWith("/") ? [base.replace(/ \(deleted\)$/, "")] : [];
  const entry = posix.join(realPathOf(tid, posix.dirname(`${base}/${path}`)), posix.basename(path));
  return methodsOnLinks.includes(call.method) ? [entry] : [realPathOf(tid, entry), entry];
}

function methodOf(tid: number, { method, openFlags, openHow, unlinkFlags }: FileCall, args: readonly bigint[], hostPath: string): string {
  const flags = openHow === undefined ? (integerAt(args, openFlags) ?? 0) : readMemory(tid, args[openHow] ?? 0n, 4).readInt32LE();
  if (flags & constants.O_CREAT && attempt(() => lstatSync(hostPath)) === undefined) return "create";
  if (flags & constants.O_DIRECTORY) return flags & tmpfileFlag ? "create" : "opendir";
  return (integerAt(args, unlinkFlags) ?? 0) & AT_REMOVEDIR ? "rmdir" : method;
}
