import { readFileSync } from "node:fs";
import { accepted, isAccepted, masked } from "./accepted.js";
import { compare } from "./compare.js";
import { Normalizer } from "./normalize.js";
import type { Observation } from "./observe.js";
import { get, type Scenario, subjectOf } from "./scenario.js";
import { generateScenarios, scenarioNamed } from "./scenarios/generate.js";
import { type Finding, type Observations, runTwins, type TwinResult } from "./twins.js";
import { Witness } from "./witness.js";

const scenario: Scenario = { name: "verbs/1", setup: [], operations: [..."abcdefgh"].map((name) => get(`/api/v1/nodes/${name}`)) };
const step = (code: number, body: object = {}): Observation[number] => ({ response: { code, body } });

async function run(playBoth: (scenario: Scenario) => Observations): Promise<TwinResult & { findings: Finding[] }> {
  const findings: Finding[] = [];
  const onFinding = (finding: Finding) => findings.push(finding);
  const options = { release: "1.36", lanes: 2, shrinkAttemptsMax: 50, onFinding, onAgreed: () => {}, onProgress: () => {} };
  return { ...(await runTwins([scenario], { ...options, playBoth: async (one) => playBoth(one) })), findings };
}

it("has one row in the table of differences for each accepted difference", () => {
  const page = readFileSync(new URL("../../../../../docs/concepts/differences.md", import.meta.url), "utf8");
  const rows = (page.split("\n## ").find((section) => section.startsWith("Differences")) ?? "")
    .split("\n")
    .filter((line) => line.startsWith("|"));
  expect(rows.length).toBeGreaterThan(2);
  const named = [...accepted.map(({ row }) => row), ...Object.values(masked)];
  expect(named.filter((row) => rows.filter((line) => line.includes(row)).length !== 1)).toEqual([]);
});

it.each([
  ["1.35", ["spec.a FieldValueInvalid old words"], true],
  ["1.36", ["spec.a FieldValueInvalid old words"], false],
  ["1.35", ["spec.b FieldValueInvalid new words"], false],
  ["1.35", ["spec.a FieldValueForbidden new words"], false],
  ["1.35", ["spec.a FieldValueInvalid new words", "spec.a FieldValueInvalid more words"], false],
])("accepts only other words for a cause, and only from older releases: %s %j", (release, theirs, expected) => {
  const rejected = (causes: string[]) => [
    {
      response: { body: { kind: "Status", reason: "Invalid", details: { causes: Object.fromEntries(causes.map((one) => [one, true])) } } },
    },
  ];
  const differences = compare({ name: "", setup: [], operations: [] }, rejected(theirs), rejected(["spec.a FieldValueInvalid new words"]));
  expect(differences.every((difference) => isAccepted(difference, release))).toBe(expected);
});

it("generates the same plain data from a seed, and from a scenario's name", () => {
  const scenarios = generateScenarios(3, 200);
  expect(JSON.parse(JSON.stringify(generateScenarios(3, 200)))).toEqual(scenarios);
  expect(scenarios.map(({ name }) => scenarioNamed(name))).toEqual(scenarios);
  expect(generateScenarios(4, 200)).not.toEqual(scenarios);
});

it("covers each verb and subresource", () => {
  const subjects = generateScenarios(1, 300).flatMap(({ operations }) => operations.map(subjectOf));
  const subresources = ["status", "scale", "eviction", "binding", "token", "resize", "ephemeralcontainers", "finalize", "approval"];
  expect(subjects.flatMap((subject) => subject.split(/[ /]/))).toEqual(
    expect.arrayContaining(["GET", "POST", "PUT", "PATCH", "DELETE", ...subresources]),
  );
});

it("shrinks a difference to the operations that it needs", async () => {
  const { findings } = await run(({ operations }) => {
    const names = operations.map((operation) => ("path" in operation ? operation.path.at(-1) : ""));
    return { upstream: names.map(() => step(200)), lenj: names.map((name) => step(name === "g" && names.includes("c") ? 404 : 200)) };
  });
  expect(findings.map((finding) => finding.scenario.operations)).toEqual([[get("/api/v1/nodes/c"), get("/api/v1/nodes/g")]]);
});

it("does not report what upstream does not repeat", async () => {
  let plays = 0;
  const { findings, unrepeated } = await run(() => ({ upstream: [step(200, { a: ++plays })], lenj: [step(200, { a: 0 })] }));
  expect([findings.length, unrepeated.length]).toEqual([0, 1]);
});

it.each([
  [[1, 4], 1, []],
  [[1], 0, [expect.stringContaining("Lenj then agreed")]],
])("judges a difference that Lenj shows only in the plays %j", async (wrong, count, expected) => {
  let plays = 0;
  const { findings, unrepeated } = await run(() => ({ upstream: [step(200)], lenj: [step(wrong.includes(++plays) ? 409 : 200)] }));
  expect([findings.length, unrepeated]).toEqual([count, expected]);
});

it("reports a scenario that cannot be played", async () => {
  const { failures, agreed } = await run(() => {
    throw new Error("refused");
  });
  expect([failures, agreed]).toEqual([["verbs/1: refused"], 0]);
});

it("compares nothing after a request that had different outcomes", () => {
  const differences = compare(scenario, [step(200, { a: 1 }), step(200), step(200)], [step(200, { a: 2 }), step(409), step(404)]);
  expect(differences.map(({ kind }) => kind)).toEqual(["response GET *.body.a: differs", "response GET *.code: 200 upstream, 409 in Lenj"]);
});

it("normalizes generated values, but tells an object from its successor", () => {
  const uids = ["11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"];
  const witness = new Witness();
  witness.histories.set(
    "a",
    uids.map((uid) => ({ type: "ADDED", object: { kind: "Pod", metadata: { name: "a", uid } } })),
  );
  const value = { uids, name: "tw000001a-x7k2p", resourceVersion: "12", time: "2020-01-01T00:00:00Z", generation: 2 };
  expect(new Normalizer("tw000001a", witness).value(value)).toEqual({
    uids: ["$uid(Pod a 0)", "$uid(Pod a 1)"],
    name: "$ns-*",
    resourceVersion: "$resourceVersion",
    time: "$time",
    generation: 2,
  });
});
