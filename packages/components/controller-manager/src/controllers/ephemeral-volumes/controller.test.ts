import { planEphemeralClaims } from "./controller.js";

it("stops at the first volume whose PVC belongs to someone else", () => {
  const volumes = ["a", "b", "c"].map((name) => ({ name, ephemeral: { volumeClaimTemplate: { spec: {} } } }));
  const plan = planEphemeralClaims({
    object: { metadata: { name: "p", uid: "u" }, spec: { containers: [], volumes } },
    claimNamed: (name) => (name === "p-b" ? { metadata: { name } } : undefined),
  });
  expect(plan).toMatchObject({ actions: [{ object: { metadata: { name: "p-a" } } }], events: [{ reason: "FailedBinding" }] });
});
