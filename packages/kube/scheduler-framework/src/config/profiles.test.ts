import { configurablePlugins, defaultPlugins } from "../plugins/index.js";
import { node, pod, scoresOf, snapshotOf } from "../testing/cluster.js";
import { type Profile, parseConfiguration } from "./profiles.js";

const kind = { apiVersion: "kubescheduler.config.k8s.io/v1", kind: "KubeSchedulerConfiguration" };
const read = (config: object) => parseConfiguration({ ...kind, ...config }, defaultPlugins);
const plugin = ({ plugins }: Profile, name: string) => plugins.find((candidate) => candidate.name === name);

describe("parseConfiguration()", () => {
  it("without profiles is the default scheduler", () => {
    const { profiles } = read({ podMaxBackoffSeconds: 20 });
    expect(profiles).toEqual([{ schedulerName: "default-scheduler", plugins: [...defaultPlugins], isPreempting: true }]);
    expect(read({ podMaxBackoffSeconds: 20 }).maxBackoffMs).toBe(20_000);
  });

  it("takes plugins out of one point or of all, and weighs others anew", () => {
    const [packed, bare] = read({
      profiles: [
        {
          schedulerName: "packed",
          plugins: { score: { disabled: [{ name: "NodeResourcesFit" }], enabled: [{ name: "ImageLocality", weight: 5 }] } },
        },
        {
          schedulerName: "bare",
          plugins: {
            multiPoint: { disabled: [{ name: "*" }], enabled: ["PrioritySort", "NodeName", "DefaultBinder"].map((name) => ({ name })) },
          },
        },
      ],
    }).profiles as [Profile, Profile];
    expect(plugin(packed, "NodeResourcesFit")).toMatchObject({ filter: expect.any(Function) });
    expect(plugin(packed, "NodeResourcesFit")?.score).toBeUndefined();
    expect(plugin(packed, "ImageLocality")?.weight).toBe(5);
    expect(bare.plugins.filter(({ filter }) => filter !== undefined).map(({ name }) => name)).toEqual(["NodeName"]);
    expect([packed.isPreempting, bare.isPreempting]).toEqual([true, false]);
  });

  it.each([
    [{ algorithmSource: {} }, "the configuration: algorithmSource is not supported"],
    [{ extenders: [{ urlPrefix: "ftp://x" }] }, "extenders[0].urlPrefix: must be a URL"],
    [{ extenders: [{ urlPrefix: "http://x", prioritizeVerb: "p" }] }, "extenders[0].weight: must have a positive weight"],
    [{ percentageOfNodesToScore: 101 }, "percentageOfNodesToScore: not in valid range [0-100]"],
    [{ profiles: {} }, "profiles: must be a list"],
    [{ profiles: [{ schedulerName: "a" }, { schedulerName: "a" }] }, 'profiles: schedulerName "a" is a duplicate'],
    [
      { profiles: [{ plugins: { score: { enabled: [{ name: "Nonsense" }] } } }] },
      'profiles[0].plugins.score: plugin "Nonsense" does not exist',
    ],
    [{ podMaxBackoffSeconds: "soon" }, "podMaxBackoffSeconds: must be a number of seconds greater than 0"],
    [{ kind: "Pod" }, "must be a KubeSchedulerConfiguration of kubescheduler.config.k8s.io/v1, not a Pod"],
  ])("refuses %j", (config, message) => {
    expect(() => read(config)).toThrow(message);
  });
});

it("lets a single extension point overrule multiPoint wherever it stands, and weighs an enabled plugin 1 by default", () => {
  const enabled = [{ name: "DefaultPreemption" }, { name: "TaintToleration" }];
  const plugins = { postFilter: { disabled: [{ name: "DefaultPreemption" }] }, multiPoint: { enabled }, placementScore: {} };
  const document = { apiVersion: "kubescheduler.config.k8s.io/v1", kind: "KubeSchedulerConfiguration", profiles: [{ plugins }] };
  const [profile] = parseConfiguration(document, defaultPlugins).profiles;
  expect([profile?.isPreempting, profile?.plugins.find(({ name }) => name === "TaintToleration")?.weight]).toEqual([false, 1]);
});

it.each([
  [{ profiles: [{ plugins: { multiPoint: { disabled: [{ name: "*" }] } } }] }, "queueSort: PrioritySort must be enabled"],
  [{ profiles: [{ plugins: { bind: { disabled: [{ name: "*" }] } } }] }, "bind: DefaultBinder must be enabled"],
  [{ profiles: [{ schedulerName: "a" }, {}] }, "profiles[1].schedulerName"],
  [{ profiles: [{ pluginConfig: [{ name: "DefaultPreemption" }, { name: "DefaultPreemption" }] }] }, "is a duplicate"],
  [{ podInitialBackoffSeconds: 11 }, "podMaxBackoffSeconds"],
  [{ parallelism: 0 }, "parallelism"],
])("refuses %j, with which kube-scheduler does not start", (config, text) => expect(() => read(config)).toThrow(text));

it("takes empty lists and a weight of 0 for the defaults", () => {
  expect(read({ profiles: [] })).toEqual(read({}));
  const { NodeResourcesFit: fit, NodeResourcesBalancedAllocation: balance } = configurablePlugins;
  const scoreWith = (resources: readonly object[]): unknown[] =>
    [fit?.({ scoringStrategy: { type: "LeastAllocated", resources } }, ""), balance?.({ resources }, "")].map(
      (one) => one && scoresOf(one, pod({ requests: { cpu: "100m" } }), snapshotOf([node("a")])),
    );
  const both = (weight: number): object[] => ["cpu", "memory"].map((name) => ({ name, weight }));
  expect([scoreWith([]), scoreWith(both(0))]).toEqual([scoreWith(both(1)), scoreWith(both(1))]);
});
