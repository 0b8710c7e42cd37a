// Building a container's file tree: what is mounted where, as data, and as launcher calls.
//
// M1. Every source of a bind mount is opened before pivot_root and every target is resolved after it, so that a symbolic
//     link inside an image can never lead to a path outside of the container.
// M2. Nothing is mounted in the node's mount namespace: the tree dies with the container's last process.
import {
  AT_EMPTY_PATH,
  AT_FDCWD,
  AT_RECURSIVE,
  FSCONFIG_CMD_CREATE,
  FSMOUNT_CLOEXEC,
  FSOPEN_CLOEXEC,
  MNT_DETACH,
  MOUNT_ATTR_RDONLY,
  MOVE_MOUNT_F_EMPTY_PATH,
  MOVE_MOUNT_T_SYMLINKS,
  MS_BIND,
  MS_NODEV,
  MS_NOEXEC,
  MS_NOSUID,
  MS_PRIVATE,
  MS_RDONLY,
  MS_REC,
  MS_REMOUNT,
  MS_SHARED,
  MS_SLAVE,
  O_CLOEXEC,
  O_CREAT,
  O_PATH,
  O_RDONLY,
  OPEN_TREE_CLOEXEC,
  OPEN_TREE_CLONE,
  type Pointer,
  type Program,
  type Variable,
} from "@lenj/syscalls";
import { emitShiftOwners } from "./user-namespace.js";

export type Propagation = "private" | "slave" | "shared";

export interface OverlayMount {
  readonly target: string;
  readonly options: string;
}

/** One step, done in order inside the container's root; targets are absolute paths there. */
export type MountStep =
  | {
      readonly type: "filesystem";
      readonly filesystem: string;
      readonly source: string;
      readonly target: string;
      readonly flags: number;
      readonly data: string;
      readonly optional?: boolean;
    }
  | {
      readonly type: "bind";
      readonly source: string;
      readonly target: string;
      readonly isDirectory: boolean;
      readonly readonly: boolean;
      readonly recursiveReadonly: boolean;
      readonly propagation: Propagation;
      /** Files belong to the same users of the pod as they do of the node. */
      readonly shiftsOwners?: boolean;
      /** The overlay that contains `source`. */
      readonly overlay?: OverlayMount;
    }
  | {
      readonly type: "node";
      readonly target: string;
      readonly mode: number;
      readonly device: number;
      readonly uid: number;
      readonly gid: number;
    }
  | { readonly type: "directory"; readonly target: string }
  /** A part of the root that stays writable when the root does not, and in sight when another mount covers its parent. */
  | { readonly type: "writable"; readonly target: string }
  | { readonly type: "symlink"; readonly target: string; readonly to: string }
  | { readonly type: "remountReadonly"; readonly target: string; readonly flags: number }
  | { readonly type: "mask"; readonly target: string }
  | { readonly type: "readonlyPath"; readonly target: string };

/** struct mount_attr: set, clear, propagation, user namespace. */
function mountAttributes(program: Program, set: number, propagation: number): Pointer {
  return program.words([set, 0, propagation, 0]);
}

const propagationFlags: Readonly<Record<Propagation, number>> = { private: MS_PRIVATE, slave: MS_SLAVE, shared: MS_SHARED };

/** Keeps what the container mounts from reaching the node; what the node mounts later may still reach in (M1 first: sources keep their own kind). */
export function emitRootPropagation(program: Program): void {
  program.call("mount", [0, program.text("/"), 0, MS_REC | MS_SLAVE, 0], { note: "/ propagation" });
}

/** Whose mounting a user namespace allows only while the node's own instance is in sight: before pivot_root. */
const revealing: ReadonlySet<string> = new Set(["proc", "sysfs"]);

/** Opens the sources of all bind mounts (M1) and makes proc and sysfs; the result goes to emitMountSteps. `users`: of the pod's own. */
export function emitOpenSources(program: Program, steps: readonly MountStep[], users: Variable | undefined): Map<MountStep, Variable> {
  const sources = new Map<MountStep, Variable>();
  for (const step of steps) {
    if (step.type === "filesystem" && revealing.has(step.filesystem)) sources.set(step, emitDetachedFilesystem(program, step));
    if (step.type !== "bind" || step.overlay !== undefined) continue;
    const descriptor = emitOpenTree(program, step.source);
    if (users !== undefined && step.shiftsOwners === true) emitShiftOwners(program, descriptor, users, step.source);
    sources.set(step, descriptor);
  }
  return sources;
}

