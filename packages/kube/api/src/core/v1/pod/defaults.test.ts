import type { corev1 } from "@lenj/proto/k8s";
import { setPodTemplateDefaults } from "../pod-spec/defaults.js";
import { setPodDefaults } from "./defaults.js";

const spec = (): corev1.PodSpec => ({ containers: [{ name: "c", image: "web:1" }], terminationGracePeriodSeconds: -1 });

it("gives pods with a negative grace period a second, and leaves their templates alone", () => {
  const pod = { spec: spec() };
  const template = { spec: spec() };
  setPodDefaults(pod);
  setPodTemplateDefaults(template);
  expect([pod, template].map((object) => object.spec.terminationGracePeriodSeconds)).toEqual([1, -1]);
});

it("takes the older name of the service account's field where the newer says nothing", () => {
  const pods = [{ spec: { ...spec(), serviceAccount: "old" } }, { spec: { ...spec(), serviceAccount: "old", serviceAccountName: "new" } }];
  for (const pod of pods) setPodDefaults(pod);
  expect(pods).toMatchObject([{ spec: { serviceAccountName: "old" } }, { spec: { serviceAccount: "new", serviceAccountName: "new" } }]);
});
