import { renderBlocks } from "../render.js";
import { parseUnit } from "./parse-unit.js";

const incident = `# Title
## Symptom
~~~sh retry
kubectl get deployment {{app.name}} -n {{namespace}}
~~~

~~~text
{{app.name}} {{app.port}}
~~~
<details><summary>Solution</summary>
~~~sh
echo spoiler
~~~
</details>
<details><summary>Check</summary>
~~~yaml
- workload: deployment/{{app.name}}
  message: It runs
- get: pods
  expect: has(object.spec)
  message: It has pods
~~~
</details>
<details><summary>Values</summary>
~~~yaml
app: [{ name: a, port: 1 }, { name: b, port: 2 }]
~~~
</details>
<details><summary>Setup</summary>
~~~yaml
# app.yaml
spoiler: true
~~~
</details>
<details><summary>Explanation</summary>
A spoiler.
</details>
`.replaceAll("~", "`");

const parse = (text: string, seed = 1) => parseUnit({ path: "week/07-down.md", text }, seed);

it("reads an incident, and keeps its answers out of the text", () => {
  const unit = parse(incident);
  expect(unit).toMatchObject({ name: "down", kind: "incident", title: "Title", setup: [{ type: "file", name: "app.yaml", line: 30 }] });
  expect(renderBlocks(unit.blocks)).toContain("-n learn-down");
  expect(renderBlocks(unit.blocks)).not.toContain("spoiler");
});

it("reads a file with a BOM and CRLF like a clean one", () => {
  expect(parse(`\ufeff${incident.replaceAll("\n", "\r\n")}`)).toEqual(parse(incident));
});

it("chooses values by the seed, and keeps those of a mapping together", () => {
  const outputs = Array.from({ length: 20 }, (_, seed) => parse(incident, seed).blocks.find((block) => block.type === "script")?.output);
  expect(new Set(outputs)).toEqual(new Set(["a 1\n", "b 2\n"]));
});

it("ends a lab-only section at the next heading of its level", () => {
  const { blocks } = parse(incident.replace("## Symptom", "## Real (lab only)\n### Below\n## Symptom"));
  expect(blocks.filter(({ isLabOnly }) => isLabOnly).map(({ line }) => line)).toEqual([2, 3]);
});

it.each([
  ["# Title", "Title", '1: the file must begin with "# TITLE"'],
  ["## Symptom", "## Problem", "10: Solution must be below a heading"],
  ["sh retry", "sh retri", '3: unknown flag "retri". Did you mean "retry"?'],
  ["sh retry", "bash", '3: commands need the language "sh"'],
  ["{{app.port}}", "{{app.prot}}", '8: unknown value "app.prot". Did you mean "app.port"?'],
  ["spoiler\n```", "spoiler", "11: the code block is not closed"],
  ["</details>", "", "10: <details> is not closed"],
  [">Solution", ">solution", '10: unknown section "solution". Did you mean "Solution"?'],
  [">Check", ">Notes", '2: "Symptom" needs a <details><summary>Check'],
  ["workload:", "get:", '2: an incident needs a "workload" check'],
  ["workload: deployment", "workload: service", "17: check[0].workload must be KIND/NAME"],
  ["message: It runs", "replicas: 0", "17: check[0].message is required"],
  ["message: It runs", "replicas: 0", "18: check[0].replicas must be an integer from 1"],
  ["It runs", "It: runs", "18: invalid YAML"],
  ["expect:", "expects:", '20: check[1].expects is unknown. Did you mean "expect"?'],
  ["has(object.spec)", "has(pod.spec)", "20: check[1].expect is invalid"],
  ["has(object.spec)", "size(objects)", "20: check[1].expect is invalid: the expression must be true or false"],
  ["has(object.spec)", "!has(object.spec)", "20: invalid YAML"],
  [", port: 2", "", "26: values.app must be a list"],
])("with %j replaced by %j, reports line %s", (right, wrong, message) => {
  expect(() => parse(incident.replace(right, wrong))).toThrow(`week/07-down.md:${message}`);
});
