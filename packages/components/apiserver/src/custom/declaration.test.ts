import { declareVersion } from "./declaration.js";

it("publishes a CRD that prunes nothing as one whose root keeps unknown fields", () => {
  const version = { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } };
  const spec = { group: "a.test", scope: "Cluster", names: { plural: "plans", kind: "Plan" }, versions: [version] };
  const published = (preserveUnknownFields: boolean): unknown =>
    declareVersion({ spec: { ...spec, preserveUnknownFields } } as never, version, () => undefined as never).definition;
  expect(published(true)).toEqual({ type: "object", "x-kubernetes-preserve-unknown-fields": true });
  expect(published(false)).toEqual({ type: "object" });
});
