import { problemsOf } from "../../status/problems.js";
import { parseStoreStatus } from "../../status/store-status.js";
import { delayArguments, everybody, faultsInEffect, healed, networkRules, runsOf } from "./network-rules.js";
import { type Container, type Cut, statusOfContainers } from "./status.js";

const container = (service: string, hostname: string, status = "running"): Container => ({
  Id: hostname,
  RestartCount: 0,
  State: { Status: status, Pid: status === "running" ? 7 : 0, ExitCode: status === "exited" ? 137 : 0 },
  Config: { Image: "lenj:local", Hostname: hostname, Labels: { "com.docker.compose.service": service } },
  Mounts: [],
  NetworkSettings: { Networks: { deploy_fabric: { IPAddress: `ip-of-${hostname}` } } },
});

it("shows containers as the processes and nodes of a lab", () => {
  const healthy = { ...parseStoreStatus(""), role: "leader", hasLeader: true };
  const containers = [
    ...[container("store-1", "store-1"), container("store-2", "store-2", "exited"), container("credentials", "3f2a", "exited")],
    ...[container("node-1", "node-1"), container("node-2", "node-2", "exited"), container("node", "9c1b")],
    ...[container("apiserver", "apiserver-1", "paused"), container("registry", "77aa")],
  ];
  const seen = { containers, stores: new Map([["store-1", healthy]]), readyNodes: new Set(["node-1", "9c1b"]), cuts: [], links: [] };
  const status = statusOfContainers("x", seen);
  expect(status.processes.map(({ name, kind, state }) => [name, kind, state].join())).toEqual([
    ...["apiserver-1,apiserver,paused", "registry,registry,running", "store-1,store,running", "store-2,store,held"],
  ]);
  expect(status.nodes.map(({ name, power, ready }) => [name, power, ready].join())).toEqual([
    "9c1b,on,true",
    "node-1,on,true",
    "node-2,off,false",
  ]);
  expect(problemsOf(status)).toEqual([
    "apiserver-1 is paused: `lenj resume apiserver-1` [process-paused]",
    "store-2 is down (exit code 137): `lenj start store-2` [process-stopped]",
    "node-2 is powered off: `lenj power on node-2` [node-powered-off]",
  ]);
});

it("counts network faults only for the run of the container that got their rules", () => {
  const first = container("store-1", "store-1");
  const faults = { cuts: [["store-1", everybody]] as Cut[], links: [{ host: "store-1", delayMs: 5 }] };
  const inEffect = (...now: Container[]) => faultsInEffect({ ...faults, runs: runsOf([first]) }, now);
  expect([inEffect(first), inEffect(container("store-1", "store-1", "paused"))]).toEqual([faults, faults]);
  const restarted = { ...first, State: { ...first.State, StartedAt: "later" } };
  for (const now of [[], [restarted], [{ ...first, Id: "new" }], [container("store-1", "store-1", "exited")]])
    expect(inEffect(...now)).toEqual({ cuts: [], links: [] });
});

it("has cuts and bad links in the host's own rules, both ways or one, and takes back what was asked for", () => {
  const cuts: Cut[] = [
    ["store-1", "store-2"],
    ["store-1", "gone"],
    ["node-1", "store-3", "one-way"],
    ["store-3", everybody],
  ];
  const links = [{ host: "node-2", lossPercent: 12.5, rateBits: 1e6 }];
  const rulesOf = (host: string): string[] =>
    networkRules(host, { cuts, links }, (name) => (name === "gone" ? undefined : `ip-of-${name}`))
      .split("; ")
      .filter((line) => line.startsWith("add rule"))
      .map((line) => line.replace(/^add rule inet lenj_faults | counter(?= drop)| comment .*/g, ""));
  expect(rulesOf("store-1")).toEqual([
    ...["said ip daddr ip-of-store-2 drop", "passed ip daddr ip-of-store-2 drop"],
    ...["heard ip saddr ip-of-store-2 drop", "passed ip saddr ip-of-store-2 drop"],
  ]);
  expect(rulesOf("node-1")).toEqual(["said ip daddr ip-of-store-3 drop", "passed ip daddr ip-of-store-3 drop"]);
  expect(rulesOf("store-3")).toContain('heard iifname != "lo" drop');
  expect(rulesOf("node-2")).toEqual([
    ...['arrives iifname "eth0" counter', 'leaves oifname "eth0" counter'],
    ...[
      'arrives iifname "eth0" meta random & 2147483647 < 268435456 drop',
      'leaves oifname "eth0" meta random & 2147483647 < 268435456 drop',
    ],
    'arrives iifname "eth0" limit rate over 125000 bytes/second burst 65536 bytes drop',
    'leaves oifname "eth0" limit rate over 125000 bytes/second burst 65536 bytes drop',
  ]);
  const slow = { cuts: [], links: [{ host: "node-2", delayMs: 50, lossPercent: 1 }] };
  expect(delayArguments("node-2", slow).join(" ")).toBe("qdisc replace dev eth0 root netem delay 100ms");
  expect(delayArguments("node-1", slow).join(" ")).toBe("qdisc replace dev eth0 root noqueue");
  expect(networkRules("store-2", { cuts, links }, () => "")).toBe("add table inet lenj_faults; flush table inet lenj_faults");
  expect([
    healed(cuts, undefined, undefined).length,
    healed(cuts, "store-3", undefined).length,
    healed(cuts, "store-2", "store-1").length,
  ]).toEqual([0, 2, 3]);
});

it("does not take a node whose container keeps exiting for one that is powered off", () => {
  const seen = {
    containers: [container("node-1", "node-1", "restarting")],
    stores: new Map(),
    readyNodes: new Set<string>(),
    cuts: [],
    links: [],
  };
  expect(problemsOf(statusOfContainers("x", seen))).toEqual([
    "node-1 is down (exit code 0); it is restarting [process-restarting]",
    "node-1 is not Ready: `lenj doctor` may find the cause [node-not-ready]",
  ]);
});
