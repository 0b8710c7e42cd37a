import { startTestMachine, type TestMachine } from "./index.js";

it("startTestMachine() and `machine` still work", async () => {
  await using test: TestMachine = await startTestMachine();
  expect(test.machine).toBe(test.handlerContext);
  expect(test.machine.resources().all.length).toBeGreaterThan(0);
});
