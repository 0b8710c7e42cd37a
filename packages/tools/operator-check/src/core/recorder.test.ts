import type { KubeObject } from "@lenj/client";
import { objectOf, traceOf } from "../testing/traces.js";
import { LoopDetector } from "./loop-detector.js";
import { compareDeletions, compareState } from "./oracles.js";
import { Recorder } from "./recorder.js";
import { learnReference, symptomKey } from "./reference.js";
import { exceptOriginals } from "./state.js";
import type { Snapshot, Write } from "./trace.js";

function record(expression = "true") {
  const recorder = new Recorder({ ignore: [], invariants: [{ name: "rule", expression }] });
  const on = (type: "MODIFIED" | "DELETED") => (object: KubeObject) => recorder.onChange({ type, object, revision: recorder.revision + 1 });
  return { recorder, put: on("MODIFIED"), remove: on("DELETED") };
}

function messagesOf(right: Snapshot, snapshot: Snapshot): string[] {
  const trace = traceOf([[]]);
  const reference = learnReference([{ ...trace, stages: trace.stages.map((stage) => ({ ...stage, ...right })) }]);
  return compareState(snapshot, { reference, step: 0, ignore: [] }).map(({ message }) => message);
}

const [a, b] = [objectOf("Secret", "a"), objectOf("Secret", "b")];

