import { container, pod } from "../../testing/pod-fixtures.js";
import { containerSettings, oomScoreAdj } from "./cgroup.js";

it("gives a container whose limit is zero the limit of its pod", () => {
  const app = container("app", { resources: { limits: { cpu: "0", memory: "0" } } });
  const around = pod({ containers: [app], resources: { limits: { cpu: "1", memory: "1Ki" } } });
  expect(containerSettings(app, around)).toMatchObject({ cpuQuotaUs: 100_000, memoryLimitBytes: 1024 });
});

it("divides the rest of a pod's memory request among its init containers too", () => {
  const app = container("app");
  const initContainers = [container("init", { resources: { requests: { memory: "200" } } })];
  expect(oomScoreAdj(pod({ containers: [app], initContainers, resources: { requests: { memory: "600" } } }), app, 1000)).toBe(800);
});
