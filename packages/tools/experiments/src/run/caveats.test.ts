import { faultsElsewhere, foreignFaults, probesInDefault, probesInOnePod, sharedProcesses, unwatchedService } from "./caveats.js";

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

it.each([
  ["kubectl get pods", "shop", 1],
  ["kubectl -n $LENJ_NAMESPACE get pods", "shop", 0],
  ["kubectl get pods", "default", 0],
])("notes whether `%s` misses the namespace %s", (command, namespace, count) => {
  const probes = [{ name: "p", check: { type: "run", argv: ["sh", "-c", command], namespace } }];
  expect(probesInDefault({ probes } as never)).toHaveLength(count);
});

it.each([
  ["deploy/web", 1],
  [{ selector: "app=web" }, 1],
  ["pod/web-1", 0],
  [{ selector: "name=web-1" }, 0],
])("a probe in %j of two pods has %d notes", (place, count) => {
  const pods = ["web-1", "web-2"].map((name) => ({ metadata: { namespace: "a", name, uid: name, labels: { app: "web", name } } }));
  const deployments = [{ metadata: { namespace: "a", name: "web" }, spec: { replicas: 2 } }] as never;
  const probes = [{ name: "p", check: { type: "run", in: place, namespace: "a" } }] as never;
  expect(probesInOnePod({ probes }, { pods, deployments, statefulSets: [], daemonSets: [], namespaces: [] })).toHaveLength(count);
});

test("a target outside the file's namespace is named", () => {
  const faults = ["pod/shop/a", "pod/default/a", "node-1"].map((target) => ({ type: "pause", target }) as const);
  expect(faultsElsewhere(faults, { namespace: "shop" })).toEqual([expect.stringContaining("depends on pod/default/a (")]);
  expect(faultsElsewhere(faults, {})).toEqual([]);
});

test.each([
  ["before", 1],
  ["after", 0],
])("a run whose only probe has the phase %s gets %d notes", (phase, count) => {
  expect(unwatchedService({ requests: [], clients: [], probes: [{ phases: [phase] }] } as never)).toHaveLength(count);
});
