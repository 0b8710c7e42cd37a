import { EventLoop } from "@lenj/virtual-world";
import { Call, Delivery, VirtualProcess } from "./simulation.js";

it("still delivers calls and messages after their delay", async () => {
  const loop = new EventLoop(1);
  const process = new VirtualProcess(loop);
  const call = new Call<number>(process, () => 5, undefined);
  call.send(() => call.answer(Promise.resolve(loop.nowMs)));
  const delivery = new Delivery<string>(process, () => 7);
  delivery.send("first");
  const received = Promise.all([call.result, delivery[Symbol.asyncIterator]().next()]).then((all) => [...all, loop.nowMs]);
  await loop.runSettledUntil(100, () => false);
  expect(await received).toEqual([5, { done: false, value: "first" }, 10]);
});
