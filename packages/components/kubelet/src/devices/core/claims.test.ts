import { pod } from "../../testing/pod-fixtures.js";
import { claimProblem, devicesFor, driversOf, extendedClaims, podClaims } from "./claims.js";

it("finds the claims of a pod by name, or by what was made from a template", () => {
  const resourceClaims = [
    { name: "own", resourceClaimName: "shared" },
    { name: "made", resourceClaimTemplateName: "t" },
  ];
  const of = pod({ resourceClaims });
  expect(podClaims(of)[1]).toMatchObject({ name: "made", isMissing: true });
  const known = { ...of, status: { resourceClaimStatuses: [{ name: "made", resourceClaimName: "web-made-x" }] } };
  expect(podClaims(known)).toEqual([
    { name: "own", claimName: "shared" },
    { name: "made", claimName: "web-made-x", isGenerated: true, isMissing: false },
  ]);
});

it("wants a claim that is allocated, and reserved for the pod", () => {
  const metadata = { name: "c", uid: "uid-c" };
  const devices = { results: ["b", "a", "b"].map((driver) => ({ driver, request: "r", pool: "p", device: "d" })) };
  const status = { allocation: { devices }, reservedFor: [{ resource: "pods", name: "web", uid: "u1" }] };
  expect(claimProblem({ metadata, spec: {}, status }, pod({}), true)).toMatch(/\(Pod is not owner\)$/);
  expect(claimProblem({ metadata, spec: {}, status: { ...status, reservedFor: [] } }, pod({}))).toMatch(
    /is not allowed to use ResourceClaim c \(uid-c\)$/,
  );
  expect(claimProblem({ metadata, spec: {}, status }, pod({}))).toBeUndefined();
  expect(driversOf({ metadata, spec: {}, status })).toEqual(["a", "b"]);
});

it("gives a container the devices of the requests that it names", () => {
  const device = (id: string, ...requestNames: string[]) => ({ id, requestNames, cdiDeviceIDs: [] });
  const devices = [device("any"), device("one", "one"), device("part", "two/part")];
  const of = (request?: string): string[] => devicesFor(devices, request).map(({ id }) => id);
  expect([of(), of("one"), of("two")]).toEqual([
    ["any", "one", "part"],
    ["any", "one"],
    ["any", "part"],
  ]);
});

it("gives a container what the scheduler found for its extended resources", () => {
  const requestMappings = ["app", "log"].map((containerName, at) => ({
    containerName,
    resourceName: "example.com/gpu",
    requestName: `container-${at}-request-0`,
  }));
  const of = { ...pod({}), status: { extendedResourceClaimStatus: { resourceClaimName: "web-extended-resources-x", requestMappings } } };
  const [claim] = podClaims(of);
  expect(claim?.claimName).toBe("web-extended-resources-x");
  expect(extendedClaims("log", of.status)).toEqual([{ name: claim?.name, request: "container-1-request-0", resource: "example.com/gpu" }]);
  expect(extendedClaims("other", of.status)).toEqual([]);
});
