import { readdirSync, readFileSync } from "node:fs";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { lenjPath } from "@lenj/base/installation";
import type { corev1 } from "@lenj/proto/k8s";
import { exampleFingerprints, fingerprintOf, refuseAllButExamples } from "./shipped-examples.js";

type Manifest = { kind: string; spec?: corev1.PodSpec & { template?: corev1.PodTemplateSpec } };

const podsIn = (name: string): corev1.PodSpec[] =>
  parseYAMLDocuments(readFileSync(lenjPath(`examples/${name}`))).flatMap(({ value }) => {
    const { kind, spec } = value as Manifest;
    return (kind === "Pod" ? spec : spec?.template?.spec) ?? [];
  });

it("has the fingerprint of every pod in the examples, and no other", () => {
  const files = readdirSync(lenjPath("examples")).filter((name) => name.endsWith(".yaml") && podsIn(name).length > 0);
  expect(exampleFingerprints).toEqual(Object.fromEntries(files.map((name) => [name, podsIn(name).map(fingerprintOf)])));
});

describe("the pod of deployment.yaml", () => {
  const [spec] = podsIn("deployment.yaml") as [corev1.PodSpec];
  const changed = (change: object) => ({ spec: { ...spec, containers: [{ ...spec.containers?.[0], ...change }] } as corev1.PodSpec });

  it("is accepted with the image of the next version", () => {
    expect(refuseAllButExamples(changed({ image: "lenj.local/web:2" }))).toBeUndefined();
  });

  it.each([
    { command: ["false"] },
    { args: ["--wrong"] },
    { image: "lenj.local/web:3" },
    { readinessProbe: { exec: { command: ["false"] } } },
    { resources: { limits: { memory: "1Mi" } } },
    { securityContext: { runAsNonRoot: true } },
  ])("is refused with %j", (change) => expect(refuseAllButExamples(changed(change))).toContain("cannot run containers"));

  it("is refused in a Job, where its server would never complete", () => {
    expect(refuseAllButExamples({ spec: { ...spec, restartPolicy: "Never" } })).toBeDefined();
  });
});
