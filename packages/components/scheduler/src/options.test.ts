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
