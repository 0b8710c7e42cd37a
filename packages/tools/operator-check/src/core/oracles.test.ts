import type { KubeObject } from "@lenj/client";
import { objectOf, traceOf } from "../testing/traces.js";
import { commonSymptoms, fingerprintOf, groupFailures, isExplained, repeatedSymptoms } from "./findings.js";
import { compareState, inspectState, symptomOf } from "./oracles.js";
import { noFault } from "./plan.js";
import { learnReference, symptomKey } from "./reference.js";

function judge(references: KubeObject[][], objects: KubeObject[], ignore: string[] = []): string[] {
  const reference = learnReference(references.map((state) => traceOf([state])));
  return compareState({ objects, deleted: [] }, { reference, step: 0, ignore }).map((symptom) =>
    [symptomKey(symptom), ...symptom.fields.map(({ path }) => path)].join(" "),
  );
}

const secret = (data: object): KubeObject => objectOf("Secret", "a", { data });
const terminating = objectOf("Database", "a", {}, { deletionTimestamp: "2025-01-01T00:00:00Z", finalizers: ["example.com/cleanup"] });

describe("the comparison with the reference", () => {
  it("accepts any value of a random field, but not its absence", () => {
    const references = [[secret({ password: "x", user: "u" })], [secret({ password: "y", user: "u" })]];
    expect(judge(references, [secret({ password: "z", user: "u" })])).toEqual([]);
    expect(judge(references, [secret({ user: "v" })])).toEqual(["end-state Secret/default/a data.password data.user"]);
  });

  it("matches random names, also where other objects mention them, and counts duplicates", () => {
    const run = (name: string): KubeObject[] => [objectOf("Job", name), secret({ job: name })];
    const references = [run("backup-1f3a"), run("backup-9c07")];
    expect(judge(references, run("backup-77aa"))).toEqual([]);
    expect(judge(references, [...run("backup-77aa"), objectOf("Job", "backup-0b0b")])).toEqual(["duplicate Job/default/backup-*"]);
  });

  it("disregards times, the order of conditions and the generation, but not an outdated status", () => {
    const database = (types: string[], generation: number, observedGeneration: number): KubeObject[] => {
      const conditions = types.map((type) => ({ type, lastTransitionTime: `2025-01-0${generation}T00:00:00Z` }));
      return [objectOf("Database", "a", { status: { conditions, observedGeneration } }, { generation })];
    };
    expect(judge([database(["A", "B"], 1, 1)], database(["B", "A"], 3, 3))).toEqual([]);
    expect(judge([database(["A"], 1, 1)], database(["A"], 2, 1))).toEqual(["status Database/default/a status.observedGeneration"]);
  });

  it.each([
    ["spec.ingress[0]", { spec: { podSelector: {} } }, { spec: { podSelector: {}, ingress: [{}] } }],
    ["spec.source.targetRevision", { spec: { source: { targetRevision: "v2" } } }, { spec: { source: { targetRevision: "v1" } } }],
    ["data.schemaRevision", { data: { schemaRevision: "7" } }, { data: { schemaRevision: "6" } }],
    [
      "spec.initContainers",
      { spec: { initContainers: [{ name: "a" }, { name: "b" }] } },
      { spec: { initContainers: [{ name: "b" }, { name: "a" }] } },
    ],
  ])("sees a difference in %s", (path, right, wrong) => {
    expect(judge([[objectOf("Thing", "a", right)]], [objectOf("Thing", "a", wrong)])).toEqual([`end-state Thing/default/a ${path}`]);
  });

  it("accepts another address of a load balancer, unless the Service has asked for one", () => {
    const service = (ip: string, spec: object = {}) => [
      objectOf("Service", "a", { spec, status: { loadBalancer: { ingress: [{ ip }] } } }),
    ];
    const asking = (ip: string) => service(ip, { loadBalancerIP: ip });
    expect(judge([service("192.0.2.1")], service("192.0.2.2"))).toEqual([]);
    expect(judge([asking("192.0.2.1")], asking("192.0.2.2"))).toHaveLength(1);
  });

  it("masks a field only after the steps in which it varies", () => {
    const run = (first: string) => traceOf([[secret({ primary: first })], [secret({ primary: "db-2" })]]);
    const comparison = { reference: learnReference([run("db-0"), run("db-1")]), ignore: [] };
    const symptoms = [0, 1].map((step) => compareState({ objects: [secret({ primary: "db-9" })], deleted: [] }, { ...comparison, step }));
    expect(symptoms.map(({ length }) => length)).toEqual([0, 1]);
  });

  it("accepts an additional false condition, but not a missing one", () => {
    const job = (...statuses: string[]): KubeObject[] => [
      objectOf("JobSet", "a", { status: { conditions: statuses.map((status) => ({ type: "Suspended", status })) } }),
    ];
    expect([judge([job("False")], job()).length, judge([job()], job("False"))]).toEqual([1, []]);
    expect(judge([job("True")], job())).toHaveLength(1);
    const database = (conditions: object[]): KubeObject[] => [objectOf("Database", "a", { status: { conditions } })];
    expect(judge([database([])], database([{ type: "Ready", status: "False" }]))).toHaveLength(1);
  });

  it("accepts the earlier state if the operator missed a change and its reversal, and only then", () => {
    const state = (replicas: number, survivor: string): KubeObject[] => [
      objectOf("Database", "a", { spec: { replicas } }, { uid: "owner" }),
      objectOf(
        "Secret",
        "a",
        { data: { survivor } },
        { ownerReferences: [{ apiVersion: "v1", kind: "Database", name: "a", uid: "owner" }] },
      ),
    ];
    const reference = learnReference([traceOf([state(1, "first"), state(2, "both"), state(1, "second")])]);
    const count = (survivor: string, skippedStep?: number): number =>
      compareState({ objects: state(1, survivor), deleted: [] }, { reference, step: 2, ignore: [], skippedStep }).length;
    expect([count("first", 0), count("second", 0), count("both", 0), count("first")]).toEqual([0, 0, 1, 1]);
  });

  it("does not miss what the operator keeps of a resource whose whole life it has missed", () => {
    const trace = traceOf([[objectOf("Database", "a"), secret({})], [secret({})]]);
    const count = (created: Record<string, number>, skippedStep?: number): number => {
      const reference = learnReference([{ ...trace, stages: trace.stages.map((stage) => ({ ...stage, created })) }]);
      return compareState({ objects: [], deleted: [] }, { reference, step: 1, ignore: [], skippedStep }).length;
    };
    expect([count({ "Secret a": 0 }, 0), count({ "Secret a": 0 }), count({}, 0), count({ "Secret a": 0 }, 1)]).toEqual([0, 1, 1, 1]);
  });

  it("accepts what Kubernetes has recorded of a step only if the operator missed that step", () => {
    const pod = (restartCount: number) => [objectOf("Pod", "a", { status: { containerStatuses: [{ name: "c", restartCount }] } })];
    const comparison = { reference: learnReference([traceOf([pod(1)])]), step: 0, ignore: [] };
    expect(
      [0, undefined].map((skippedStep) => compareState({ objects: pod(0), deleted: [] }, { ...comparison, skippedStep }).length),
    ).toEqual([0, 1]);
  });

  it("accepts a condition that is newer than in the reference, but not one that is older", () => {
    const database = (observedGeneration: number) => [
      objectOf("Database", "a", { status: { conditions: [{ type: "Created", observedGeneration }] } }, { generation: 2 }),
    ];
    expect([judge([database(1)], database(2)).length, judge([database(2)], database(1)).length]).toEqual([0, 1]);
  });

  it("does not report an ignored field through the list or map that holds it", () => {
    expect(judge([[secret({})]], [secret({ error: "x" })], ["Secret data.error"])).toEqual([]);
    const members = (id: string, retries = 0) => [
      secret([
        { id, retries },
        { id, retries },
      ]),
    ];
    expect(judge([members("x"), members("y")], members("z", 1), ["Secret data[*].retries"])).toEqual([]);
  });

  it("tells missing objects, orphans and stuck finalizers apart", () => {
    expect(judge([[secret({})]], [objectOf("ConfigMap", "a"), terminating])).toEqual([
      "orphan ConfigMap/default/a",
      "stuck-finalizer Database/default/a",
      "end-state Secret/default/a",
    ]);
  });

  it.each([
    ["Secret", 0],
    ["Secret/a", 0],
    ["Secret/* data", 0],
    ["Secret/default/a data.u*", 0],
    ["Secret/* data.us", 1],
    ["Secret/b", 1],
  ])("with ignore: %s leaves %i symptoms", (pattern, count) => {
    expect(judge([[secret({ user: "u" })]], [secret({ user: "v" })], [pattern])).toHaveLength(count);
  });
});

