import { describeLimits } from "./node-limits.js";
import type { NodePrivileges } from "./process-plan.js";

const root: NodePrivileges = {
  architecture: "x64",
  capabilities: 2n ** 38n - 1n,
  capabilityLast: 37,
  manyIDs: true,
  makesDevices: true,
  shiftsOwners: true,
};

it("has nothing to say for root on a machine, also where the kernel knows fewer capabilities", () => {
  expect(describeLimits(root, true)).toEqual([]);
});

it("names each limit of an ordinary user", () => {
  const limits = describeLimits({ ...root, manyIDs: false, makesDevices: false, shiftsOwners: false }, false);
  expect(limits.map(({ type, status }) => `${type}=${status}`)).toEqual([
    "ResourceLimitsAvailable=false",
    "UserIDsAvailable=false",
    "DeviceFilesAvailable=false",
    "UserNamespacesAvailable=false",
  ]);
});

it("names the capabilities that a container around the node withholds", () => {
  expect(describeLimits({ ...root, capabilities: root.capabilities & ~(3n << 24n) }, true)).toMatchObject([
    { type: "CapabilitiesAvailable", message: "not even privileged containers get SYS_RESOURCE, SYS_TIME [node-feature-missing]" },
  ]);
});
