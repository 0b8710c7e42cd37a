import type { Condition, LabStatus, ProcessStatus } from "../api/control.js";
import { isReady } from "./problems.js";
import { StartWatch, stallMsOf } from "./start-problems.js";

const names = ["store-1", "store-2", "store-3", "apiserver-1", "controller-manager-1", "scheduler-1", "dns-1", "dns-2", "chaos-mesh"];
const nodes = ["node-1", "node-2"];

/** A ready lab, but for these changes. */
function lab(
  changes: Record<string, Partial<ProcessStatus>> = {},
  unmet: Partial<Condition>[] = [],
  more: Partial<LabStatus> = {},
): LabStatus {
  const processOf = (name: string): ProcessStatus => ({
    name,
    kind: name.replace(/^.*\/|-\d$/, ""),
    state: "running",
    pid: 7,
    restarts: 0,
    lastExit: "exit code 1: no key",
    ...(name.startsWith("store") && { role: name === "store-1" ? "leader" : "follower", store: { hasLeader: true, alarms: [] } as never }),
    ...changes[name],
  });
  const conditions = [...nodes, ...nodes.map((node) => `${node}/proxy`), "scheduler-1"].map((subject): Condition => {
    const change = unmet.find((one) => one.subject === subject);
    return { type: "Any", code: "process-not-ready", subject, isMet: change === undefined, message: `${subject} fails`, ...change };
  });
  return {
    id: "x",
    phase: "ready",
    apiAnswers: true,
    cuts: [],
    links: [],
    conditions,
    processes: [...names, ...nodes.flatMap((node) => [`${node}/kubelet`, `${node}/proxy`])].map(processOf),
    nodes: nodes.map((name) => ({ name, power: "on", ready: true, address: "" })),
    ...more,
  };
}

const held = { state: "held" } as const;
const off = (name: string) => ({ name, power: "off", ready: false, address: "" }) as const;
const on = { name: "node-1", power: "on", ready: true, address: "" } as const;

it.each<[string, boolean, LabStatus]>([
  ["nothing wrong", true, lab()],
  ["a store member down", true, lab({ "store-2": held })],
  ["a DNS replica down", true, lab({ "dns-2": held })],
  ["Chaos Mesh down", true, lab({ "chaos-mesh": held })],
  ["a node powered off", true, lab({}, [], { nodes: [on, off("node-2")] })],
  ["a kubelet held", true, lab({ "node-2/kubelet": held }, [{ subject: "node-2" }])],
  ["a node partitioned", true, lab({}, [{ subject: "node-2" }], { cuts: [["node-2", "apiserver-1"]] })],
  ["a warning", true, lab({}, [{ subject: "scheduler-1", code: "default-account-disabled" }])],
  ["an autoscaled node that fails", true, lab({}, [{ subject: "node-2", isOptional: true }])],
  ["its start unfinished", false, lab({}, [], { phase: "starting" })],
  ["no store quorum", false, lab({ "store-1": { store: { hasLeader: false } as never }, "store-2": held })],
  ["no API", false, lab({}, [], { apiAnswers: false })],
  ["the scheduler down", false, lab({ "scheduler-1": held })],
  ["a scheduler that does not lead", false, lab({}, [{ subject: "scheduler-1" }])],
  ["all DNS replicas down", false, lab({ "dns-1": held, "dns-2": held })],
  ["a proxy down", false, lab({ "node-2/proxy": held })],
  ["a proxy that fails", false, lab({}, [{ subject: "node-2/proxy" }])],
  ["a node that fails by itself", false, lab({}, [{ subject: "node-2" }])],
  ["all nodes powered off", false, lab({}, [], { nodes: nodes.map(off) })],
])("a lab with %s: ready is %s", (_, expected, status) => expect(isReady(status)).toBe(expected));

/** The verdict on the last of these statuses, which are `stepMs` apart. */
function verdictOf(statuses: readonly LabStatus[], stepMs = 2_000): string | undefined {
  const watch = new StartWatch();
  return statuses.map((status, position) => watch.onStatus(status, position * stepMs)).at(-1);
}

const starting = (changes: Record<string, Partial<ProcessStatus>> = {}): LabStatus => lab(changes, [], { phase: "starting" });

it("gives up on a process that keeps exiting, with its last words", () => {
  expect(verdictOf([starting(), starting({ "apiserver-1": { restarts: 2 } })])).toBeUndefined();
  expect(verdictOf([lab({ "apiserver-1": { restarts: 30 } }), lab({ "apiserver-1": { restarts: 31 } })])).toBeUndefined();
  expect(verdictOf([starting(), starting({ "apiserver-1": { restarts: 6 } })])).toBe(
    "apiserver-1 keeps exiting (exit code 1: no key) [process-keeps-exiting]",
  );
});

it("blames the component that ends a combined process", () => {
  const bystander = { restarts: 6, quickExits: 0 };
  expect(verdictOf([starting(), starting({ "controller-manager-1": bystander, "scheduler-1": { restarts: 6, quickExits: 6 } })])).toMatch(
    /^scheduler-1 /,
  );
});

it("waits while the store has a quorum", () => {
  expect(verdictOf([starting(), starting({ "store-2": { restarts: 9 } })])).toBeUndefined();
  expect(verdictOf([starting(), starting({ "store-2": { restarts: 9 }, "store-3": { restarts: 9 } })])).toContain("store-2 keeps exiting");
});

it("gives up at once on a full disk, and on a process that only the user can start", () => {
  expect(verdictOf([lab({}, [], { isDiskFull: true })])).toContain("is full");
  expect(verdictOf([lab({ "scheduler-1": held })])).toContain("`lenj start scheduler-1`");
  expect(verdictOf([lab({ "store-1": { ...held, role: "unknown" } })])).toBeUndefined();
});

it("gives up on a store that stays out of space", () => {
  const full = lab({ "store-1": { store: { hasLeader: true, alarms: ["NOSPACE"] } as never } }, [{ subject: "node-1" }]);
  expect(verdictOf([full, full])).toBeUndefined();
  expect(verdictOf([full, full], 20_000)).toMatch(/^the store has raised the alarm NOSPACE: restart .*\[store-no-space\]$/);
});

it("gives up without progress, and a condition that flaps is no progress", () => {
  const stuck = (...subjects: string[]) =>
    lab(
      {},
      ["node-1", ...subjects].map((subject) => ({ subject })),
    );
  const stepMs = stallMsOf(lab()) / 2;
  expect(verdictOf([stuck("node-2"), stuck(), stuck()], stepMs)).toBeUndefined();
  expect(verdictOf([stuck(), stuck("node-2"), stuck()], stepMs)).toBe(
    "no progress for 146 s: node-1 fails: `lenj doctor` may find the cause [process-not-ready]",
  );
});
