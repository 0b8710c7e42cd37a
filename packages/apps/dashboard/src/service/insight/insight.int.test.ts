// The journals and experiments of a virtual lab with two API servers. The browser test repeats the main cases on a real lab.
import { parseYAML } from "@lenj/apimachinery/yaml";
import { type KubeObject, resources } from "@lenj/client";
import { readExampleFiles } from "@lenj/experiments/drivers/submitted-runs";
import type { RunState, SubmittedRuns } from "@lenj/experiments/submitted/runs";
import { createVirtualRuns } from "@lenj/experiments/submitted/virtual";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { startVirtualLab } from "@lenj/virtual-lab/virtual-lab";
import { type MemberEvent, termsOf } from "../../model/insight/elections.js";
import { actionOf, type Write, WriteGraph } from "../../model/insight/write-graph.js";

const examples = readExampleFiles();
const namespace = "default";
let lab: VirtualLab;

beforeAll(async () => {
  lab = await startVirtualLab({ seed: 1, apiServers: 2 });
}, 120_000);
afterAll(() => lab.close());

const advance = (ms: number): Promise<void> => lab.runUntil(lab.clock.monotonicMs() + ms);

async function readJournals<Entry>(kind: string): Promise<Entry[]> {
  const entries: object[] = [];
  for (const one of (await lab.observer.lab.status()).processes)
    if (one.kind === kind && one.state === "running")
      for (const entry of (await lab.observer.lab.readJournal(one.name, "")).entries) entries.push({ ...entry, process: one.name });
  return entries as Entry[];
}

describe("causes", () => {
  const names = ["left", "right"];
  const readGraph = async (): Promise<WriteGraph> => new WriteGraph(await readJournals<Write>("apiserver"));
  const label = (write: Write | undefined): string => `${write && actionOf(write)} ${write?.kind}`;
  const manifest = (file: string, name: string): KubeObject =>
    parseYAML(examples[file]?.replaceAll(": web", `: ${name}`) ?? "").value as KubeObject;

  /** Changes both Deployments in the same instant. Each chain must hold all later writes of its own objects, and no others. */
  async function expectDisjointChains(change: (name: string) => Promise<unknown>, expected: readonly string[]): Promise<void> {
    const before = (await readGraph()).writes.length;
    await lab.finish(Promise.all(names.map(change)));
    await advance(20_000);
    const graph = await readGraph();
    const [left = [], right = []] = names.map((name) => {
      const own = graph.writes.slice(before).filter((write) => write.name.startsWith(name));
      const chain = graph.effectsOf(own[0] as Write).map(({ write }) => write);
      expect(chain.toSorted((a, b) => a.revision - b.revision)).toEqual(own);
      expect(chain.map(label)).toEqual(expect.arrayContaining([...expected]));
      return own.map(({ revision }) => revision);
    });
    expect(Math.max(left[0] ?? 0, right[0] ?? 0)).toBeLessThan(Math.min(left.at(-1) ?? 0, right.at(-1) ?? 0));
  }

  it("separates the chains of two Deployments, down to pod status and EndpointSlice", async () => {
    const { client } = lab.user;
    for (const name of names) await lab.finish(client.create(resources.services, manifest("service.yaml", name), { namespace }));
    await advance(1_000);
    const path = ["create ReplicaSet", "create Pod", "bind Pod", "patch status Pod"];
    await expectDisjointChains((name) => client.create(resources.deployments, manifest("deployment.yaml", name), { namespace }), path);
    const graph = await readGraph();
    const slice = graph.writes.findLast(({ kind }) => kind === "EndpointSlice") as Write;
    expect(graph.ancestorsOf(slice).map((revision) => label(graph.get(revision)))).toEqual(
      expect.arrayContaining(["create Deployment", ...path]),
    );
    const body = { spec: { template: { metadata: { labels: { version: "2" } } } } };
    await expectDisjointChains(
      (name) => client.patch(resources.deployments, { namespace, name }, { type: "merge", body }),
      [...path, "update EndpointSlice", "mark for deletion Pod", "delete Pod"],
    );
  }, 120_000);

  it("names no cause for the status of a container that crashed", async () => {
    const before = (await readGraph()).writes.length;
    const [target = ""] = await lab.finish(lab.user.lab.selectPods({ selector: "app=left" }));
    await lab.finish(lab.user.lab.inject({ type: "kill", target }));
    await advance(15_000);
    const graph = await readGraph();
    const report = graph.writes.slice(before).find(({ kind }) => kind === "Pod") as Write;
    expect(report).toMatchObject({ causes: [], because: expect.stringContaining("not Ready") });
    expect(graph.effectsOf(report).map(({ write }) => label(write))).toContain("update EndpointSlice");
  });

  it("follows deletions through the garbage collector", () =>
    expectDisjointChains(
      (name) => lab.user.client.delete(resources.deployments, { namespace, name }),
      ["delete ReplicaSet", "delete Pod"],
    ));

  it("records no dry run, no write that changes nothing, and no cause from the future", async () => {
    const { client } = lab.user;
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace, name: "once" } };
    await lab.finish(client.create(resources.configMaps, object, { dryRun: true }));
    const created = await lab.finish(
      client.create<KubeObject>(resources.configMaps, object, { cause: { revisions: [2, 1e9], because: "a test" } }),
    );
    await lab.finish(client.update(resources.configMaps, created));
    expect(JSON.stringify(created)).not.toContain("a test");
    expect((await readJournals<Write>("apiserver")).filter(({ name }) => name === "once")).toMatchObject([
      { revision: Number(created.metadata?.resourceVersion), causes: [2], because: "a test" },
    ]);
  });

  it("serves the journal only to authorized users", async () => {
    const statusFor = async (headers: Record<string, string>): Promise<number> =>
      (await lab.finish(lab.user.transport.request({ method: "GET", path: "/debug/journal", headers }))).status;
    expect(await statusFor({})).toBe(200);
    for (const user of ["student", "system:anonymous", "system:serviceaccount:default:default"])
      expect(await statusFor({ "impersonate-user": user })).toBe(403);
  });
});

