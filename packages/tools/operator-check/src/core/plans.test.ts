import { injectableFaults } from "../result.js";
import { objectOf, traceOf } from "../testing/traces.js";
import { noNames } from "./names.js";
import type { Candidate } from "./plan.js";
import { derivePlans, selectPlans } from "./plans.js";
import { arrangeSeries } from "./series.js";
import { stagesOf, type Trace, type Write } from "./trace.js";

const write = (verb: string, resource: string, revision: number): Write => ({
  step: Math.floor(revision / 10),
  verb,
  resource,
  subresource: "",
  name: "a",
  isConditional: verb === "update",
  revisionBefore: revision - 1,
  revisionAfter: revision,
});

/** Create, delete, and create again. */
function plan(parts: Partial<Trace> = {}, second: "delete" | "run" = "delete"): Candidate[] {
  const creation = (start: number): Write[] => [write("update", "pots", start + 2), write("create", "secrets", start + 3)];
  const state = [objectOf("Pot", "a")];
  const trace = traceOf([state, [], state], {
    writes: [...creation(0), write("delete", "secrets", 12), ...creation(20)],
    events: [1, 2, 11, 13, 21, 22].map((revision) => ({ resource: "pots", name: "a", revision })),
    staleReadable: ["pots"],
    hasLeaderElection: true,
    ...parts,
  });
  return selectPlans(derivePlans(trace, noNames, [{ type: "apply" }, { type: second }, { type: "apply" }]));
}

const idsOf = (plans: Candidate[], kind: string): string[] => plans.flatMap((one) => (one.kind === kind ? [one.id] : [])).sort();

