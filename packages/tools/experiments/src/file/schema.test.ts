import { readdirSync, readFileSync } from "node:fs";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { faultTypes, parametersIn, scopesOf } from "@lenj/faults";
import { Ajv } from "ajv";
import { isSuite, planSuite } from "../suite/plan-suite.js";
import { experimentFormat } from "./experiment-format.js";
import { jsonSchemaOf } from "./format/index.js";
import { parseExperiment } from "./parse-experiment.js";

const ajv = new Ajv({ allowUnionTypes: true, allErrors: true, verbose: true });
const validate = ajv.compile(jsonSchemaOf(experimentFormat));
const parse = (value: unknown) => parseExperiment({ name: "x.yaml", text: JSON.stringify(value) });
const fileWith = (text: string): unknown => parseYAML(`name: x\nduration: 9s\n${text}`).value;
const refusalOf = (value: unknown): string => {
  try {
    return parse(value) && "";
  } catch (error) {
    return (error as Error).message;
  }
};

it("accepts every example", () => {
  const examples = new URL("../../../../../examples/", import.meta.url);
  const names = readdirSync(examples, { recursive: true, encoding: "utf8" }).filter((name) =>
    /^(chaos|experiments)\/(?!.*\/chart\/).*(?<!manifests)\.yaml$/.test(name),
  );
  expect(names.length).toBeGreaterThan(14);
  for (const name of names) {
    const file = { name, text: readFileSync(new URL(name, examples), "utf8") };
    const check = (text: string) => {
      const { value } = parseYAML(text);
      expect([name, validate(value), refusalOf(value)]).toEqual([name, true, ""]);
    };
    if (isSuite(file)) planSuite(file, check);
    else check(file.text);
  }
});

it.each([
  "zzz: 1",
  "load: { zzz: 1 }",
  "load: { requests: [{ service: a, zzz: 1 }] }",
  "load: { writes: { zzz: 1 } }",
  "load: { clients: [{ name: a, model: set, run: a, zzz: 1 }] }",
  "load: { clients: [{ name: a, model: set, run: a, expect: { zzz: 1 } }] }",
  "expect: { zzz: 1 }",
  "expect: { latency: { zzz: 1 } }",
  "random: { every: 1s, zzz: 1 }",
  "faults: [{ at: 0, kill: { pods: a, zzz: 1 } }]",
  "faults: [{ at: 0, chaos: a, zzz: 1 }]",
  ...["apply", "rollout", "scale", "drain", "run"].flatMap((key) => [`steps: [{ ${key}: a, zzz: 1 }]`, `setup: [{ ${key}: a, zzz: 1 }]`]),
  ...["http", "grpc", "tcp", "run", "metric: a, url", "metric: a, component", "promql", "cel: a, object", "cel: a, objects"].map(
    (key) => `probes: [{ ${key}: a, zzz: 1 }]`,
  ),
])("has the reader's keys in %s", (text) => {
  const [, keys] = /zzz is unknown\. The fields here are (.*)\./.exec(refusalOf(fileWith(text))) ?? [];
  expect(validate(fileWith(text))).toBe(false);
  const offered = validate.errors?.filter(({ params }) => params["additionalProperty"] === "zzz");
  expect(offered?.map(({ parentSchema }) => Object.keys(parentSchema?.["properties"]).sort().join(", "))).toContain(keys);
});

it.each(faultTypes)("accepts each parameter of %s, as the reader does", (type) => {
  for (const scope of scopesOf(type)) {
    const target = { lab: "a", pod: "pod/n/a", "service account": "serviceaccount/n/a" }[scope];
    const all = parametersIn(scope, type).filter(({ example }) => example !== undefined);
    const effect = all.find(({ name, isModifier }) => (type === "http-fault" ? name === "latency" : !isModifier));
    const base = all.filter((one) => one.isRequired || one === effect);
    for (const given of [base, ...all.map((one) => [...base, one])]) {
      const values = given.map(({ name, example = "" }) => [name, /^\d+$/.test(example) ? Number(example) : example]);
      const value = { name: "x", duration: "9s", faults: [{ at: 0, [type]: target, ...Object.fromEntries(values) }] };
      expect([values, validate(value)]).toEqual([values, true]);
      expect(parse(value).faults[0]?.faults).toEqual([
        { type, target, ...Object.fromEntries(given.map(({ field }) => [field, expect.anything()])) },
      ]);
    }
  }
});

it.each([
  ["probes: [{ name: a, htp: 'http://a' }]", 'Did you mean "http"?'],
  ["probes: [{ name: a, http: a }]", "probes[0].http must be a URL"],
  ["probes: [{ name: a, http: 'http://a', body: '(' }]", "probes[0].body is invalid"],
  ["probes: [{ name: a, cel: 'objects.size() > 0', object: pod/a }]", "undeclared reference to 'objects'"],
  ["probes: [{ name: a, cel: 'size(objects)', objects: pods }]", "must evaluate to bool, not int"],
  ["probes: [{ name: a, metric: 'sum(a)', url: 'http://a', min: 1 }]", "must be a metric name"],
  ["probes: [{ name: a, metric: a, url: 'http://a' }]", "needs min or max"],
  ["probes: [{ name: a, metric: a, url: 'http://a', min: 2, max: 1 }]", "min is above max"],
  ["faults: [{ at: 0, http-fault: pod/a, port: 80 }]", "needs at least one of abort"],
  ["faults: [{ at: 0, http-fault: pod/a, port: 70000, abort: true }]", "port must be an integer from 1 to 65535"],
  ["faults: [{ at: 0, http-fault: pod/a, port: 80, setCode: 9999 }]", "setCode must be an integer from 200 to 999"],
  ["description: ''", "must be a string, is empty"],
  ["probes: [{ name: a, tcp: 'a:1', expect: { latency: { p99: 2s } } }]", "must be below the timeout"],
  ["probes: [{ name: a, tcp: 'a:1', phases: after, expect: { recovery: 1s } }]", "applies only to the phase"],
  ["probes: [{ name: a, tcp: 'a:1' }, { name: a, tcp: 'a:2' }]", "is the name of another probe"],
  ["steps: [{ scale: web, replicas: 1 }]", "steps[0].scale must be KIND/NAME"],
  ["steps: [{ drain: --all }]", "must be the name of a node"],
  ["faults: [{ at: 0, kill: { pods: 'a in' } }]", "faults[0].kill.pods is invalid"],
  ["faults: [{ at: 0, kill: { pods: a, pick: 0 } }]", "pick must be one, all"],
  ["faults: [{ at: 0, restart: { pods: a } }]", "must name a process or node"],
  ["faults: [{ at: 0, pause: pod/a, until: { tcp: 'a:1' } }]", "needs `for`"],
  ["faults: [{ at: 0, chaos: { apiVersion: chaos-mesh.org/v1alpha1, kind: JVMChaos } }]", "JVMChaos"],
])("the reader refuses %s", (text, problem) => {
  expect(refusalOf(fileWith(text))).toContain(problem);
});

it("accepts a key without a value, as the reader does", () => {
  const value = fileWith("description:\nseed:\nprobes:\nfaults: [{ at: 0, kill: a, signal: , for: }]");
  expect([validate(value), refusalOf(value)]).toEqual([true, ""]);
});

it("accepts a bandwidth fault's burst and queue of a few kibibytes", () => {
  expect(refusalOf(fileWith("faults: [{ at: 1s, bandwidth: pod/a, rate: 1mbit, burst: 32Ki, queue: 64Ki }]"))).toBe("");
});