/** Mounts the overlays of image volumes and adds them to `sources`. It must follow emitRootPropagation (M2). */
export function emitOpenOverlays(program: Program, steps: readonly MountStep[], sources: Map<MountStep, Variable>): void {
  for (const step of steps) {
    if (step.type !== "bind" || step.overlay === undefined) continue;
    emitOverlay(program, step.overlay);
    sources.set(step, emitOpenTree(program, step.source));
  }
}

export function emitOverlay(program: Program, { target, options }: OverlayMount): void {
  const overlay = program.text("overlay");
  program.call("mount", [overlay, program.text(target), overlay, 0, program.text(options)], { note: `overlay on ${target}` });
}

function emitOpenTree(program: Program, source: string): Variable {
  const descriptor = program.variable();
  program.call("open_tree", [AT_FDCWD, program.text(source), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE], {
    into: descriptor,
    note: source,
  });
  return descriptor;
}

/** Shows the tree of an image at `target` as it looks to the pod's own users. */
export function emitShiftedImage(program: Program, image: string, target: string, users: Variable): void {
  const tree = emitOpenTree(program, image);
  emitShiftOwners(program, tree, users, image);
  program.call("move_mount", [tree, program.text(""), AT_FDCWD, program.text(target), MOVE_MOUNT_F_EMPTY_PATH], { note: target });
  program.call("close", [tree], { onError: "ignore" });
}

/** The mount flags used here have the same bits as mount attributes. */
function emitDetachedFilesystem(program: Program, step: MountStep & { type: "filesystem" }): Variable {
  const [context, mount] = [program.variable(), program.variable()];
  const note = `${step.filesystem} on ${step.target}`;
  program.call("fsopen", [program.text(step.filesystem), FSOPEN_CLOEXEC], { into: context, note });
  program.call("fsconfig", [context, FSCONFIG_CMD_CREATE, 0, 0, 0], { note });
  program.call("fsmount", [context, FSMOUNT_CLOEXEC, step.flags], { into: mount, note });
  program.call("close", [context], { onError: "ignore" });
  return mount;
}

/** Makes `rootfs`, which must be a mount point, the root of the mount namespace and lets go of the old one. */
export function emitPivotRoot(program: Program, rootfs: string): void {
  const here = program.text(".");
  const oldRoot = program.variable();
  program.call("openat", [AT_FDCWD, program.text("/"), O_PATH | O_CLOEXEC], { into: oldRoot, note: "/" });
  program.call("chdir", [program.text(rootfs)], { note: rootfs });
  program.call("pivot_root", [here, here], { note: rootfs });
  program.call("fchdir", [oldRoot]);
  // Unmounting must not travel back to the node through shared mounts.
  program.call("mount", [0, here, 0, MS_SLAVE | MS_REC, 0], { note: "old root" });
  program.call("umount2", [here, MNT_DETACH], { note: "old root" });
  program.call("chdir", [program.text("/")], { note: "/" });
}

export function emitMountSteps(program: Program, steps: readonly MountStep[], sources: ReadonlyMap<MountStep, Variable>): void {
  const directories = new Directories(program);
  const opened = new Map(sources);
  // These belong to the root itself, so they come before anything covers it.
  for (const { type, target } of steps) if (type === "directory") directories.emitMake(target);
  for (const step of steps.filter(({ type }) => type === "writable")) {
    directories.emitMake(step.target);
    opened.set(step, emitOpenTree(program, step.target));
  }
  for (const step of steps) {
    emitStep(program, step, opened, directories);
    directories.onMounted(step);
  }
}

function emitStep(program: Program, step: MountStep, sources: ReadonlyMap<MountStep, Variable>, directories: Directories): void {
  const target = program.text(step.target);
  switch (step.type) {
    case "filesystem":
      directories.emitMake(step.target);
      if (sources.has(step)) {
        program.call(
          "move_mount",
          [sources.get(step) as Variable, program.text(""), AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS],
          { note: `${step.filesystem} on ${step.target}` },
        );
        program.call("close", [sources.get(step) as Variable], { onError: "ignore" });
        break;
      }
      program.call(
        "mount",
        [program.text(step.source), target, program.text(step.filesystem), step.flags, step.data === "" ? 0 : program.text(step.data)],
        {
          note: `${step.filesystem} on ${step.target}`,
          ...(step.optional === true ? { onError: "ignore" as const } : {}),
        },
      );
      break;
    case "bind":
      emitBind(program, step, sources.get(step) as Variable, directories);
      break;
    case "node":
      directories.emitMake(parentOf(step.target));
      program.call("mknodat", [AT_FDCWD, target, step.mode, step.device], { note: step.target });
      program.call("fchownat", [AT_FDCWD, target, step.uid, step.gid, 0], { onError: "ignore" });
      program.call("fchmodat", [AT_FDCWD, target, step.mode & 0o7777], { note: step.target });
      break;
    case "directory":
      break;
    case "writable": {
      const plain = { isDirectory: true, readonly: false, recursiveReadonly: false, propagation: "private" } as const;
      emitBind(program, { ...plain, type: "bind", source: step.target, target: step.target }, sources.get(step) as Variable, directories);
      break;
    }
    case "symlink":
      program.call("symlinkat", [program.text(step.to), AT_FDCWD, target], { onError: "ignore" });
      break;
    case "remountReadonly":
      program.call("mount", [0, target, 0, MS_REMOUNT | MS_BIND | MS_RDONLY | step.flags, 0], { note: `${step.target} read-only` });
      break;
    case "mask":
      emitMask(program, step.target);
      break;
    case "readonlyPath":
      emitReadonlyPath(program, step.target);
      break;
  }
}

