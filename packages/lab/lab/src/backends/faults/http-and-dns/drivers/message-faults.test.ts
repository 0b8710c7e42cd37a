import { applyFaults } from "./message-faults.js";

it.each(["text/event-stream; charset=utf-8", "application/grpc+proto"])("a patch does not wait for the end of %s", async (type) => {
  const message = { method: "GET", url: "/", code: 200, headers: [["Content-Type", type] as [string, string]] };
  const [read, onHit] = [jest.fn(), jest.fn()];
  expect(await applyFaults(message, { [Symbol.asyncIterator]: read }, [{ port: 80, patchBody: "{}", onHit }])).toEqual(message);
  expect([...read.mock.calls, ...onHit.mock.calls]).toEqual([]);
});
