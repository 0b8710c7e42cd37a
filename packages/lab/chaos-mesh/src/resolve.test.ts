import { SeededRandom } from "@lenj/base";
import { resources } from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import type { Fault } from "@lenj/faults";
import { chaosAPIVersion as apiVersion, type Chaos, formatProblem, readChaos, resolveChaos } from "./index.js";

const client = new FakeApiClient();
const web0 = { mode: "all", selector: { pods: { shop: ["web-0"] } } };
const manifest = (kind: string, spec: object): object => ({ apiVersion, kind, spec: { ...web0, ...spec } });

function resolve(kind: string, spec: object, seed = 1): Promise<Fault[]> {
  const { resource, problems } = readChaos(manifest(kind, spec), "shop");
  expect(problems).toBeUndefined();
  return resolveChaos(resource as Chaos, { client, random: new SeededRandom(seed) });
}

const select = async (spec: object, seed?: number): Promise<string[]> =>
  (await resolve("PodChaos", { action: "pod-kill", ...spec }, seed)).map(({ target }) => target.split("/")[2] ?? "").sort();

beforeAll(async () => {
  for (const name of ["n0", "n1", "n2"])
    await client.create(resources.nodes, { metadata: { name, labels: { zone: name } }, status: { capacity: { memory: "4Gi" } } });
  for (const key of ["shop/web-0", "shop/web-1", "shop/web-2", "shop/db-0", "shop/job-0", "other/db-1"]) {
    const [namespace = "", app = "", ordinal = ""] = key.split(/[/-]/);
    await client.create(resources.pods, {
      metadata: { namespace, name: `${app}-${ordinal}`, labels: { app }, annotations: { ordinal } },
      spec: {
        nodeName: `n${ordinal}`,
        containers: [{ name: "main" }, { name: app }],
        initContainers: [{ name: "init" }, { name: "side", restartPolicy: "Always" }],
      },
      status: { phase: app === "job" ? "Succeeded" : "Running" },
    });
  }
});

describe("selection", () => {
  it.each([
    [{}, []],
    [{ containerNames: ["main", "sidee"] }, [["the container sidee (no selected pod has it)", true]]],
    [{ selector: { pods: { shop: ["web-0", "web-7"] } } }, [["pod shop/web-7 (it does not exist)", true]]],
    [{ selector: { namespaces: ["shop", "typo"] } }, [["pods in the namespace typo (none matched)", true]]],
    [{ selector: { nodes: ["n0", "n9"] } }, [["pods on n9 (none matched)", false]]],
    [{ mode: "fixed", value: "2" }, [["2 pods at once (only 1 matched)", false]]],
  ])("reports the part of %j that matches nothing", async (spec, calls) => {
    const { resource } = readChaos(manifest("PodChaos", { action: "container-kill", containerNames: ["main"], ...spec }), "shop");
    const onUnmatched = jest.fn();
    await resolveChaos(resource as Chaos, { client, random: new SeededRandom(1), onUnmatched });
    expect(onUnmatched.mock.calls).toEqual(calls);
  });

  it.each([
    [{}, "db-0,job-0,web-0,web-1,web-2"],
    [{ namespaces: ["shop", "other"], labelSelectors: { app: "db" } }, "db-0,db-1"],
    [{ expressionSelectors: [{ key: "app", operator: "NotIn", values: ["web"] }] }, "db-0,job-0"],
    [{ annotationSelectors: { ordinal: "1" } }, "web-1"],
    [{ fieldSelectors: { "metadata.name": "web-2" } }, "web-2"],
    [{ podPhaseSelectors: ["Succeeded"] }, "job-0"],
    [{ nodes: ["n1", "n2"] }, "web-1,web-2"],
    [{ nodeSelectors: { zone: "n0" } }, "db-0,job-0,web-0"],
    [{ nodes: ["n1"], nodeSelectors: { zone: "n0" } }, "db-0,job-0,web-0,web-1"],
    [{ pods: { other: ["db-1"] }, labelSelectors: { app: "web" } }, "db-1"],
  ])("%j selects %s", async (selector, names) => expect((await select({ selector })).join()).toBe(names));

  it.each([
    ["one", "", [1]],
    ["fixed", "3", [3]],
    ["fixed", "9", [4]],
    ["fixed-percent", "30", [2]],
    ["random-max-percent", "75", [1, 2, 3]],
  ])("the mode %s %s picks %j of four pods, and any of them", async (mode, value, counts) => {
    const picks = await Promise.all(
      Array.from({ length: 40 }, (_, seed) => select({ selector: { podPhaseSelectors: ["Running"] }, mode, value }, seed)),
    );
    expect(new Set(picks.map(({ length }) => length))).toEqual(new Set(counts));
    expect(new Set(picks.flat()).size).toBe(4);
  });

  it("rejects if nothing matches", async () => {
    await expect(select({ selector: { nodes: ["n9"] } })).rejects.toThrow("spec.selector matches no pod in the namespace shop");
    await expect(select({ action: "container-kill", containerNames: ["db"] })).rejects.toThrow("no selected pod has the container db");
    await expect(resolve("NetworkChaos", { action: "partition", target: web0 })).rejects.toThrow("matches no other pod");
  });
});

