import { getEventListeners } from "node:events";
import { abortable, unlessAborted, whenAborted } from "./abort.js";

it("cancels the wait, and rejects with the signal's reason", async () => {
  const [controller, cancel] = [new AbortController(), jest.fn()];
  const waiting = abortable(controller.signal, () => cancel);
  controller.abort("why");
  await expect(waiting).rejects.toBe("why");
  expect(cancel).toHaveBeenCalledTimes(1);
  await whenAborted(controller.signal);
});

it("does not begin after an abort, and ignores the failure of work that nobody waits for", async () => {
  const begin = jest.fn();
  await expect(abortable(AbortSignal.abort("why"), begin)).rejects.toBe("why");
  expect(begin).not.toHaveBeenCalled();
  await expect(unlessAborted(Promise.reject(new Error("late")), AbortSignal.abort("why"))).rejects.toBe("why");
});

it("leaves no listener on a signal that outlives the wait", async () => {
  const { signal } = new AbortController();
  expect(await abortable<number>(signal, (resolve) => resolve(1))).toBe(1);
  await expect(unlessAborted(Promise.reject(new Error("failed")), signal)).rejects.toThrow("failed");
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
