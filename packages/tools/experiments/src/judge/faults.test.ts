import type { ClientRecord, ExperimentRecord, FaultRecord } from "../record.js";
import { judgeClient } from "./clients.js";
import { judgeFaults } from "./faults.js";
import { Findings } from "./findings.js";

const fault = { type: "dns-fault", target: "pod/a/b", names: "db" } as const;
const draw = (hits: number | undefined, more: Partial<FaultRecord> = {}): FaultRecord => ({
  name: "f",
  fromMs: 1_000,
  untilMs: 2_000,
  path: ["faults", 0],
  key: "dns-fault",
  atMs: 1_000,
  seed: 1,
  observed: [{ fault, ...(hits !== undefined && { hits }) }],
  ...more,
});
function findingsOf(faults: FaultRecord[]): Findings {
  const found = new Findings();
  judgeFaults({ faults } as unknown as ExperimentRecord, found);
  return found;
}

it.each<[string, FaultRecord[], RegExp[]]>([
  ["a hit", [draw(1)], []],
  ["no hit", [draw(0)], [/at 1.0 s hit no lookup. Most likely .* matches db;.*`allow: no-hits`/]],
  ["an expected miss", [draw(0, { allow: ["no-hits"] })], []],
  ["a hit by one draw of two", [draw(0), draw(3)], []],
  ["a hit by only one entry of two", [draw(0), draw(3, { path: ["faults", 1] })], [/hit no lookup/]],
  ["a signal that was ignored", [draw(undefined, { miss: "no container exited" })], [/did not work as planned: no container exited/]],
  ["hits that were not the load's", [draw(9, { bypass: "no pod ran on node-1" })], [/not in the load's path: no pod ran on node-1/]],
  [
    "requests that another fault refused",
    [
      draw(0, { observed: [{ fault: { type: "api-error", target: "serviceaccount/a/b" }, hits: 0 }] }),
      draw(5, { name: "g", path: ["faults", 1], observed: [{ fault: { type: "throttle", target: "serviceaccount/a/b" }, hits: 5 }] }),
    ],
    [/or the fault "g" came first/],
  ],
  ["a late peer", [draw(1, { latePeers: "pod/a/c" })], [/did not cover all of `from` to its end: pod\/a\/c came to match it later/]],
  ["a late peer in one draw of two", [draw(1, { latePeers: "pod/a/c" }), draw(1)], []],
  ["an early end", [draw(1, { earlyEnd: "its pod is gone", allow: ["no-hits"] })], [/ended early: its pod is gone/]],
  ["an expected early end", [draw(1, { earlyEnd: "its pod is gone", allow: ["early-end"] })], []],
])("judges %s", (_, faults, expected) =>
  expect(findingsOf(faults).inconclusive).toEqual(expected.map((one) => expect.stringMatching(one))),
);

it.each([
  ["node-1", 9_000, [expect.stringContaining('did not work as planned: its target did not run meanwhile, because of the fault "off"')]],
  ["node-1", 1_500, []],
  ["node-10", 9_000, []],
])("judges a clock skew of node-1/kubelet from 1 s to 2 s, while %s is off until %d ms", (target, untilMs, expected) => {
  const skew = draw(undefined, { observed: [{ fault: { type: "clock-skew", target: "node-1/kubelet", skewMs: 1 } }] });
  const off = draw(undefined, {
    name: "off",
    path: ["faults", 1],
    fromMs: 0,
    untilMs,
    observed: [{ fault: { type: "power-off", target } }],
  });
  expect(findingsOf([skew, off]).inconclusive).toEqual(expected);
});

it.each([
  ["SIGKILL", 1],
  ["SIGTERM", 0],
] as const)("takes a held kill with %s as proof that its target did not run: %d", (signal, count) => {
  const { target } = fault;
  const skew = draw(undefined, { observed: [{ fault: { type: "clock-skew", target, skewMs: 1 } }] });
  const kill = draw(undefined, { path: ["faults", 1], observed: [{ fault: { type: "kill", target, signal, hold: true } }] });
  expect(findingsOf([skew, kill]).inconclusive).toHaveLength(count);
});

it("lists what a fault does not model, and hits that the lab cannot count, as not checked", () =>
  expect(findingsOf([draw(undefined)]).notChecked).toEqual([
    expect.stringContaining("DNS over TLS"),
    expect.stringContaining("whether dns-fault hit anything"),
  ]));

describe("a fault under a load of 20 requests", () => {
  function judgeUnder(observed: FaultRecord["observed"], middle: object = {}): Findings {
    const calls = Array.from({ length: 20 }, (_, at) => ({ atMs: 1_000 + at * 50, tookMs: 5, ...(at % 7 === 0 && middle) }));
    const found = new Findings();
    judgeFaults({ faults: [{ ...draw(1), observed }], requests: [{ name: "web", calls }] } as unknown as ExperimentRecord, found);
    return found;
  }
  const partition = { type: "partition", target: "pod/a/b" } as const;

  it.each([
    ["few hits and no effect", { fault: partition, hits: 5 }, {}, true],
    ["no count and no effect", { fault: { ...partition, type: "pause" } }, {}, true],
    ["many hits and no effect", { fault: partition, hits: 50 }, {}, true],
    ["a failed request", { fault: partition, hits: 5 }, { error: "refused" }, false],
    ["a few slow requests", { fault: partition, hits: 5 }, { tookMs: 500 }, false],
    ["the noise of a busy host", { fault: partition, hits: 5 }, { tookMs: 150 }, true],
  ] as const)("with %s", (_, observed, middle, isDoubted) =>
    expect(judgeUnder([observed], middle).notChecked).toEqual(
      isDoubted ? [expect.stringContaining('whether the load passed through "f"')] : [],
    ),
  );

  it.each([
    ["/api/*", 1],
    ["/api/health", 0],
  ])("that hits only the kubelet's probes on %s", (path, count) => {
    const fault = { type: "http-fault", target: "pod/a/b", port: 80, path } as const;
    expect(judgeUnder([{ fault, hits: 5, probeHits: 5 }]).inconclusive).toHaveLength(count);
  });
});

describe("a client whose reads always succeed", () => {
  /** An add and a read each second. The fault lasts from 2 s to 3 s. */
  function judgeAdds(outcomes: string, pauseMs = 0): Findings {
    let count = 0;
    const lines = [...outcomes].flatMap((letter) => [
      { type: "invoke", f: "add", value: 1 },
      letter === "." ? { type: "ok", value: ++count && 1 } : { type: "fail", error: "read-only" },
      { type: "invoke", f: "read" },
      { type: "ok", value: count },
    ]);
    const timesMs = lines.map((_, at) => at * 250 + (at >= 10 ? pauseMs : 0));
    const client: ClientRecord = { name: "db", model: "counter", lines: lines.map((line) => JSON.stringify(line)), timesMs };
    const found = new Findings();
    const disturbances = { spans: [{ name: "f", fromMs: 2_000, untilMs: 3_000 }], firstMs: 2_000 };
    judgeClient(client, { recoveryMsMax: 2_000 }, found, disturbances, () => false);
    return found;
  }

  it("passes if its adds recover", () => expect(judgeAdds("..x.....")).toMatchObject({ violations: [], inconclusive: [] }));

  it("fails if they never do", () =>
    expect(judgeAdds("..xxxxxx").violations.map(({ text }) => text)).toEqual([expect.stringContaining("add operations of client db")]));

  it("is inconclusive if it is silent during the fault for longer than the recovery may take", () => {
    expect(judgeAdds("........", 1_500).inconclusive).toEqual([]);
    expect(judgeAdds("........", 8_000).inconclusive).toEqual([expect.stringContaining("no operation in flight from 2.3 s to 10.5 s")]);
  });

  it("is inconclusive if they never worked", () =>
    expect(judgeAdds("xxxxxxxx")).toMatchObject({
      violations: [],
      inconclusive: expect.arrayContaining([expect.stringContaining("no add")]),
    }));
});

it("lists under not checked only the volumes that a power-off has spared", () => {
  const nothing = { mode: "", lostBytes: 0, files: [], fileCount: 0, changes: [], changeCount: 0 };
  const volumes = [
    { ...nothing, volume: "pvc/a/cut", mode: "all" },
    { ...nothing, volume: "pvc/a/shared", spared: "node-2 uses it too" },
  ];
  const notChecked = (more: object) =>
    findingsOf([draw(undefined, { observed: [{ fault: { type: "power-off", target: "node-1" }, ...more }] })]).notChecked;
  expect(notChecked({ cuts: [{ seed: 1, volumes }] })).toEqual(["loss of unsynced writes in pvc/a/shared (node-2 uses it too)"]);
  expect(notChecked({})).toEqual([expect.stringContaining("disks keep their cache")]);
  const savedBefore = (writtenBackAgoMs: number) => notChecked({ cuts: [{ seed: 1, volumes: [{ ...volumes[0], writtenBackAgoMs }] }] });
  expect([savedBefore(40), savedBefore(9_000)]).toEqual([[expect.stringContaining("writes older than 40 ms in pvc/a/cut")], []]);
});

it.each<[Partial<FaultRecord>[], number]>([
  [[{ cachedClients: ["a"] }], 1],
  [[{ cachedClients: ["a"] }, { sparedClients: ["a"] }], 1],
  [[{ cachedClients: ["a"] }, {}], 0],
  [[{ cachedClients: ["a"], allow: ["no-hits"] }], 0],
])("doubts a store that kept its cache in each cut that hit it: %j", (cuts, count) => {
  const observed = [{ fault: { type: "power-off", target: "node-1" } as const, cuts: [] }];
  const { inconclusive } = findingsOf(cuts.map((more) => draw(undefined, { observed, ...more })));
  expect(inconclusive).toEqual(Array(count).fill(expect.stringContaining("unsynced writes of client a")));
});

it("names the clients whose stores every cut has spared", () => {
  const { notChecked } = findingsOf([draw(1, { sparedClients: ["a", "b"] }), draw(1, {}), draw(1, { sparedClients: ["b"] })]);
  expect(notChecked.join().match(/behind client \w/g)).toEqual(["behind client b"]);
});

it.each([
  [4_500, false],
  [3_000, true],
])("with a last success at %d ms and a cut at 5 s, doubts the latest writes: %s", (atMs, isDoubted) => {
  const lines = ["invoke", "ok"].map((type) => JSON.stringify({ type, f: "add", value: 1 }));
  const cut = draw(undefined, { fromMs: 5_000, observed: [{ fault: { type: "power-off", target: "node-1" }, cuts: [] }] });
  const found = new Findings();
  const elsewhere = { ...cut, fromMs: atMs + 1, sparedClients: ["db"] };
  judgeFaults({ faults: [elsewhere, cut], clients: [{ name: "db", model: "set", lines, timesMs: [atMs, atMs] }] } as never, found);
  expect(found.notChecked.join().includes("latest writes of client db")).toBe(isDoubted);
});

it.each([
  [{ type: "pause" }, "db", true],
  [{ type: "kill" }, "db", false],
  [{ type: "kill" }, "other", true],
  [{ type: "kill", container: "sidecar" }, "db", true],
  [{ type: "power-off" }, "db", false],
  [{ type: "power-off" }, "other", true],
])("if %j hits %s after a failed fsync in db, says that db may answer from memory: %s", (fault, name, isDoubted) => {
  const drop = draw(1, { observed: [{ fault: { type: "io-fault", target: "pod/a/db", dropDirty: true }, hits: 1 }] });
  const target = `pod/a/${name}`;
  const later = draw(undefined, { fromMs: drop.untilMs, hitPods: [target], observed: [{ fault: { ...fault, target } }] } as never);
  expect(/pod\/a\/db.* from memory/.test(findingsOf([drop, later]).notChecked.join())).toBe(isDoubted);
});

it.each([
  [{}, 4, 1],
  [{ path: "/*" }, 4, 1],
  [{ path: "/healthz" }, 4, 0],
  [{}, 3, 0],
  [{ type: "delay" }, 4, 1],
  [{ type: "delay" }, undefined, 0],
])("a fault %j with %d probes among its 4 hits leaves %d doubts", (more, probeHits, count) => {
  const observed = [{ fault: { type: "http-fault", target: "pod/a/b", port: 80, ...more }, hits: 4, probeHits }] as never;
  const found = new Findings();
  judgeFaults({ faults: [draw(4, { observed })], requests: [{ calls: [] }] } as never, found);
  expect(found.inconclusive).toEqual(Array(count).fill(expect.stringContaining("hit only the kubelet's probes")));
});

it.each([
  ["the cut failed: ENOSPC", 1],
  ["node-2 uses it too", 0],
])("is inconclusive only if a cut has failed: %s", (spared, count) => {
  const observed = [
    { fault: { type: "power-off", target: "node-1" }, cuts: [{ seed: 1, volumes: [{ volume: "pvc/a/b", spared, hasFailed: count > 0 }] }] },
  ];
  expect(findingsOf([draw(undefined, { observed } as never)]).inconclusive).toHaveLength(count);
});
