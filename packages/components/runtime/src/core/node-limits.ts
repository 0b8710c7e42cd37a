// Runtime conditions for the features that containers lack when the runtime is not root on its own host. Pure.
import { coded } from "@lenj/base";
import type { RuntimeCondition } from "@lenj/proto/cri";
import { capabilityNames } from "./capabilities.js";
import type { NodePrivileges } from "./process-plan.js";

/** One that is false for each limit; none where there is none. Lenj's kubelet shows them as conditions of its Node. */
export function describeLimits(privileges: NodePrivileges, hasCgroups: boolean): RuntimeCondition[] {
  const lacking = capabilityNames.filter(
    (_, number) => number <= privileges.capabilityLast && ((privileges.capabilities >> BigInt(number)) & 1n) === 0n,
  );
  const abilities: readonly (readonly [type: string, isThere: boolean, reason: string, message: string])[] = [
    [
      "ResourceLimitsAvailable",
      hasCgroups,
      "NoWritableCgroup",
      "no cgroup with controllers is writable: CPU limits are not enforced, and memory limits are enforced by sampling",
    ],
    [
      "UserIDsAvailable",
      privileges.manyIDs,
      "SingleUserID",
      "one user ID is mapped: containers with a user or group other than 0 cannot start",
    ],
    [
      "DeviceFilesAvailable",
      privileges.makesDevices,
      "InUserNamespace",
      "device files cannot be created in a user namespace: the node's are bind-mounted into containers",
    ],
    ["UserNamespacesAvailable", privileges.shiftsOwners, "NoIDMappedMounts", "pods with hostUsers: false need root and Linux 6.3 or newer"],
    ["CapabilitiesAvailable", lacking.length === 0, "CapabilitiesWithheld", `not even privileged containers get ${lacking.join(", ")}`],
  ];
  return abilities.flatMap(([type, isThere, reason, message]) =>
    isThere ? [] : [{ type, status: false, reason, message: coded("node-feature-missing", message) }],
  );
}
