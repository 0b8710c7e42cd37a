import { deriveOptions, runSimulation } from "./index.js";

it("runs the released fault names as the faults that they stand for", () => {
  const released = runSimulation({ ...deriveOptions(1), faultEveryMs: 400, faults: ["crash", "lossBurst"] });
  const current = runSimulation({ ...deriveOptions(1), faultEveryMs: 400, faults: ["kill", "loss"] });
  expect(released.traceHash).toBe(current.traceHash);
  expect(released.faults).toEqual({ crash: current.faults["kill"], lossBurst: current.faults["loss"] });
  expect(released.faults["crash"]).toBeGreaterThan(0);
});
