// What this host and this process's privileges allow, read once at startup.
import { readFileSync } from "node:fs";
import { release } from "node:os";
import { countMappedIDs } from "@lenj/base";
import type { Architecture } from "@lenj/syscalls";
import { RuntimeError } from "../../core/errors.js";
import type { NodePrivileges } from "../../core/process-plan.js";

/** Throws RuntimeError FAILED_PRECONDITION on a CPU without a launcher. */
export function observeNodePrivileges(): NodePrivileges {
  const uidMap = readFileSync("/proc/self/uid_map", "utf8").trim().split(/\s+/).map(Number);
  const status = readFileSync("/proc/self/status", "utf8");
  const effective = /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1] ?? "0";
  const isInitialUserNamespace = uidMap.length === 3 && uidMap[0] === 0 && uidMap[1] === 0 && (uidMap[2] ?? 0) >= 0xfffffffe;
  return {
    architecture: currentArchitecture(),
    capabilities: BigInt(`0x${effective}`),
    capabilityLast: Number(readFileSync("/proc/sys/kernel/cap_last_cap", "utf8").trim()),
    manyIDs: uidMap.length > 3 || (uidMap[2] ?? 0) > 1,
    makesDevices: isInitialUserNamespace,
    shiftsOwners: isInitialUserNamespace && isKernelSince(6, 3),
    ...(!isInitialUserNamespace && {
      idCounts: { users: countIDs("uid_map"), groups: countIDs("gid_map") },
      needsUserXattr: isKernelSince(5, 11),
    }),
  };
}

const countIDs = (map: string): number => countMappedIDs(readFileSync(`/proc/self/${map}`, "utf8"));

/** Since 6.3 files in memory can have shifted owners, too, as pods' secrets need it. */
function isKernelSince(major: number, minor: number): boolean {
  const [ours = 0, ourMinor = 0] = release().split(".").map(Number);
  return ours > major || (ours === major && ourMinor >= minor);
}

function currentArchitecture(): Architecture {
  if (process.arch === "x64" || process.arch === "arm64") return process.arch;
  throw new RuntimeError("FAILED_PRECONDITION", `Cannot run containers on this CPU: ${process.arch}, must be x64 or arm64`);
}
