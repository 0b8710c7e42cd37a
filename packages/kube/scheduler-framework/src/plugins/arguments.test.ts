// What the configuration file says to plugins, in the form of kube-scheduler's.
import type { corev1 } from "@lenj/proto/k8s";
import { parseConfiguration } from "../config/profiles.js";
import type { Plugin } from "../core/framework.js";
import { node, pod, reasonsOf, scoresOf, snapshotOf } from "../testing/cluster.js";
import { configurablePlugins, defaultPlugins } from "./index.js";

const read = (...pluginConfig: readonly { readonly name: string; readonly args: object }[]) => {
  const kind = { apiVersion: "kubescheduler.config.k8s.io/v1", kind: "KubeSchedulerConfiguration" };
  const [profile] = parseConfiguration(
    { ...kind, profiles: [{ pluginConfig }] },
    { available: defaultPlugins, configurable: configurablePlugins },
  ).profiles;
  return {
    candidates: profile?.candidates,
    plugin: (name: string) => profile?.plugins.find((plugin) => plugin.name === name) as Plugin,
  };
};
const zone = (name: string) => ({ labels: { zone: name } });
const requiring = (kind: "podAffinity" | "podAntiAffinity", app: string): corev1.Pod =>
  pod({
    spec: {
      affinity: {
        [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: "zone", labelSelector: { matchLabels: { app } } }] },
      },
    },
  });

it("takes the arguments that kube-scheduler writes down as its defaults", () => {
  const resources = [
    { name: "cpu", weight: 1 },
    { name: "memory", weight: 1 },
  ];
  const { candidates } = read(
    { name: "DefaultPreemption", args: { minCandidateNodesAbsolute: 100, minCandidateNodesPercentage: 10 } },
    { name: "DynamicResources", args: { bindingTimeout: "10m0s", filterTimeout: "10s" } },
    { name: "InterPodAffinity", args: { hardPodAffinityWeight: 1, ignorePreferredTermsOfExistingPods: false } },
    { name: "NodeAffinity", args: {} },
    { name: "NodeResourcesBalancedAllocation", args: { resources } },
    { name: "NodeResourcesFit", args: { scoringStrategy: { resources, type: "LeastAllocated" } } },
    { name: "PodTopologySpread", args: { defaultingType: "System" } },
    { name: "VolumeBinding", args: { bindTimeoutSeconds: 600 } },
  );
  expect(candidates).toEqual({ minPercentage: 10, minAbsolute: 100 });
});

it("NodeAffinity: what is added holds for every pod", () => {
  const only = { nodeSelectorTerms: [{ matchExpressions: [{ key: "zone", operator: "In", values: ["a", "b"] }] }] };
  const preferred = [{ weight: 5, preference: { matchExpressions: [{ key: "zone", operator: "In", values: ["b"] }] } }];
  const addedAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: only,
    preferredDuringSchedulingIgnoredDuringExecution: preferred,
  };
  const plugin = read({ name: "NodeAffinity", args: { addedAffinity } }).plugin("NodeAffinity");
  const nodes = snapshotOf(["a", "b", "c"].map((name) => node(name, zone(name))));
  expect(reasonsOf(plugin, pod(), nodes)).toEqual({ c: ["node(s) didn't match scheduler-enforced node affinity"] });
  expect(scoresOf(plugin, pod(), nodes)).toEqual({ a: 0, b: 100, c: 0 });
});

it("InterPodAffinity: a placed pod that requires this one's company counts as much as is said", () => {
  const nodes = snapshotOf([node("near", { ...zone("a"), pods: [requiring("podAffinity", "web")] }), node("other", zone("b"))]);
  const about = pod({ labels: { app: "web" } });
  const scores = (args: object) => scoresOf(read({ name: "InterPodAffinity", args }).plugin("InterPodAffinity"), about, nodes);
  expect(scores({ hardPodAffinityWeight: 50 })).toEqual({ near: 100, other: 0 });
  expect(scores({ hardPodAffinityWeight: 0 })).toBe("skip");
  expect(scores({ ignorePreferredTermsOfExistingPods: true })).toBe("skip");
});

it("NodeResourcesBalancedAllocation: weighs the resources that are named", () => {
  const args = { resources: [{ name: "cpu" }, { name: "memory" }, { name: "example.com/gpu" }] };
  const plugin = read({ name: "NodeResourcesBalancedAllocation", args }).plugin("NodeResourcesBalancedAllocation");
  const nodes = snapshotOf([
    node("even", { allocatable: { "example.com/gpu": "2" } }),
    node("scarce", { allocatable: { "example.com/gpu": "1" } }),
  ]);
  const requests = { cpu: "500m", memory: "500Mi", "example.com/gpu": "1" };
  // The deviation of 0.5, 0.5 and 1 is 0.236.
  expect(scoresOf(plugin, pod({ requests }), nodes)).toEqual({ even: 75, scarce: 63 });
});

it("PodTopologySpread: pods without constraints get those of the list, also hard ones", () => {
  const args = { defaultingType: "List", defaultConstraints: [{ topologyKey: "zone", maxSkew: 1, whenUnsatisfiable: "DoNotSchedule" }] };
  const plugin = read({ name: "PodTopologySpread", args }).plugin("PodTopologySpread");
  const owned: corev1.Pod = pod({ labels: { app: "web" } });
  const nodes = {
    ...snapshotOf([node("full", { ...zone("a"), pods: [owned] }), node("free", zone("b"))]),
    ownerSelector: (about: corev1.Pod) => (about === owned ? { matchLabels: { app: "web" } } : undefined),
  };
  expect(reasonsOf(plugin, owned, nodes)).toEqual({ full: ["node(s) didn't match pod topology spread constraints"] });
  // Alone it belongs to nothing that could be spread.
  expect(reasonsOf(plugin, pod(), nodes)).toEqual({});
});

it.each([
  ["DefaultPreemption", { minCandidateNodesPercentage: 101 }, "minCandidateNodesPercentage: not in valid range [0, 100]"],
  ["InterPodAffinity", { hardPodAffinityWeight: 101 }, "hardPodAffinityWeight: not in valid range [0, 100]"],
  ["NodeAffinity", { addedAffinity: { required: {} } }, "addedAffinity: required is not supported"],
  [
    "NodeAffinity",
    {
      addedAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [{ key: "a", operator: "in" }] }] },
      },
    },
    'nodeSelectorTerms[0].matchExpressions[0].operator: Unsupported value: "in"',
  ],
  ["NodeResourcesBalancedAllocation", { resources: [{ name: "cpu", weight: 2 }] }, "resources[0].weight: must be 1"],
  ["PodTopologySpread", { defaultConstraints: [{}] }, 'defaultingType: "System" when .defaultConstraints are not empty'],
  [
    "PodTopologySpread",
    { defaultingType: "List", defaultConstraints: [{ maxSkew: 1 }] },
    "defaultConstraints[0].topologyKey: can not be empty",
  ],
  ["VolumeBinding", { bindTimeoutSeconds: -1 }, "bindTimeoutSeconds: should not be a negative value"],
  ["ImageLocality", {}, 'profiles[0].pluginConfig[0].name: "ImageLocality" takes no arguments here'],
])("refuses %s with %j", (name, args, message) => {
  expect(() => read({ name, args })).toThrow(message);
});
