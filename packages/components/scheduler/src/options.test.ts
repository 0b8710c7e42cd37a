import { configure, type SchedulerOptions, schedulerFlags } from "./options.js";

const flags = { kubeApiQps: 5, kubeApiBurst: schedulerFlags["kube-api-burst"].default, config: "" } as SchedulerOptions;
const rateWith = (text: string): unknown =>
  configure({ ...flags, config: "file" }, () => `apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n${text}`)
    .settings.requestRate;

it("takes the request rate from the flags, or only from the configuration file if there is one", () => {
  expect(configure(flags, () => "").settings.requestRate).toEqual({ qps: 5, burst: 100 });
  expect(rateWith("")).toBeUndefined();
  expect(rateWith("clientConnection: {burst: 7}")).toEqual({ qps: 50, burst: 7 });
  expect(() => rateWith("clientConnection: {burst: -1}")).toThrow("clientConnection.burst: must be non-negative");
});

describe("a configuration file", () => {
  const read = (more: object) => () => {
    const document = { apiVersion: "kubescheduler.config.k8s.io/v1", kind: "KubeSchedulerConfiguration", ...more };
    return configure({ config: "file", kubeconfig: "" } as SchedulerOptions, () => JSON.stringify(document));
  };
  const fit = (args: object): object => ({ profiles: [{ pluginConfig: [{ name: "NodeResourcesFit", args }] }] });
  const requestedToCapacityRatio = { shape: [{}, { utilization: 100, score: 10 }] };

  it.each([
    { profiles: [{ plugins: { filter: { disabled: [{ name: "EBSLimits" }] } } }] },
    fit({ scoringStrategy: { type: "RequestedToCapacityRatio", requestedToCapacityRatio } }),
  ])("may be %j", (more) => expect(read(more)).not.toThrow());

  it.each([
    [{ leaderElection: { resourceLock: "endpoints" } }, "resourceLock"],
    [fit({ scoringStrategy: {} }), "scoringStrategy.type"],
    [fit({ scoringStrategy: { type: "MostAllocated", requestedToCapacityRatio } }), "must be nil"],
    [fit({ ignoredResourceGroups: ["example.com/a"] }), "ignoredResourceGroups"],
    [{ extenders: [{ urlPrefix: "http://a.test", managedResources: [{ name: "kubernetes.io/a" }] }] }, "extended resource"],
  ])("must not be %j", (more, message) => expect(read(more)).toThrow(message));
});
