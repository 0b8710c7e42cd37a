import { startTestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

it("ends a request at its deadline with a body that client-go does not take for a Status", async () => {
  await using test = await startTestAssembly();
  const front = new TestFront(test, {
    authorize: (_, signal) => new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason))),
  });
  const waiting = front.request("GET", "/api/v1/configmaps?timeout=1s");
  await new Promise(setImmediate);
  await test.clock.advance(1_000);
  const { code, headers, document } = await waiting;
  expect([code, headers["content-type"]]).toEqual([504, "text/plain; charset=utf-8"]);
  expect(document).toMatchObject({ reason: "Timeout" });
  expect(document).not.toHaveProperty("kind");
});

it("gives a write 34 seconds at most", async () => {
  await using test = await startTestAssembly();
  const front = new TestFront(test, {
    authorize: (_, signal) => new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason))),
  });
  const waiting = front.request("DELETE", "/api/v1/namespaces/default/configmaps/a");
  await new Promise(setImmediate);
  await test.clock.advance(34_000);
  expect((await waiting).code).toBe(504);
});

it("says why it cannot read a timeout", async () => {
  await using test = await startTestAssembly();
  const { document } = await new TestFront(test).request("GET", "/api/v1/configmaps?timeout=x");
  expect(document).toMatchObject({ code: 400, message: 'invalid timeout specified in the request URL - time: invalid duration "x"' });
});
