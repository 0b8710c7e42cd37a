// Holds readiness to the invariants of problems.ts, on generated labs.
import { type Random, SeededRandom } from "@lenj/base";
import type { Condition, LabStatus, ProcessStatus } from "../api/control.js";
import { adviceOf } from "./problem-codes.js";
import { findProblems, isReady } from "./problems.js";
import { StartWatch } from "./start-problems.js";

const pick = <T>(random: Random, items: readonly T[]): T => items[random.below(items.length)] as T;
const numbered = (kind: string, count: number): string[] => Array.from({ length: count }, (_, n) => `${kind}-${n + 1}`);
const store = { hasLeader: true, alarms: [] } as unknown as NonNullable<ProcessStatus["store"]>;

function healthyLab(random: Random): LabStatus {
  const [nodes, servers] = [numbered("node", 1 + random.below(3)), numbered("apiserver", 1 + random.below(3))];
  const checked = [...servers, "scheduler-1", "controller-manager-1", ...numbered("dns", 1 + random.below(2))];
  const others = [...numbered("store", pick(random, [1, 3, 5])), "chaos-mesh", ...(servers.length > 1 ? ["balancer-1"] : [])];
  const proxies = nodes.map((node) => `${node}/proxy`);
  const processes = [...checked, ...others, ...proxies, ...nodes.map((node) => `${node}/kubelet`)].map((name): ProcessStatus => {
    const kind = name.replace(/^.*\/|-\d$/, "");
    return { name, kind, state: "running", pid: 7, restarts: 0, ...(kind === "store" && { store }) };
  });
  return {
    id: "x",
    phase: "ready",
    apiAnswers: true,
    cuts: [],
    links: [],
    processes,
    nodes: nodes.map((name) => ({ name, power: "on", ready: true, address: "" })),
    conditions: [...checked, ...proxies, ...nodes, "kube-dns"].map(
      (subject): Condition => ({ type: "Any", code: "process-not-ready", subject, isMet: true, message: "" }),
    ),
  };
}

type Change = (lab: LabStatus, random: Random) => LabStatus;

function changeOne<T>(items: readonly T[], random: Random, change: (item: T) => Partial<T>): T[] {
  const chosen = pick(random, items);
  return items.map((item) => (item === chosen ? { ...item, ...change(item) } : item));
}

const ofProcess =
  (change: (process: ProcessStatus) => Partial<ProcessStatus>): Change =>
  (lab, random) => ({ ...lab, processes: changeOne(lab.processes, random, (one) => (one.state === "running" ? change(one) : {})) });

const observations: readonly Change[] = [
  ofProcess(() => ({ state: "backoff", lastExit: "exit code 1", restarts: 9, quickExits: 9, store: undefined as never })),
  ofProcess(() => ({ state: "backoff", lastExit: "SIGKILL" })),
  ofProcess(({ store }) => (store ? { store: { ...store, hasLeader: false } } : {})),
  // An alarm is replicated, so every member reports it.
  (lab) => ({
    ...lab,
    processes: lab.processes.map((one) => (one.store ? { ...one, store: { ...one.store, alarms: ["NOSPACE"] } } : one)),
  }),
  (lab, random) => ({ ...lab, conditions: changeOne(lab.conditions ?? [], random, () => ({ isMet: false, message: "fails" })) }),
  (lab, random) => ({ ...lab, nodes: changeOne(lab.nodes, random, () => ({ ready: false })) }),
  (lab, random) => ({ ...lab, apiAnswers: lab.apiAnswers && random.below(4) > 0 }),
  (lab) => ({ ...lab, failedUndos: ["cannot undo"] }),
];

const userActions: readonly Change[] = [
  ofProcess(() => ({ state: "held" })),
  ofProcess(() => ({ state: "paused" })),
  (lab, random) => ({ ...lab, nodes: changeOne(lab.nodes, random, () => ({ power: "off" as const })) }),
  (lab, random) => ({ ...lab, cuts: [...lab.cuts, [pick(random, [...lab.nodes, ...lab.processes]).name, "all others"]] }),
];

function forEachLab(check: (lab: LabStatus, random: Random) => void): void {
  for (let seed = 1; seed <= 1_000; seed++) {
    const random = new SeededRandom(seed);
    let lab = healthyLab(random);
    for (let count = random.below(4); count > 0; count--) lab = pick(random, [...observations, ...userActions])(lab, random);
    try {
      check(lab, random);
    } catch (cause) {
      throw new Error(`Seed ${seed}: ${(cause as Error).message}`, { cause });
    }
  }
}

it("generates ready labs with and without warnings, and labs that are not ready", () => {
  const kinds = new Map<string, number>();
  forEachLab((lab) => {
    const kind = `${isReady(lab)} ${findProblems(lab).length > 0}`;
    kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
  });
  expect([...kinds.keys()].sort()).toEqual(["false true", "true false", "true true"]);
  expect(Math.min(...kinds.values())).toBeGreaterThan(100);
});

it("R2: a ready lab has a store majority, a working node and each other required component, and no warning blocks", () => {
  forEachLab((lab) => {
    expect(findProblems(lab).filter(({ code, isBlocking }) => isBlocking && adviceOf(code).isWarning)).toEqual([]);
    if (!isReady(lab)) return;
    const works = ({ name, state, store }: ProcessStatus): boolean =>
      state === "running" && store?.hasLeader !== false && !lab.conditions?.some(({ subject, isMet }) => subject === name && !isMet);
    const of = (kind: string): ProcessStatus[] => lab.processes.filter((process) => process.kind === kind);
    expect(of("store").filter(works).length * 2).toBeGreaterThan(of("store").length);
    expect(["apiserver", "scheduler", "controller-manager", "dns", "proxy"].filter((kind) => !of(kind).some(works))).toEqual([]);
    expect(lab.nodes.some(({ power, ready }) => power === "on" && ready)).toBe(true);
  });
});

it("R3: a worse observation never makes a lab ready", () => {
  forEachLab((lab, random) => {
    if (!isReady(lab)) expect(observations.filter((worsen) => isReady(worsen(lab, random)))).toEqual([]);
  });
});

it("R4: wording never matters", () => {
  const words = ["`lenj start x`", "no leader", "timed out", "has already been bootstrapped", "exit code 1, because dns-1 failed", ""];
  const conclusionsOf = (lab: LabStatus): unknown => {
    const watch = new StartWatch();
    const givesUp = [0, 20_000].map((nowMs) => watch.onStatus(lab, nowMs) !== undefined);
    return [givesUp, findProblems(lab).map(({ message: _, ...rest }) => rest)];
  };
  forEachLab((lab, random) => {
    const lastError = { process: "dns-1", text: pick(random, words), time: "" };
    const reworded: LabStatus = {
      ...lab,
      processes: lab.processes.map((one) => (one.lastExit === undefined ? one : { ...one, lastExit: pick(random, words) })),
      conditions: (lab.conditions ?? []).map((one) => ({ ...one, message: pick(random, words), lastError })),
    };
    expect(conclusionsOf(reworded)).toEqual(conclusionsOf(lab));
  });
});
