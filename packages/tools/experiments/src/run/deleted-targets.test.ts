import { ManualClock } from "@lenj/base";
import { watchDeletions } from "./deleted-targets.js";

it.each([
  ["rTT", "pod/shop/web"],
  ["rrr", undefined],
  ["rrT", undefined],
  ["TTT", undefined],
])("of a target that is running or Terminating as in %s, reports %s", async (states, expected) => {
  const clock = new ManualClock();
  const answers = [...states].map((state) => [
    { metadata: { namespace: "shop", name: "web", ...(state === "T" && { deletionTimestamp: "x" }) } },
  ]);
  const client = { list: async () => ({ items: answers.shift() ?? [] }) };
  const finish = watchDeletions([{ type: "pause", target: "pod/shop/web" }], { client, clock } as never);
  for (const _ of states) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(1_000);
  }
  expect(finish()).toBe(expected);
});
