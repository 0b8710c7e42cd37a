import type { LabStatus, ProcessStatus } from "../api/control.js";
import { findProblems, isReady, needsUser, problemsOf } from "./problems.js";

const process = (name: string, rest: Partial<ProcessStatus> = {}): ProcessStatus => ({
  name,
  kind: name.split("-")[0] ?? "",
  state: "running",
  pid: 7,
  restarts: 0,
  ...rest,
});
const store = { role: "follower", hasLeader: true } as NonNullable<ProcessStatus["store"]>;
const status = (processes: ProcessStatus[], nodes: Partial<LabStatus["nodes"][number]>[] = []): LabStatus => ({
  id: "x",
  phase: "ready",
  processes,
  cuts: [],
  links: [],
  apiAnswers: true,
  nodes: nodes.map((node) => ({ name: "node-1", power: "on", ready: true, address: "10.200.1.1", ...node })),
});

describe("problemsOf()", () => {
  it("has nothing to say of a healthy lab, whatever died before", () => {
    expect(problemsOf(status([process("store-1", { store, lastExit: "SIGKILL" }), process("dns-1")], [{}]))).toEqual([]);
  });

  it("tells a replica that cannot come back from one that is only away, and names the command", () => {
    const lost = "exit code 1: Failed to start: member 1f has already been bootstrapped";
    expect(
      problemsOf(
        status([
          process("store-1", { state: "backoff", pid: null, lastExit: lost, quickExits: 2 }),
          process("store-2", { store: { ...store, hasLeader: false } }),
          process("store-3", { state: "held", pid: null, lastExit: "SIGKILL" }),
        ]),
      ),
    ).toEqual([
      `store-1 keeps exiting (${lost}): if its data is lost or damaged, \`lenj replace store-1\` replaces it with a new one [store-member-failing]`,
      "store-2 has no leader [store-no-leader]",
      "store-3 is down (SIGKILL): `lenj start store-3` [process-stopped]",
    ]);
  });

  it("does not advise replacing the only member", () => {
    const [problem] = problemsOf(status([process("store-1", { state: "backoff", pid: null, lastExit: "damaged", quickExits: 2 })]));
    expect(problem).toMatch(/^store-1 keeps exiting .*`lenj rewind SNAPSHOT`.* \[store-quorum-lost\]$/);
  });

  it("warns about an API server that the load balancer cannot reach", () => {
    const processes = ["apiserver-1", "apiserver-2", "balancer-1"].map((name) => process(name));
    const found = { ...status(processes, [{}]), cuts: [["balancer-1", "apiserver-2"] as const] };
    expect([problemsOf(found), isReady(found)]).toEqual([
      [expect.stringMatching(/^apiserver-2 is partitioned from the load balancer/)],
      true,
    ]);
  });

  it.each([
    [["dns-1", "apiserver-1"], ["dns-1"], 1, false],
    [["dns-1", "all others"], ["dns-1"], 1, false],
    [["dns-1", "apiserver-1"], ["dns-1", "dns-2"], 1, true],
    [["apiserver-1", "scheduler-1"], ["scheduler-1"], 1, false],
    [["node-1", "apiserver-1"], [], 1, false],
    [["node-1", "apiserver-1"], [], 2, true],
  ] as const)("reports the partition %j at once, with %j and %i nodes", (cut, names, count, expected) => {
    const processes = [process("apiserver-1"), ...names.map((name) => process(name))];
    const found = { ...status(processes, [{}, { name: "node-2" }].slice(0, count)), cuts: [cut] };
    expect([problemsOf(found), isReady(found)]).toEqual([[expect.stringContaining("is partitioned from the api-server")], expected]);
  });

  it("names the faults that a problem describes, and no others", () => {
    const faults: NonNullable<LabStatus["faults"]> = [
      { id: "cut", injectedAtMs: 0, fault: { type: "partition", target: "apiserver-1", from: "dns-1" } },
      { id: "other", injectedAtMs: 0, fault: { type: "partition", target: "dns-1", from: "node-1" } },
    ];
    const found = { ...status([process("apiserver-1"), process("dns-1")], [{}]), cuts: [["apiserver-1", "dns-1"] as const], faults };
    expect(findProblems(found).map(({ faultIds }) => faultIds)).toEqual([["cut"]]);
  });

  it("says of a node without power only that", () => {
    const off = process("node-1/kubelet", { state: "stopped", pid: null });
    expect(problemsOf(status([off], [{ power: "off", ready: false }]))).toEqual([
      "node-1 is powered off: `lenj power on node-1` [node-powered-off]",
    ]);
  });

  it("tells what passes by itself from what waits for somebody", () => {
    const problems = findProblems(
      status([
        process("store-1", { state: "backoff", pid: null, lastExit: "SIGKILL" }),
        process("store-2", { store: { ...store, hasLeader: false } }),
        process("scheduler-1", { state: "paused" }),
      ]),
    );
    expect(problems.map(needsUser)).toEqual([false, false, true]);
  });
});
