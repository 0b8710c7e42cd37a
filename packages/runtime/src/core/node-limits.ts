// What containers lack where the runtime has fewer rights than root on a machine of its own, as conditions of its status. Pure.
import type { RuntimeCondition } from "@lenj/proto/cri";
import { capabilityNames } from "./capabilities.js";
import type { NodeRights } from "./process-plan.js";

/** One that is false for each limit; none where there is none. Lenj's kubelet shows them as conditions of its Node. */
export function describeLimits(rights: NodeRights, hasCgroups: boolean): RuntimeCondition[] {
  const lacking = capabilityNames.filter(
    (_, number) => number <= rights.capabilityLast && ((rights.capabilities >> BigInt(number)) & 1n) === 0n,
  );
  const abilities: readonly (readonly [type: string, isThere: boolean, reason: string, message: string])[] = [
    [
      "ResourceLimitsAvailable",
      hasCgroups,
      "NoWritableCgroup",
      "no control group with controllers is writable: containers run without limits of processor and memory",
    ],
    ["UserIDsAvailable", rights.manyIDs, "SingleUserID", "one user ID is mapped: containers of another user or group than 0 do not start"],
    [
      "DeviceFilesAvailable",
      rights.makesDevices,
      "InUserNamespace",
      "device files cannot be made in a user namespace: containers get the node's, mounted",
    ],
    ["UserNamespacesAvailable", rights.shiftsOwners, "NoIDMappedMounts", "pods with hostUsers: false need root and Linux 6.3 or newer"],
    ["CapabilitiesAvailable", lacking.length === 0, "CapabilitiesWithheld", `not even privileged containers get ${lacking.join(", ")}`],
  ];
  return abilities.flatMap(([type, isThere, reason, message]) => (isThere ? [] : [{ type, status: false, reason, message }]));
}
