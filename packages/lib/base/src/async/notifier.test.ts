import { Notifier } from "../index.js";
import { ManualClock } from "../time/manual-clock.js";

const { signal } = new AbortController();

it("ends a wait when notified, also if the notification came first", async () => {
  const notifier = new Notifier();
  const waiting = notifier.wait(new ManualClock(), undefined, signal);
  notifier.notify();
  await expect(waiting).resolves.toBeUndefined();
  notifier.notify();
  await expect(notifier.wait(new ManualClock(), undefined, signal)).resolves.toBeUndefined();
});
