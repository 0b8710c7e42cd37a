import { FieldPath, formatFieldError } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { dropStatusOfReturnedDevices, validateClaimStatus } from "./resource-claim/status.js";
import { defaultRequests, validateDeviceClaim, validateDeviceClass } from "./validation.js";

const exactly = { deviceClassName: "gpu" } as resourcev1.ExactDeviceRequest;

it.each<[string, resourcev1.DeviceRequest[], string[]]>([
  ["one", [{ name: "a", exactly }], []],
  [
    "a name twice",
    [
      { name: "a", exactly },
      { name: "a", exactly },
    ],
    ['requests[1]: Duplicate value: "a"'],
  ],
  ["nothing", [{ name: "a" }], ["requests[0]: Required value: exactly one of `exactly` or `firstAvailable` is required"]],
  ["no class", [{ name: "a", exactly: { deviceClassName: "" } }], ["requests[0].exactly.deviceClassName: Required value"]],
  [
    "all and some",
    [{ name: "a", exactly: { ...exactly, allocationMode: "All", count: 2 } }],
    ["requests[0].exactly.count: Invalid value: 2: must not be specified when allocationMode is 'All'"],
  ],
  [
    "a choice without names",
    [{ name: "a", firstAvailable: [{ name: "b", deviceClassName: "gpu", selectors: [{}] }] }],
    ["requests[0].firstAvailable[0].selectors[0].cel: Required value"],
  ],
])("a claim for %s", (_, requests, messages) => {
  const claim = { requests: structuredClone(requests) };
  defaultRequests(claim);
  const path = FieldPath.of("x");
  expect(validateDeviceClaim(claim, path).map((error) => formatFieldError(error).replace("x.", ""))).toEqual(messages);
});

it("knows the requests that constraints name", () => {
  const requests = [{ name: "a", exactly: { ...exactly, allocationMode: "ExactCount" as const, count: 1 } }];
  expect(validateDeviceClaim({ requests, constraints: [{ requests: ["a"], matchAttribute: "a.example/b" }] }, FieldPath.of("x"))).toEqual(
    [],
  );
  expect(
    validateDeviceClaim({ requests, constraints: [{ requests: ["b"], matchAttribute: "a.example/b" }] }, FieldPath.of("x")),
  ).toHaveLength(1);
  expect(validateDeviceClass({ spec: { selectors: [{}], config: [{}] } })).toHaveLength(2);
});

it("keeps what was allocated until it is given back", () => {
  const claim = (status: object, metadata = {}): resourcev1.ResourceClaim => ({ metadata, spec: {}, status });
  const allocation = { devices: { results: [{ request: "r", driver: "d", pool: "p", device: "1" }] } };
  const devices = [{ driver: "d", pool: "p", device: "1" }];
  const old = claim({ allocation, devices });
  const reservedFor = [{ resource: "pods", name: "p", uid: "1" }];
  expect(validateClaimStatus(claim({ allocation, reservedFor }), old)).toEqual([]);
  expect(validateClaimStatus(claim({ reservedFor }), old)).toHaveLength(1);
  expect(validateClaimStatus(claim({ allocation: { devices: { results: [] } } }), old)).toHaveLength(1);
  expect(validateClaimStatus(claim({ allocation, reservedFor }, { deletionTimestamp: "2026-01-01T00:00:00Z" }), old)).toHaveLength(1);
  const returned = claim({ devices });
  dropStatusOfReturnedDevices(returned, old);
  expect(returned.status).toEqual({});
});