describe("the recorder", () => {
  it("reports an invariant that is violated for only one write", () => {
    const { recorder, put, remove } = record("size(objects) <= 1");
    put(a);
    expect(recorder.symptoms.size).toBe(0);
    put(b);
    remove(a);
    expect([[...recorder.symptoms.keys()], recorder.invariantError]).toEqual([["invariant rule"], undefined]);
  });

  it("tells an invariant that cannot be evaluated from one that is false", () => {
    const { recorder, put } = record("objects.all(o, o.spec.size > 0)");
    put(a);
    expect(recorder.invariantError).toMatch(/Cannot evaluate the invariant "rule".*spec/);
    expect(recorder.symptoms.get("invariant rule")?.message).toBe(recorder.invariantError);
  });

  it("counts the Jobs that finished and are gone, unless their owner took them along", () => {
    const run = (suffixes: string[], ownerReferences: object[] = [], kept: string[] = []) => {
      const { recorder, put, remove } = record();
      const job = { apiVersion: "batch/v1", status: { conditions: [{ type: "Complete", status: "True" }] } };
      remove(a);
      for (const suffix of suffixes) remove(objectOf("Job", `job-${suffix}`, job, { generateName: "job-", ownerReferences }));
      for (const suffix of kept) put(objectOf("Job", `job-${suffix}`, job, { generateName: "job-" }));
      return recorder.snapshot();
    };
    const judge = (snapshot: Snapshot) => messagesOf(run(["bbbbb"]), snapshot);
    expect(judge(run(["ccccc"]))).toEqual([]);
    expect(judge(run(["ccccc", "ddddd"]))).toEqual(["Job/default/job-* ran twice, but ran once without the fault"]);
    expect(judge(run(["ccccc"], [{ uid: a.metadata?.uid }]))).toEqual(["Job/default/job-* never ran, but ran once without the fault"]);
    expect(messagesOf(run([], [], ["bbbbb"]), run(["ccccc"], [], ["ddddd"]))).toEqual([
      "Job/default/job-* ran twice, but ran once without the fault",
    ]);
  });

  describe("with finished Jobs that have a TTL", () => {
    function run(suffixes: string[], hasExpired: boolean, image = "a"): Snapshot {
      const { recorder, put, remove } = record();
      const job = {
        apiVersion: "batch/v1",
        spec: { ttlSecondsAfterFinished: 900, image },
        status: { conditions: [{ type: "Complete", status: "True" }] },
      };
      const objects = suffixes.flatMap((suffix) => [
        objectOf("Job", `job-${suffix}`, job, { generateName: "job-" }),
        objectOf("Pod", suffix, {}, { ownerReferences: [{ apiVersion: "batch/v1", uid: `Job job-${suffix}` }] }),
      ]);
      objects.forEach(put);
      recorder.markSettled();
      if (hasExpired) objects.forEach(remove);
      return recorder.snapshot();
    }

    it.each([true, false])("has the same state whether or not they have expired: %s", (hasExpired) => {
      const others = [run(["ccccc"], !hasExpired), run(["ccccc", "ddddd"], !hasExpired), run(["ccccc"], true, "b")];
      expect(others.map((one) => messagesOf(run(["bbbbb"], hasExpired), one))).toEqual([
        [],
        ["Job/default/job-* ran twice, but ran once without the fault"],
        ["Job/default/job-* ends in a different state than without the fault"],
      ]);
    });

    it("requires that of the current step, but not that of a missed one", () => {
      const reference = learnReference([traceOf([run(["bbbbb"], false).objects, run(["bbbbb", "ccccc"], false).objects])]);
      const count = (suffixes: string[]) => compareState(run(suffixes, false), { reference, step: 1, ignore: [], skippedStep: 0 }).length;
      expect([count(["ddddd"]), count([])]).toEqual([0, 1]);
    });
  });

  it("has the same state whether or not a CronJob was due", () => {
    const { recorder, put } = record();
    const apiVersion = "batch/v1";
    put(objectOf("CronJob", "c", { apiVersion, status: {} }));
    const before = recorder.snapshot();
    put(objectOf("CronJob", "c", { apiVersion, status: { active: [{ name: "c-1" }] } }));
    put(objectOf("Job", "c-1", { apiVersion }, { annotations: { "batch.kubernetes.io/cronjob-scheduled-timestamp": "now" } }));
    put(objectOf("Pod", "p", {}, { ownerReferences: [{ uid: "Job c-1" }] }));
    put(objectOf("Job", "manual", { apiVersion }));
    expect(messagesOf(before, recorder.snapshot())).toEqual(["Job/default/manual is left behind without an owner"]);
  });

  it("counts the restarts of a workload, of which only a timestamp tells", () => {
    const run = (...seconds: number[]) => {
      const { recorder, put } = record();
      for (const second of seconds)
        put(objectOf("Deployment", "web", { apiVersion: "apps/v1", spec: { template: { restartedAt: `2025-01-01T00:00:0${second}Z` } } }));
      return recorder.snapshot();
    };
    expect(messagesOf(run(1, 2), run(3, 3, 4))).toEqual([]);
    expect([...messagesOf(run(1, 2), run(3)), ...messagesOf(run(1, 2), run(3, 4, 5))]).toEqual([
      "Deployment/default/web never got a restart request, but got a restart request once without the fault",
      "Deployment/default/web got a restart request twice, but got a restart request once without the fault",
    ]);
  });

  it("has only the operator's changes of a provisioned volume compared", () => {
    const run = (path: string, policy?: string) => {
      const { recorder, put } = record();
      const annotations = { "pv.kubernetes.io/provisioned-by": "local" };
      const volume = objectOf("PersistentVolume", "v", { spec: { path, policy } }, { namespace: undefined, annotations });
      put(volume);
      if (policy !== undefined) recorder.onEdit(volume, ["spec.policy"]);
      return recorder.snapshot();
    };
    expect([run("/b", "Retain"), run("/b", "Delete"), run("/b")].map((one) => messagesOf(run("/a", "Retain"), one))).toEqual([
      [],
      ["PersistentVolume/v ends in a different state than without the fault"],
      ["PersistentVolume/v lacks a change that the operator makes without the fault"],
    ]);
  });

  it("shows whether a pod that the operator deletes was replaced, by whomever", () => {
    const pod = (uid: string) => objectOf("Pod", "db-0", {}, { uid, ownerReferences: [{ apiVersion: "apps/v1", uid: "set" }] });
    const run = (by?: "operator" | "workload") => {
      const { recorder, put, remove } = record();
      put(pod("first"));
      recorder.markSettled();
      if (by === "operator") recorder.writes.push({ verb: "delete", name: "db-0" } as Write);
      if (by !== undefined) {
        remove(pod("first"));
        put(pod("second"));
      }
      return recorder.snapshot();
    };
    expect([run("operator"), run("workload"), run()].map((one) => messagesOf(run("operator"), one))).toEqual([
      [],
      [],
      ["Pod/default/db-0 was never deleted, but once without the fault"],
    ]);
  });

  it("counts only the deletions of settled objects", () => {
    const { recorder, put, remove } = record();
    put(a);
    recorder.markSettled();
    put(b);
    [a, b].forEach(remove);
    const comparison = { reference: learnReference([traceOf([[a]])]), step: 0, ignore: [] };
    expect(compareDeletions(recorder.snapshot(), comparison).map(symptomKey)).toEqual(["extra-deletion Secret/default/a"]);
  });

  it("keeps the first state of each older pod, so that a run that replaces none has as many", () => {
    const { recorder } = record();
    const pod = (suffix: string): KubeObject => objectOf("Pod", `web-${suffix}`, {}, { generateName: "web-" });
    for (const old of [pod("bbbbb"), pod("ccccc")]) recorder.onChange({ type: "DELETED", object: old, original: old, revision: 1 });
    const { originals = [] } = recorder.snapshot();
    expect([originals.length, exceptOriginals(originals, [pod("ddddd")]).length]).toEqual([2, 1]);
  });

  it("does not take heartbeats for progress", () => {
    const { recorder, put } = record();
    for (const day of [1, 2]) put(objectOf("Database", "a", { status: { checked: `2025-01-0${day}T00:00:00Z` } }));
    put({ ...objectOf("Lease", "a"), apiVersion: "coordination.k8s.io/v1" });
    expect(new Set(recorder.updates.map(({ object }) => object.metadata))).toHaveProperty("size", 1);
  });
});

describe("the loop detector", () => {
  it.each([
    ["requests without a pause", false, undefined, "x"],
    ["polling", true, undefined, undefined],
    ["20 writes a second", true, 50, "x"],
    ["a write each second", true, 1_000, undefined],
  ])("judges %s", (_, sleeps, writeIntervalMs, found) => {
    const loops = new LoopDetector();
    for (let turn = 0; turn < 500; turn++) {
      loops.onRequest("x");
      if (writeIntervalMs !== undefined) loops.onWrite("x", turn * writeIntervalMs);
      if (sleeps) loops.onIdle();
    }
    expect(loops.found).toBe(found);
  });
});
