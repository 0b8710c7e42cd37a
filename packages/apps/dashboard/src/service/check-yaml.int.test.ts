import { readdirSync, readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";
import { checkYAML } from "./check-yaml.js";
import { createObjects } from "./manifests.js";

const { signal } = new AbortController();
const crd = (kind: string): string => `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${kind.toLowerCase()}s.example.com }
spec:
  group: example.com
  scope: Cluster
  names: { plural: ${kind.toLowerCase()}s, kind: ${kind} }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [unit, muted]
              properties:
                unit: { type: string }
                muted: { type: boolean, default: false }
                port: { x-kubernetes-int-or-string: true }
                closed: { type: object }
                open: { type: object, x-kubernetes-preserve-unknown-fields: true }
                steps: { type: array, items: { type: number } }
`;
const pod = "apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nspec:\n  containers:\n";
const gauge = "apiVersion: example.com/v1\nkind: Gauge\nspec:\n";

let lab: VirtualLab;
const check = async (text: string): Promise<string[]> =>
  (await checkYAML(lab.observer.transport, text, signal)).map(({ line, message }) => `${line} ${message}`);

beforeAll(async () => {
  lab = await startVirtualLab({ seed: 1, nodes: 1 });
  expect((await lab.finish(createObjects(lab.user.transport, crd("Gauge"), "default", signal))).errors).toEqual([]);
  await lab.runUntil(lab.clock.monotonicMs() + 1_000);
}, 120_000);
afterAll(() => lab.close());

it("leaves the simulation as it would be without the check", async () => {
  const hashAfter = async (text: string): Promise<string> => {
    const other = await startVirtualLab({ seed: 2, nodes: 1 });
    try {
      expect(await checkYAML(other.observer.transport, text, signal)).toHaveLength(text === "" ? 0 : 1);
      await other.runUntil(other.clock.monotonicMs() + 2_000);
      return other.traceHash();
    } finally {
      await other.close();
    }
  };
  expect(await hashAfter(`${pod}    - image: a`)).toBe(await hashAfter(""));
}, 120_000);

it.each<[string, string, string[]]>([
  ["a syntax error", "a: 1\n---\nb: 1\nc: d: e", ["4 mapping values are not allowed in this context"]],
  ["a duplicate key", "a: 1\na: 2", ['2 key "a" already set in map']],
  ["an unknown field", `${pod}    - name: a\n      imag:\n        a`, ['7 unknown field "spec.containers[0].imag"']],
  ["a field of Object.prototype", `${pod}    - name: a\nconstructor: a`, ['7 unknown field "constructor"']],
  ["a boolean of YAML 1.1", `${pod}    - name: yes`, ['6 "spec.containers[0].name" must be of type string, not boolean']],
  ["a missing field", `${pod}    - name: a\n    - image: b`, ['7 missing required field "spec.containers[1].name"']],
  ["quantities and null", `${pod}    - { name: a, env: null, resources: { limits: { cpu: 1, memory: 1Gi } } }`, []],
  [
    "an alias",
    `${pod}    - &a { name: a, b: c }\n    - *a`,
    [6, 7].map((line) => `${line} unknown field "spec.containers[${line - 6}].b"`),
  ],
  [
    "a later document",
    `---\n# empty\n---\n${pod}    - name: a\n---\n\napiVersion: v1\nkind: Pot`,
    ['13 unknown kind "Pot" in apiVersion "v1"'],
  ],
  ["a List", "apiVersion: v1\nkind: List\nitems:\n  - apiVersion: v1\n    kind: Secret\n    date: {}", ['6 unknown field "date"']],
  ["JSON", '\n{\n  "apiVersion": "v1",\n  "kind": "Secret",\n  "type": 1\n}', ['5 "type" must be of type string, not integer']],
  ["an unknown version", "kind: Deployment\napiVersion: apps/v9", ['2 the cluster does not serve apiVersion "apps/v9"']],
  ["a path as the version", "kind: Pod\napiVersion: ../../api", ['2 the cluster does not serve apiVersion "../../api"']],
  ["a missing kind", "apiVersion: v1", ['1 missing required field "kind"']],
  ["a valid custom resource", `${gauge}  { unit: m, port: http, open: { a: 1 }, steps: [1, 1.5] }`, []],
  [
    "an invalid custom resource",
    `${gauge}  port: true\n  closed:\n    a: 1`,
    [
      '3 missing required field "spec.unit"',
      '4 "spec.port" must be of type integer or string, not boolean',
      '6 unknown field "spec.closed.a"',
    ],
  ],
  ["a kind that the text defines", `${crd("Dial")}---\napiVersion: example.com/v1\nkind: Dial`, []],
])("checks %s", async (_, text, expected) => expect(await check(text)).toEqual(expected), 60_000);

it("finds no problem in the examples that need no further API", async () => {
  const paths = ["examples/", "examples/experiments/"].flatMap((directory) =>
    readdirSync(lenjPath(directory)).flatMap((name) => (/^(?!gateway|volume-snapshot).*\.yaml$/.test(name) ? directory + name : [])),
  );
  expect(paths).toContain("examples/deployment.yaml");
  for (const path of paths) expect([path, await check(readFileSync(lenjPath(path), "utf8"))]).toEqual([path, []]);
}, 120_000);