describe("a state by itself", () => {
  it("has a stuck finalizer only after the last step", () => {
    expect(inspectState([terminating], false, [])).toEqual([]);
    expect(inspectState([terminating], true, []).map(symptomKey)).toEqual(["stuck-finalizer Database/default/a"]);
  });

  it("must not report Ready without a ready pod", () => {
    const database = objectOf("Database", "a", { status: { conditions: [{ type: "Ready", status: "True" }] } });
    const inspect = (readyReplicas: number): string[] => {
      const workload = objectOf("StatefulSet", "a", { status: { readyReplicas } }, { ownerReferences: [{ uid: database.metadata?.uid }] });
      return inspectState([database, workload], true, []).map(symptomKey);
    };
    expect([inspect(0), inspect(1)]).toEqual([["status Database/default/a"], []]);
  });
});

describe("findings", () => {
  const differs = (...paths: string[]) => [
    symptomOf(
      "end-state",
      "Secret/a",
      "differs",
      paths.map((path) => ({ path })),
    ),
  ];

  it("keep only the fields that differ again", () => {
    expect(commonSymptoms(differs("a", "b"), differs("b", "c"))).toEqual(differs("b"));
    expect(commonSymptoms(differs("a"), differs("c"))).toEqual([]);
  });

  it("may have another victim in each run, unless runs without faults choose at random too", () => {
    const referenceOf = (...runs: KubeObject[][]) => learnReference(runs.map((state) => traceOf([state])));
    expect(repeatedSymptoms(differs("a"), differs("c"), referenceOf([secret({})]))).toEqual(differs("a"));
    expect(repeatedSymptoms(differs("a"), differs("c"), referenceOf([secret({})], [secret({ chosen: 1 })]))).toEqual([]);
    expect(repeatedSymptoms(differs("a"), [symptomOf("end-state", "Job/a", "")], referenceOf([]))).toEqual([]);
  });

  it("are explained by a later reference only if it allows one of their differences", () => {
    const referenceOf = (...all: object[]) => learnReference(all.map((data) => traceOf([[secret(data)]])));
    const usual = { choice: "heads", other: "a" };
    const snapshot = { objects: [secret({ ...usual, choice: "tails" })], deleted: [] };
    const evidence = { step: 0, snapshot, previous: undefined };
    const symptoms = compareState(snapshot, { ...evidence, reference: referenceOf(usual), ignore: [] });
    const later = [{ other: "b" }, { choice: "tails" }].map((change) => referenceOf(usual, { ...usual, ...change }));
    expect(later.map((reference) => isExplained({ symptoms, evidence: [evidence] }, reference, []))).toEqual([false, true]);
  });

  it("tell the operator's deletions apart by their step, but not the garbage collector's", () => {
    const count = (name: string): number =>
      new Set(
        ["resize", "delete"].map((step) => fingerprintOf([symptomOf("extra-deletion", "Secret/a", "")], step, [{ verb: "delete", name }])),
      ).size;
    expect([count("a"), count("b")]).toEqual([2, 1]);
  });

  it("group the plans that do the same damage", () => {
    const failures = [differs("a"), differs("b"), differs("a", "c")].map((symptoms, index) => ({
      plan: { ...noFault, id: `${index}` },
      symptoms,
      story: [],
      fingerprint: fingerprintOf(symptoms, `step ${index}`, []),
    }));
    expect(groupFailures(failures).map(({ plan, otherPlans }) => [plan, ...otherPlans].map(({ id }) => id))).toEqual([["0", "2"], ["1"]]);
  });
});