const everywhere = "0.0.0.0/0,::/0";
const webs = { mode: "all", selector: { labelSelectors: { app: "web" } } };

it.each<[string, object, object[]]>([
  ["PodChaos", { action: "pod-kill", gracePeriod: 0 }, [{ type: "kill", deletePod: true }]],
  ["PodChaos", { action: "container-kill", containerNames: ["init", "side"] }, [{ type: "kill", container: "side" }]],
  ["PodChaos", { action: "pod-failure" }, [{ type: "kill", hold: true }]],
  ["PodChaos", { action: "container-kill", containerNames: ["web"] }, [{ type: "kill", container: "web" }]],
  [
    "NetworkChaos",
    { action: "partition", direction: "from", target: webs, externalTargets: ["192.0.2.0/24"] },
    [{ type: "partition", direction: "in", from: "pod/shop/web-1,pod/shop/web-2,192.0.2.0/24" }],
  ],
  [
    "NetworkChaos",
    { action: "netem", delay: { latency: "1s", jitter: "0ms" }, corrupt: { corrupt: "0.5", correlation: "20" } },
    [
      { type: "delay", delayMs: 1_000, direction: "out", from: everywhere },
      { type: "loss", lossPercent: 0, corruptPercent: 0.5, correlationPercent: 20, direction: "out", from: everywhere },
    ],
  ],
  [
    "NetworkChaos",
    { action: "netem", delay: { latency: "1s" }, loss: { loss: "0" } },
    [{ type: "delay", delayMs: 1_000, direction: "out", from: everywhere }],
  ],
  [
    "NetworkChaos",
    { action: "bandwidth", bandwidth: { rate: "2mbps", limit: 9_000, buffer: 3_000 } },
    [{ type: "bandwidth", rateBits: 16e6, queueBytes: 9_000, burstBytes: 3_000, direction: "out", from: everywhere }],
  ],
  ["StressChaos", { stressors: { memory: { size: "25%", workers: 1 } } }, [{ type: "stress", memoryBytes: 2 ** 30, container: "main" }]],
  [
    "StressChaos",
    { stressors: { cpu: { workers: 2, load: 30 }, memory: { workers: 4, size: "64MB" } } },
    [{ type: "stress", cpus: 2, loadPercent: 30, memoryBytes: 64e6, container: "main" }],
  ],
  [
    "StressChaos",
    { stressors: { cpu: { workers: 1, load: 100, options: ["--cpu 2", "--timeout 600", "--hdd 1"] } } },
    [{ type: "stress", cpus: 2, loadPercent: 100, diskWriters: 1, container: "main" }],
  ],
  [
    "StressChaos",
    { stressors: { memory: { workers: 1, size: "10GB", oomScoreAdj: -1000 } } },
    [{ type: "stress", memoryBytes: 1e10, oomScoreAdj: "-1000", container: "main" }],
  ],
  [
    "IOChaos",
    { action: "fault", errno: 28, volumePath: "/data", methods: ["WRITE"] },
    [{ type: "io-fault", errorNumber: 28, volume: "/data", methods: "write", container: "main" }],
  ],
  ["TimeChaos", { timeOffset: "-1h5ns" }, [{ type: "clock-skew", skewMs: -3_600_000, container: "main" }]],
  ["DNSChaos", { action: "random", patterns: ["a.*", "b"] }, [{ type: "dns-fault", answer: "random", names: "a.*,b" }]],
  [
    "HTTPChaos",
    { target: "Request", port: 80, replace: { body: "w6Q=", queries: { a: "b&c" } }, patch: { headers: [["X", "1"]] } },
    [{ type: "http-fault", port: 80, setBody: "ä", setQuery: "a=b%26c", addHeaders: "X: 1" }],
  ],
])("%s %j gives its faults", async (kind, spec, faults) =>
  expect(await resolve(kind, spec)).toEqual(faults.map((fault) => ({ ...fault, target: "pod/shop/web-0" }))),
);

