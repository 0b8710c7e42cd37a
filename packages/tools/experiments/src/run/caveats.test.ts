import { foreignFaults, sharedProcesses, unwatchedService } from "./caveats.js";

test("a fault on a shared process names the other components in it", () => {
  const processes = Object.entries({ a: 7, b: 7, c: 7, alone: 8, virtual: null, too: null }).map(([name, pid]) => ({ name, pid }));
  const faults = [
    { type: "kill", target: "a" },
    { type: "throttle", target: "b" },
    { type: "kill", target: "alone" },
    { type: "kill", target: "virtual" },
  ] as const;
  expect(sharedProcesses(faults, processes)).toEqual(["a failing alone (b and c shared its process and its faults)"]);
});

it("names the faults that others had in effect during a run, in its namespace or on the lab", () => {
  const pause = (target: string, more = {}) => ({ id: "1", fault: { type: "pause" as const, target }, injectedAtMs: 0, ...more });
  const unrelated = [pause("pod/shop/own", { session: "own" }), pause("pod/shop/earlier", { endedAtMs: 9 }), pause("pod/other/web")];
  expect(foreignFaults(unrelated, "own", 10, new Set(["shop"]))).toEqual([]);
  expect(foreignFaults([...unrelated, pause("node-1"), pause("pod/shop/web", { endedAtMs: 11 })], "own", 10, new Set(["shop"]))).toEqual([
    expect.stringMatching(/: pause node-1, pause pod\/shop\/web$/),
  ]);
});

test.each([
  ["before", 1],
  ["after", 0],
])("a run whose only probe has the phase %s gets %d notes", (phase, count) => {
  expect(unwatchedService({ requests: [], clients: [], probes: [{ phases: [phase] }] } as never)).toHaveLength(count);
});
