import { podProblemsOf } from "./pod-problems.js";

it("counts failed and stuck pods against the lab's health, and no others", () => {
  const healthy = (["ready", "starting", "done"] as const).map((state) => ({ state, trouble: "" }));
  expect(podProblemsOf([...healthy, { state: "ending", trouble: "ErrImagePull" }])).toEqual([]);
  expect(podProblemsOf([...healthy, { state: "running", trouble: "CrashLoopBackOff" }, { state: "failed", trouble: "" }])).toEqual([
    "2 pods have failed or are stuck",
  ]);
});