it("shows the election after a leader is partitioned, and the pre-votes that the old leader cannot win", async () => {
  const findLeader = async (): Promise<{ leader: string; term: number }> => {
    const { name = "", store } = (await lab.observer.lab.status()).processes.find(({ role }) => role === "leader") ?? {};
    return { leader: name, term: store?.term ?? 0 };
  };
  const old = await findLeader();
  await lab.finish(lab.user.lab.inject({ type: "partition", target: old.leader }, { durationMs: 10_000 }));
  await advance(9_000);
  const next = await findLeader();
  const terms = termsOf(await readJournals<MemberEvent>("store"));
  expect(terms[0]).toMatchObject(next);
  const won = terms[0]?.rounds.filter(({ isWon, candidate }) => isWon && candidate === next.leader) ?? [];
  expect(won.map(({ isPreVote }) => isPreVote)).toEqual([true, false]);
  const vote = { outcome: "granted", isCounted: true };
  for (const { ballots } of won) expect([...ballots.values()]).toMatchObject([vote, vote]);
  const lost = terms.find(({ term }) => term === old.term + 1)?.rounds.filter(({ candidate }) => candidate === old.leader);
  expect(lost).toMatchObject([{ isPreVote: true, isWon: false }]);
  expect(lost?.[0]?.repeats).toBeGreaterThan(1);
  await advance(5_000);
});

describe("experiments", () => {
  let runs: SubmittedRuns;
  const start = (text: string): void => {
    runs = createVirtualRuns(lab, examples);
    runs.start({ path: "experiments/test.yaml", text: `name: test\nmanifests: [../deployment.yaml, ../service.yaml]\n${text}` });
  };
  async function until(isReached: (state: RunState) => boolean): Promise<RunState> {
    for (;;) {
      const state = runs.observe() as RunState;
      if (isReached(state) || !state.isActive) return state;
      await advance(500);
    }
  }

  it("runs load, probes, steps and faults in virtual time, and judges them", async () => {
    start(`duration: 8s
load: { requests: [{ service: web }], writes: { clients: 1, perSecond: 4 } }
probes: [{ name: http, http: "http://web/healthz" }, { name: exec, in: deployment/web, run: echo hello, output: hello }]
steps: [{ at: 0s, scale: deployment/web, replicas: 4 }]
faults: [{ at: 2s, pause: store/leader, for: 3s }]
expect: { failedRequests: 0, writeGap: 500ms }`);
    const live = await until(({ elapsedMs }) => elapsedMs > 3_000);
    expect(live).toMatchObject({ phase: "Running", message: "", spans: [{ kind: "step" }, { kind: "fault", untilMs: live.elapsedMs }] });
    expect(live.plots.lanes.map(({ succeeded }) => (succeeded[0] ?? 0) > 0)).toEqual([true, true, true, true]);
    expect((await until(() => false)).verdict).toMatchObject({
      result: "FAILED",
      inconclusive: [],
      violations: [{ text: expect.stringContaining("write") }],
      requests: [{ failed: 0 }],
    });
  }, 120_000);

  it("clears the faults and deletes the objects of a run that is stopped", async () => {
    start("duration: 1h\nfaults: [{ at: 0s, pause: scheduler-1 }]");
    await until(({ spans }) => spans.length > 0);
    expect(await lab.observer.lab.faults()).toHaveLength(1);
    expect(() => runs.start({ path: "", text: "" })).toThrow("Stop it first");
    await lab.finish(runs.stop());
    expect(runs.observe()).toMatchObject({ phase: "Stopped", isActive: false });
    expect(await lab.observer.lab.faults()).toEqual([]);
    expect((await lab.finish(lab.user.client.list(resources.deployments, { namespace }))).items).toEqual([]);
  });
});
