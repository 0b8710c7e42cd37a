import { pod } from "../testing/pod-fixtures.js";
import { PodWorker } from "./pod-worker.js";

it.each([
  ["Running", "running"],
  ["Failed", "stopping"],
] as const)("a pod to which somebody else gives the phase %s is %s", (phase, stage) => {
  const worker = new PodWorker({} as never, pod({}), () => undefined);
  worker.update({ ...pod({}), status: { phase } });
  expect(worker.stage).toBe(stage);
});
