// Delays and fails a container's system calls on the files of its volumes. The volume itself is never changed.

import { constants, existsSync, lstatSync, readlinkSync } from "node:fs";
import { posix } from "node:path";
import { attempt } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { resolveInRoot } from "@lenj/runtime/faults";
import { AT_FDCWD } from "@lenj/syscalls";
import { LabError } from "../../../../api/errors.js";
import { compileGlob, type FileCall, fileMethods, methodsNeedingSpace } from "../file-calls.js";
import type { PodInjector } from "./pod-faults.js";
import { readMemory } from "./processes.js";
import { followContainers, type Observer, observe } from "./tracing.js";

const errorNumbers = { full: 28, broken: 5 } as const;
const errorNumberMax = 133;
const [PATH_MAX, AT_REMOVEDIR] = [4096, 0x200];

const methodsOf = ({ methods, error }: Fault<"io-fault">): readonly string[] =>
  methods?.toLowerCase().split(",") ?? (error === "full" ? methodsNeedingSpace : fileMethods);

export const ioFault: PodInjector<"io-fault"> = {
  check(fault) {
    const { errorNumber = 0, path = "/" } = fault;
    const invalid = (reason: string): Error => new LabError("INVALID_ARGUMENT", `Invalid io-fault fault: ${reason}`);
    const unknown = methodsOf(fault).find((method) => !fileMethods.includes(method));
    if (unknown !== undefined) throw invalid(`method ${JSON.stringify(unknown)} must be one of ${fileMethods.join(", ")}`);
    if (errorNumber > errorNumberMax) throw invalid(`errno must be at most ${errorNumberMax}`);
    if (!/^(\/|\*\*)/.test(path) || attempt(() => compileGlob(path)) === undefined)
      throw invalid("path must be a pattern for absolute paths, such as /data/**/*.log");
  },
  async start(fault, pod, undo) {
    const { volume } = fault;
    const directories = new Map<string, string[]>();
    for (const { name, main } of await pod.requireContainers(fault.container)) {
      const root = `${main.directory}/root`;
      const found = pod
        .specsOf(name)
        .flatMap((spec) => directoriesOf(spec, volume))
        .flatMap((path) => {
          // The kernel reports an open file by its real path, such as /run for /var/run.
          const real = resolveInRoot(root, path);
          return existsSync(real) ? [posix.resolve("/", path), real.slice(root.length)] : [];
        });
      if (found.length > 0) directories.set(name, found);
    }
    if (directories.size === 0)
      throw new Error(
        volume === undefined
          ? "it mounts no writable volume. Name a directory as the volume, such as /tmp."
          : `it has no volume or directory ${JSON.stringify(volume)}`,
      );
    await followContainers(pod, [...directories.keys()].join(","), undo, (container, own) =>
      observe(pod, container, observerOf(fault, directories.get(container.name) ?? []), own),
    );
  },
};

function directoriesOf({ volumeMounts = [] }: corev1.Container, volume: string | undefined): string[] {
  if (volume?.startsWith("/")) return [volume];
  return volumeMounts
    .filter(({ name, readOnly }) => (volume === undefined ? readOnly !== true : name === volume))
    .flatMap(({ mountPath }) => mountPath ?? []);
}

function observerOf(fault: Fault<"io-fault">, directories: readonly string[]): Observer {
  const { delayMs = 0, error, errorNumber = error === undefined ? 0 : errorNumbers[error], percent = 100 } = fault;
  const [methods, pattern] = [methodsOf(fault), compileGlob(fault.path ?? "**")];
  const isAffected = (file: string): boolean =>
    directories.some((directory) => `${file}/`.startsWith(`${directory}/`)) && pattern.test(file);
  return {
    onFileCall(tid, calls, args) {
      const matches = calls.some((call) => {
        const file = fileOf(tid, call, args);
        return isAffected(file) && methods.includes(methodOf(call, args, `/proc/${tid}/root${file}`));
      });
      return matches && Math.random() * 100 < percent ? { delayMs, errorNumber } : undefined;
    },
  };
}

const integerAt = (args: readonly bigint[], position: number | undefined): number | undefined =>
  position === undefined ? undefined : Number(BigInt.asIntN(32, args[position] ?? 0n));

/** The absolute path in the container, or a name such as "socket:[1]". */
function fileOf(tid: number, call: FileCall, args: readonly bigint[]): string {
  const address = call.path === undefined ? undefined : args[call.path];
  const bytes = address ? readMemory(tid, address, PATH_MAX) : undefined;
  const path = bytes?.toString("utf8", 0, bytes.indexOf(0)) ?? "";
  if (path.startsWith("/")) return posix.normalize(path);
  const descriptor = integerAt(args, call.descriptor) ?? AT_FDCWD;
  return posix.join(readlinkSync(`/proc/${tid}/${descriptor === AT_FDCWD ? "cwd" : `fd/${descriptor}`}`), path);
}

function methodOf({ method, openFlags, unlinkFlags }: FileCall, args: readonly bigint[], hostPath: string): string {
  const flags = integerAt(args, openFlags) ?? 0;
  if (flags & constants.O_CREAT && attempt(() => lstatSync(hostPath)) === undefined) return "create";
  if (flags & constants.O_DIRECTORY) return "opendir";
  return (integerAt(args, unlinkFlags) ?? 0) & AT_REMOVEDIR ? "rmdir" : method;
}
