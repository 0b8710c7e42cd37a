import { defaultPlugins } from "../plugins/index.js";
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
          plugins: { multiPoint: { disabled: [{ name: "*" }], enabled: [{ name: "NodeName" }] } },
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
    [{ profiles: [] }, "profiles: must be a list with at least one entry"],
    [{ profiles: [{}, {}] }, 'profiles: schedulerName "default-scheduler" is a duplicate'],
    [
      { profiles: [{ plugins: { score: { disabled: [{ name: "Nonsense" }] } } }] },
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