it.each<[string, object, string]>([
  ["JVMChaos", {}, "kind JVMChaos is not supported"],
  ["PodChaos", {}, "spec.action is required"],
  ["PodChaos", { action: "pod-kill", selector: { labelSelector: {} } }, "spec.selector.labelSelector is not a known field"],
  ["PodChaos", { action: "pod-kill", selector: { labelSelectors: { a: "b,c" } } }, "spec.selector has an invalid label selector"],
  ["PodChaos", { action: "pod-kill", mode: "fixed" }, "spec.value must be a number of pods"],
  ["PodChaos", { action: "pod-kill", remoteCluster: "east" }, "spec.remoteCluster is not supported"],
  ["PodChaos", { action: "pod-failure", duration: "5" }, "spec.duration must be a duration"],
  ["PodChaos", { action: "container-kill", containerNames: [] }, "spec.containerNames is required"],
  ["NetworkChaos", { action: "partition", loss: { loss: "5" } }, "spec.loss has no effect with the action partition"],
  ["NetworkChaos", { action: "loss", loss: { loss: 5 } }, "spec.loss.loss must be a number from 0 to 100 (in quotes)"],
  ["NetworkChaos", { action: "partition", externalTargets: ["db.test"] }, "spec.externalTargets[0] must be an IP address"],
  ["StressChaos", { stressors: { cpu: { workers: 1, options: ["-v"] } } }, "spec.stressors.cpu.options is not supported"],
  ["NetworkChaos", { action: "loss", loss: { loss: "5" }, direction: "both" }, "spec.direction both needs a target"],
  ["NetworkChaos", { action: "loss", loss: { loss: "5" }, direction: "from", target: web0, externalTargets: [] }, "no externalTargets"],
  ["NetworkChaos", { action: "loss", loss: { loss: " 5" } }, "spec.loss.loss must be a number"],
  ["NetworkChaos", { action: "delay", delay: { latency: "1m30s" } }, "spec.delay.latency must be one number with a unit"],
  ["NetworkChaos", { action: "delay", delay: { latency: "1s", reorder: { reorder: "5" } } }, "spec.delay.reorder.gap is required"],
  ["StressChaos", { stressors: { memory: { size: "1MB" } } }, "spec.stressors.memory.workers is required"],
  ["StressChaos", { stressors: { memory: { size: "1 MB", workers: 1 } } }, "spec.stressors.memory.size must be a size"],
  ["HTTPChaos", { target: "Request", port: 80, abort: true, method: "get" }, "spec.method must be one of GET"],
  ["HTTPChaos", { target: "Request", port: 80, patch: { queries: [["", "a"]] } }, "spec.patch.queries[0] must be a name and a value"],
  ["IOChaos", { action: "mistake", volumePath: "/data" }, "spec.action mistake is not supported"],
  ["HTTPChaos", { target: "Request", port: 80, replace: { code: 500 } }, "spec.replace.code has no effect with the target Request"],
  ["HTTPChaos", { target: "Request", port: 80, replace: { headers: { a: "1\nb: 2" } } }, "spec.replace.headers has the invalid header"],
])("%s %j is refused: %s", (kind, spec, message) =>
  expect(readChaos(manifest(kind, spec)).problems?.map(formatProblem)).toEqual([expect.stringContaining(message)]),
);

it("delays a packet between two pods that are each other's target only at its sender", async () => {
  const faults = await resolve("NetworkChaos", { ...webs, action: "delay", delay: { latency: "70ms" }, direction: "both", target: webs });
  expect(faults).toEqual(Array(3).fill(expect.objectContaining({ direction: "out" })));
});