describe("plans", () => {
  it("cover every kind of fault, with distinct IDs that need no quoting", () => {
    const plans = plan();
    expect(new Set(plans.map(({ kind }) => kind))).toEqual(new Set(injectableFaults));
    expect(new Set(plans.map(({ id }) => id).filter((id) => /^[\w:./-]+$/.test(id))).size).toBe(plans.length);
  });

  it("do not hide from the operator both the reason for a finalizer and the deletion that it holds", () => {
    const held = objectOf("Secret", "a", {}, { finalizers: ["example.com/in-use"] });
    const { stages } = traceOf([
      [objectOf("Secret", "a")],
      [held],
      [{ ...held, metadata: { ...held.metadata, deletionTimestamp: "now" } }],
    ]);
    expect(
      idsOf(
        plan({ stages }).filter(({ obstacle }) => obstacle),
        "missed-states",
      ),
    ).toEqual(["missed-states:2-3"]);
  });

  it("do not hide the version whose pods an unfinished rollout keeps", () => {
    const web = (generation: number, replicas: number) => [
      objectOf("Deployment", "web", { apiVersion: "apps/v1", status: { replicas, updatedReplicas: 1 } }, { generation }),
    ];
    const { stages } = traceOf([web(1, 1), web(2, 2), web(3, 1)]);
    expect(
      idsOf(
        plan({ stages }).filter(({ obstacle }) => obstacle),
        "missed-states",
      ),
    ).toEqual(["missed-states:1-2"]);
  });

  it("throttle each request, unless the client library hides that from the operator", () => {
    const count = (isByClientGo: boolean): number =>
      idsOf(
        plan({ writes: [write("create", "secrets", 2), write("create", "pots", 3)].map((one) => ({ ...one, isByClientGo })) }),
        "throttle",
      ).length;
    expect([count(false), count(true)]).toEqual([2, 1]);
  });

  it("have only faults that a real cluster can produce", () => {
    expect(idsOf(plan({ staleReadable: [] }), "stale-restart")).toEqual([]);
    expect(idsOf(plan({ hasLeaderElection: false }), "two-leaders")).toEqual([]);
    expect(idsOf(plan(), "conflict")).toEqual(["conflict:1:update:pots/a:1"]);
  });

  it("leave out a repeated step and a crash between adjacent writes, unless a command could tell the difference", () => {
    expect(idsOf(plan(), "crash-before")).toEqual(["crash-before:1:update:pots/a:1", "crash-before:2:delete:secrets/a:1"]);
    expect(idsOf(plan({}, "run"), "crash-before")).toHaveLength(5);
  });

  it("begin with deletions, and show a deleted object again after it was recreated", () => {
    expect(
      plan()
        .slice(0, 4)
        .map(({ id }) => id),
    ).toEqual(expect.arrayContaining(["stale-restart:2:delete:secrets/a:1:pots:3", "crash-after:2:delete:secrets/a:1"]));
  });

  it("show again, after a later step, what changed just before a deletion", () => {
    const eventsOf = (resource: string, ...revisions: number[]) => revisions.map((revision) => ({ resource, name: "a", revision }));
    const events = [...eventsOf("pots", 1, 11, 21), ...eventsOf("pods", 12, 15, 25), ...eventsOf("services", 16, 26)];
    const plans = plan({ events, writes: [write("delete", "secrets", 14)], staleReadable: ["pots", "pods", "services"] });
    expect(idsOf(plans, "stale-restart").filter((id) => /(pods|services):3$/.test(id) && id.startsWith("stale-restart:2"))).toEqual([
      "stale-restart:2:delete:secrets/a:1:pods:3",
    ]);
  });

  it("let a former leader exit after a late write only if the server accepts that write", () => {
    const exits = (...writes: Write[]) => idsOf(plan({ writes }), "two-leaders").filter((id) => id.endsWith(":exit"));
    expect(exits(write("patch", "secrets", 2), write("update", "pots", 3))).toEqual(["two-leaders:1:patch:secrets/a:1:exit"]);
  });

  it("follow one run of each kind and stage to the last step", () => {
    const crashes = plan().filter(({ kind, step }) => kind === "crash-after" && step === 0);
    expect(crashes.map(({ endsEarly }) => endsEarly)).toEqual([false, true]);
  });

  it("let each watch lag behind another, across steps and also for what the user wrote", () => {
    const events = [
      { resource: "configmaps", name: "a", revision: 1 },
      ...[11, 12].map((revision) => ({ resource: "pots", name: "a", revision })),
    ];
    const trace = traceOf([[], []], { writes: [write("update", "pots", 12)], events });
    const plans = selectPlans(derivePlans(trace, noNames, [{ type: "apply" }, { type: "patch" }]));
    expect(idsOf(plans, "lagging-watch")).toEqual(["lagging-watch:1:configmaps:2:early", "lagging-watch:2:pots"]);
  });

  it("fail each read when it is first made, and when it first follows a write of its resource", () => {
    const reads = [0, 0, 2, 2].map((writeCount) => ({ step: 0, verb: "get", resource: "secrets", subresource: "", name: "a", writeCount }));
    expect(idsOf(plan({ reads }), "server-error").filter((id) => id.includes(":get:"))).toEqual([
      "server-error:1:get:secrets/a:1",
      "server-error:1:get:secrets/a:3",
    ]);
  });

  it("share a run only with plans of their kind that have ended before", () => {
    const plans = plan({ writes: [2, 3, 12, 13, 22].map((revision) => write("create", `kind${revision}`, revision)) });
    const all = arrangeSeries(plans);
    expect(
      all
        .flat()
        .map(({ id }) => id)
        .sort(),
    ).toEqual(plans.map(({ id }) => id).sort());
    expect(all[0]).toContain(plans[0]);
    const pairs = all.flatMap((series) => series.slice(1).map((next, index) => [series[index] as Candidate, next] as const));
    expect(pairs.map(([, { kind }]) => kind)).toEqual(expect.arrayContaining(["crash-after", "stale-restart"]));
    for (const [first, next] of pairs) {
      expect(first).toMatchObject({ kind: next.kind, endsEarly: true });
      if (first.kind === "stale-restart") expect(first.lastStep).toBeLessThanOrEqual(next.lastStep);
      else expect([first.step, first.lastStep < next.step]).toEqual([first.lastStep, true]);
    }
  });

  it("share no run if a command could see an earlier fault", () => {
    expect(arrangeSeries(plan({}, "run")).filter((series) => series.length > 1)).toEqual([]);
  });

  it("treat a wait as part of the step before it", () => {
    expect(stagesOf((["wait", "apply", "wait", "wait", "delete"] as const).map((type) => ({ type })))).toEqual([[0], [1, 2, 3], [4]]);
  });
});