function emitBind(program: Program, step: MountStep & { type: "bind" }, source: Variable, directories: Directories): void {
  const target = program.text(step.target);
  const empty = program.text("");
  if (step.isDirectory) directories.emitMake(step.target);
  else emitMakeFile(program, step.target, directories);
  program.call("move_mount", [source, empty, AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS], {
    note: `${step.source} on ${step.target}`,
  });
  // The descriptor stays the mount's, so attributes need no path that could be a link.
  const set = (attributes: number, propagation: number, recursive: boolean): void =>
    program.call(
      "mount_setattr",
      [source, empty, AT_EMPTY_PATH | (recursive ? AT_RECURSIVE : 0), mountAttributes(program, attributes, propagation), 32],
      { note: step.target },
    );
  set(0, propagationFlags[step.propagation], true);
  if (step.readonly) set(MOUNT_ATTR_RDONLY, 0, step.recursiveReadonly);
  program.call("close", [source], { onError: "ignore" });
}

/** Files are hidden by /dev/null, directories by an empty read-only tmpfs; what does not exist needs no mask. */
function emitMask(program: Program, path: string): void {
  const done = program.label();
  const tryDirectory = program.label();
  const target = program.text(path);
  program.call("mount", [program.text("/dev/null"), target, 0, MS_BIND, 0], { onError: tryDirectory });
  program.jump(done);
  program.place(tryDirectory);
  emitSkipIfMissing(program, done);
  program.call("mount", [program.text("tmpfs"), target, program.text("tmpfs"), MS_RDONLY, 0], { note: `mask ${path}` });
  program.place(done);
}

function emitReadonlyPath(program: Program, path: string): void {
  const done = program.label();
  const failed = program.label();
  const remount = program.label();
  const target = program.text(path);
  program.call("mount", [target, target, 0, MS_BIND | MS_REC, 0], { onError: failed });
  program.jump(remount);
  program.place(failed);
  emitSkipIfMissing(program, done);
  program.place(remount);
  program.call("mount", [0, target, 0, MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, 0], {
    note: `${path} read-only`,
  });
  program.place(done);
}

/** After a failed call: goes to `label` when the error was ENOENT. */
function emitSkipIfMissing(program: Program, label: ReturnType<Program["label"]>): void {
  program.jumpIfEqual(program.lastError, -2n, label);
}

/** Makes each directory once. */
class Directories {
  readonly #made = new Set<string>();

  constructor(private readonly program: Program) {}

  /** With those above it. */
  emitMake(path: string): void {
    if (path === "/" || this.#made.has(path)) return;
    this.emitMake(parentOf(path));
    // Existing directories, and symlinks to them, give EEXIST. A real problem shows at the mount.
    this.program.call("mkdirat", [AT_FDCWD, this.program.text(path), 0o755], { onError: "ignore" });
    this.#made.add(path);
  }

  /** A mount hides what is below it. One of the pod's may do so under other names, too: by links. */
  onMounted(step: MountStep): void {
    if (step.type === "bind" && step.isDirectory) this.#made.clear();
    else if (step.type === "filesystem") for (const path of this.#made) if (path.startsWith(`${step.target}/`)) this.#made.delete(path);
  }
}

function emitMakeFile(program: Program, path: string, directories: Directories): void {
  directories.emitMake(parentOf(path));
  const descriptor = program.variable();
  program.call("openat", [AT_FDCWD, program.text(path), O_RDONLY | O_CREAT | O_CLOEXEC, 0o644], { into: descriptor, onError: "ignore" });
  program.call("close", [descriptor], { onError: "ignore" });
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(path.lastIndexOf("/"), 0)) || "/";
}
