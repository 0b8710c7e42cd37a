import type { corev1 } from "@lenj/proto/k8s";
import { findingsOf } from "./health.js";
import { viewPod } from "./pod-view.js";
import { compileFilter } from "./search.js";
import { buildTree, flattenTree, type Workload } from "./workloads.js";

const at = (seconds: number): string => new Date(seconds * 1_000).toISOString();

/** `path` is "name" or "owner/name". */
function object(kind: string, path: string, body: object = {}, metadata: object = {}): Workload {
  const [name = "", owner] = path.split("/").reverse();
  const ownerReferences = owner ? [{ apiVersion: "example.com/v1", kind: "Database", name: owner, uid: owner, controller: true }] : [];
  return { kind, metadata: { name, uid: name, namespace: "shop", creationTimestamp: at(90), ownerReferences, ...metadata }, ...body };
}

const pod = (path: string, status: object, metadata = {}): Workload =>
  object("Pod", path, { spec: { nodeName: "node-1", containers: [{ name: "a" }] }, status }, metadata);
const having = (type: string, status = "True") => ({ conditions: [{ type, status, lastTransitionTime: at(91) }] });
const ready = { phase: "Running", ...having("Ready") };
const pending = { phase: "Pending" };
const inState = (state: object) => ({ phase: "Running", containerStatuses: [{ name: "a", state }] });
const crashing = inState({ waiting: { reason: "CrashLoopBackOff" } });
const job = (path: string, result: string, seconds = 0) =>
  object("Job", path, { status: having(result) }, { creationTimestamp: at(seconds) });

const rootsOf = (objects: readonly Workload[]) =>
  buildTree(
    objects.filter(({ kind }) => kind !== "Pod"),
    objects.filter(({ kind }) => kind === "Pod").map((one) => viewPod(one as corev1.Pod, undefined, 0)),
  ).roots;

describe("the health summary", () => {
  const look = { atMs: 100_000, problems: [], rates: [] };

  it.each<[string, Workload[], string[]]>([
    ["ready and completed pods", [pod("a", ready), pod("b", { phase: "Succeeded" })], []],
    ["a deleted pod within its grace period", [pod("a", crashing, { deletionTimestamp: at(110) })], []],
    ["a crash loop", [pod("a", crashing)], ["bad Pod a: CrashLoopBackOff"]],
    ["a crash before the restart", [pod("a", inState({ terminated: { reason: "Error", exitCode: 1 } }))], ["bad Pod a: Error"]],
    ["a failed pod", [pod("a", { phase: "Failed" })], ["bad Pod a: Failed"]],
    ["a pod that is not Ready", [pod("a", { phase: "Running" })], ["warn Pod a: not Ready"]],
    ["a pod that does not start", [pod("a", pending, { creationTimestamp: at(0) })], ["bad Pod a: stuck in Pending"]],
    ["a pod that does not terminate", [pod("a", ready, { deletionTimestamp: at(0) })], ["bad Pod a: stuck in Terminating"]],
    ["a workload without pods", [object("Deployment", "web")], ["bad Deployment web: Unavailable, 0/1 ready"]],
    [
      "a workload that starts",
      [object("StatefulSet", "db"), pod("db/a", pending)],
      ["busy StatefulSet db: Unavailable, 0/1 ready", "busy Pod a: Pending"],
    ],
    [
      "a stalled rollout",
      [object("Deployment", "web", { status: { readyReplicas: 1, ...having("Progressing", "False") } })],
      ["bad Deployment web: Rollout stalled, 1/1 ready"],
    ],
    ["a Job that succeeded on a retry", [job("j", "Complete"), pod("j/a", { phase: "Failed" })], []],
    [
      "a CronJob",
      [object("CronJob", "c"), job("c/x", "Failed", 1), job("c/y", "Complete", 2), job("c/z", "Failed", 3)],
      ["bad Job z: Failed"],
    ],
    ["pods that own each other", [pod("a/b", crashing), pod("b/a", ready)], ["bad Pod b: CrashLoopBackOff"]],
  ])("judges %s", (_, objects, expected) =>
    expect(findingsOf(look, [], rootsOf(objects)).map(({ tone, text }) => `${tone} ${text}`)).toEqual(expected),
  );

  it("reports the lab's problems and unhealthy nodes, the worst first", () => {
    const node = { isReady: true, isCordoned: false, isFake: true, pressures: [], allocatable: { cpu: 1, memory: 1, pods: 1 } };
    const nodes = [
      { ...node, name: "a", pressures: ["DiskPressure"] },
      { ...node, name: "b", isReady: false },
    ];
    expect(findingsOf({ ...look, problems: [{ text: "dns-1 is down", subject: "dns-1" }] }, nodes, []).map(({ text }) => text)).toEqual([
      "dns-1 is down",
      "b is not Ready",
      "a has DiskPressure",
    ]);
    const targets = findingsOf({ ...look, problems: ["a/kubelet", "a"].map((subject) => ({ text: "fails", subject })) }, nodes, []).map(
      ({ target }) => target?.name,
    );
    expect(targets).toEqual([undefined, "a", "b", "a"]);
  });
});

describe("the ownership tree", () => {
  const roots = rootsOf([
    object("StatefulSet", "orders/db"),
    object("ControllerRevision", "db/db-aaa", { revision: 1 }),
    object("ControllerRevision", "db/db-bbb", { revision: 2 }),
    pod("db/db-10", ready, { labels: { "controller-revision-hash": "db-bbb", role: "primary" } }),
    pod("db/db-9", ready, { labels: { "controller-revision-hash": "db-aaa" } }),
  ]);
  const rows = (namespace: string, search: string, ...collapsed: string[]): string[] =>
    flattenTree(roots, ({ ref, labels }) => compileFilter(namespace, search)({ ...ref, labels }), new Set(collapsed)).map(
      ({ depth, node }) => `${" ".repeat(depth)}${node.ref.name}${node.revision?.isCurrent === false ? " old" : ""}`,
    );

  it("has an operator's resource at the top, and tells revisions apart", () =>
    expect(rows("", "")).toEqual(["orders", " db", "  db-9 old", "  db-10"]));

  it("keeps the owners and the dependents of a match", () => {
    expect(rows("shop", "role=primary")).toEqual(["orders", " db", "  db-10"]);
    expect(rows("", "ORD", "db")).toEqual(["orders", " db"]);
    expect(rows("other", "")).toEqual([]);
  });
});
