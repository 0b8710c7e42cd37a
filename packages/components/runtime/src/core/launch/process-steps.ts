// The last steps of every container process: identity, privileges, filter, execve. Used by containers and exec alike.
//
// The order is that of runc's init: bounding set, then identity with kept capabilities, then the final sets; the
// filter goes in early when it needs CAP_SYS_ADMIN and as late as possible under no_new_privs.
import { encodeLossless } from "@lenj/base/bytes";
import {
  AT_FDCWD,
  CAPABILITY_VERSION_3,
  O_CLOEXEC,
  O_WRONLY,
  PR_CAP_AMBIENT,
  PR_CAP_AMBIENT_CLEAR_ALL,
  PR_CAP_AMBIENT_RAISE,
  PR_CAPBSET_DROP,
  PR_SET_KEEPCAPS,
  PR_SET_NO_NEW_PRIVS,
  PR_SET_PDEATHSIG,
  PR_SET_SECCOMP,
  type Program,
  SECCOMP_MODE_FILTER,
  SIGKILL,
} from "@lenj/syscalls";
import { RuntimeError } from "../errors.js";
import { emitCloseOnExec } from "./reports.js";

const eacces = 13n;
const mayExecute = 1;
/** Begins the report of a failed execve whose file was found, and is followed by its path. */
export const execOfFound = "execve found ";

/** Bit n is the capability with number n. */
export interface CapabilitySets {
  readonly bounding: bigint;
  readonly effective: bigint;
  readonly permitted: bigint;
  readonly inheritable: bigint;
  readonly ambient: bigint;
}

export interface ProcessSpec {
  readonly argv: readonly string[];
  /** Files to try, in order: one when argv[0] has a slash, else one per directory of PATH. */
  readonly executables: readonly string[];
  /** NAME=value */
  readonly env: readonly string[];
  readonly workingDirectory: string;
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  /** False where only one uid and gid are mapped: then identity is left alone. */
  readonly setsIdentity: boolean;
  readonly capabilities: CapabilitySets;
  /** Highest capability number that this kernel knows. */
  readonly capabilityLast: number;
  readonly noNewPrivileges: boolean;
  /** Instructions of a seccomp filter (struct sock_filter each); undefined for none. */
  readonly seccompFilter: Uint8Array | undefined;
  /** Name of a loaded profile; undefined for none. */
  readonly appArmorProfile?: string | undefined;
}

/** Names the profile for the next execve, also that of a child. Call while /proc is the node's: a container may have put anything there. */
export function emitAppArmor(program: Program, { appArmorProfile }: ProcessSpec): void {
  if (appArmorProfile === undefined) return;
  const [file, request, note] = [program.variable(), `exec ${appArmorProfile}`, `apparmor profile ${appArmorProfile}`];
  program.call("openat", [AT_FDCWD, program.text("/proc/thread-self/attr/apparmor/exec"), O_WRONLY | O_CLOEXEC], { into: file, note });
  program.call("write", [file, program.text(request), Buffer.byteLength(request)], { note });
  program.call("close", [file]);
}

/** Ends in execve, or at the program's failure label. `diesWithParent`: SIGKILL when the process that waits for it dies. */
export function emitProcess(program: Program, spec: ProcessSpec, diesWithParent: boolean): void {
  if (!spec.workingDirectory.startsWith("/")) throw new RuntimeError("UNKNOWN", "Cwd must be an absolute path");
  program.call("umask", [0o022]);
  if (spec.workingDirectory !== "/") program.call("chdir", [program.text(spec.workingDirectory)], { note: spec.workingDirectory });
  if (spec.noNewPrivileges) program.call("prctl", [PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0], { note: "no_new_privs" });
  else emitSeccomp(program, spec.seccompFilter);
  emitIdentity(program, spec);
  if (diesWithParent) program.call("prctl", [PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0], { note: "parent death signal" });
  if (spec.noNewPrivileges) emitSeccomp(program, spec.seccompFilter);
  emitCloseOnExec(program, 3);
  const argv = program.textArray(spec.argv);
  const invalid = spec.env.find((entry) => entry.includes("\0"))?.split("=")[0];
  if (invalid !== undefined)
    throw new RuntimeError("UNKNOWN", `invalid environment variable ${JSON.stringify(invalid)}: contains nul byte (\\x00)`);
  const env = program.words([...spec.env.map((entry) => program.bytes(encodeLossless(`${entry}\0`))), 0]);
  for (const executable of spec.executables) {
    const [path, failed, next] = [program.text(executable), program.label(), program.label()];
    program.call("execve", [path, argv, env], { onError: failed });
    program.place(failed);
    program.jumpIfEqual(program.lastError, -eacces, next);
    // The kernel reports a missing interpreter like a missing executable. The search ends at a file that exists: fail again, to report it.
    program.call("faccessat", [AT_FDCWD, path, mayExecute], { onError: next });
    program.call("execve", [path, argv, env], { note: `found ${executable}` });
    program.place(next);
  }
  const last = spec.executables.at(-1) ?? "";
  program.call("execve", [program.text(last), argv, env], { note: last });
}

function emitIdentity(program: Program, spec: ProcessSpec): void {
  const sets = spec.capabilities;
  for (let capability = 0; capability <= spec.capabilityLast; capability++) {
    if ((sets.bounding >> BigInt(capability)) & 1n) continue;
    program.call("prctl", [PR_CAPBSET_DROP, capability, 0, 0, 0], { note: "drop bounding capability" });
  }
  program.call("prctl", [PR_SET_KEEPCAPS, 1, 0, 0, 0], { note: "keep capabilities" });
  if (spec.setsIdentity) {
    const groups = program.bytes(new Uint8Array(Uint32Array.from(spec.groups).buffer));
    program.call("setgroups", [spec.groups.length, spec.groups.length === 0 ? 0 : groups], { note: spec.groups.join(",") });
    program.call("setresgid", [spec.gid, spec.gid, spec.gid], { note: String(spec.gid) });
    program.call("setresuid", [spec.uid, spec.uid, spec.uid], { note: String(spec.uid) });
  }
  program.call("prctl", [PR_SET_KEEPCAPS, 0, 0, 0, 0], { note: "do not keep capabilities" });
  const header = program.bytes(new Uint8Array(Uint32Array.of(CAPABILITY_VERSION_3, 0).buffer));
  const low = (set: bigint): number => Number(set & 0xffffffffn);
  const high = (set: bigint): number => Number(set >> 32n);
  const data = Uint32Array.of(
    low(sets.effective),
    low(sets.permitted),
    low(sets.inheritable),
    high(sets.effective),
    high(sets.permitted),
    high(sets.inheritable),
  );
  program.call("capset", [header, program.bytes(new Uint8Array(data.buffer))]);
  program.call("prctl", [PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0], { note: "clear ambient capabilities" });
  for (let capability = 0; capability <= spec.capabilityLast; capability++) {
    if (((sets.ambient >> BigInt(capability)) & 1n) === 0n) continue;
    program.call("prctl", [PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0, 0], { note: "raise ambient capability" });
  }
}

function emitSeccomp(program: Program, filter: Uint8Array | undefined): void {
  if (filter === undefined) return;
  // struct sock_fprog: 16-bit count of 8-byte instructions, padding, pointer.
  const descriptor = program.words([filter.length / 8, program.bytes(filter)]);
  program.call("prctl", [PR_SET_SECCOMP, SECCOMP_MODE_FILTER, descriptor, 0, 0], { note: "seccomp filter" });
}
