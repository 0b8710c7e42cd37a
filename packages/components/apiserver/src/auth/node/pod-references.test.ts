import { visitReferences } from "./pod-references.js";

it("names the claim that the scheduler created for a pod's extended resources", () => {
  const found: string[] = [];
  const status = { extendedResourceClaimStatus: { resourceClaimName: "c", requestMappings: [] } };
  visitReferences({ spec: { containers: [] }, status }, (resource, name) => found.push(`${resource}/${name}`));
  expect(found).toEqual(["resourceclaims/c"]);
});
