import { pod } from "../testing/pod-fixtures.js";
import { PodWorker } from "./pod-worker.js";

const failed = { ...pod({}), status: { phase: "Failed" as const } };

it("does not run a pod that arrives in a terminal phase", () =>
  expect(new PodWorker({} as never, failed, () => undefined).stage).toBe("stopping"));

it("keeps running a pod to which somebody else gives a terminal phase", () => {
  const worker = new PodWorker({} as never, pod({}), () => undefined);
  worker.update(failed);
  expect(worker.stage).toBe("running");
});
