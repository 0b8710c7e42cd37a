import { ManualClock } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { watchExits } from "./signalled.js";

const fault: Fault = { type: "kill", target: "pod/shop/web", signal: "SIGTERM" };
const at = (second: number): string => new Date(second * 1_000).toISOString();
const exited = (containerID: string, second: number) => ({ lastState: { terminated: { containerID, finishedAt: at(second) } } });
const podOf = (status: object, metadata = {}) => ({
  metadata: { uid: "1", ...metadata },
  spec: { nodeName: "node-1" },
  status: { containerStatuses: [{ name: "web", ...status }] },
});
const deleted = { deletionTimestamp: at(43), deletionGracePeriodSeconds: 30 };

// The signal is sent at 10.5 s, and a rival at 13.2 s. The API has yet to show the container that runs since the exit at 2 s.
it.each<[string, object, Fault | undefined, RegExp]>([
  ["an exit at once", podOf(exited("b", 10)), undefined, /^hit$/],
  ["an exit after its hold", podOf(exited("b", 21)), undefined, /never held down/],
  ["no exit", podOf(exited("a", 2)), undefined, /no container exited within 35.0 s/],
  ["an earlier exit that is reported late", podOf(exited("b", 9)), undefined, /no container exited/],
  ["an exit before another kill", podOf(exited("b", 11)), { type: "kill", target: fault.target }, /^hit$/],
  ["an exit by another kill", podOf(exited("b", 13)), { type: "kill", target: fault.target }, /another fault/],
  ["an exit beside the kill of a sidecar", podOf(exited("b", 13)), { type: "kill", target: fault.target, container: "logs" }, /^hit$/],
  ["an exit by a power-off", podOf(exited("b", 14)), { type: "power-off", target: "node-1" }, /another fault/],
  ["an exit by a deletion", podOf(exited("b", 14), deleted), undefined, /a deletion/],
  ["a new pod of that name", podOf({}, { uid: "2" }), undefined, /was deleted/],
])("judges a signal that is followed by %s", async (_, after, rival, outcome) => {
  const [clock, pods] = [new ManualClock(), [podOf(exited("a", 2))]];
  const requested = [{ fault, wallMs: 10_500 }, ...(rival ? [{ fault: rival, wallMs: 13_200 }] : [])];
  const ports = { clock, client: { get: async () => pods.shift() ?? after } };
  const findMiss = await watchExits([fault], ports as never, { signalled: new Set(), requested }, new AbortController().signal, 10_000);
  let result: string | undefined;
  void findMiss().then((miss) => (result = miss ?? "hit"));
  while (result === undefined) await new Promise(setImmediate).then(() => clock.advance(1_000));
  expect(result).toMatch(outcome);
});

it.each([
  [{ target: "pod/shop/deaf" }, /^on pod\/shop\/deaf, no container exited/],
  [{ target: "pod/other/web", container: "web,logs" }, /container logs did not exit/],
])("names the part of a selection that ignores the signal: %j", async (part, reason) => {
  const [clock, faults] = [new ManualClock(), [fault, { ...fault, ...part }]];
  let status = {};
  const ports = { clock, client: { get: async (_: unknown, { name }: { name: string }) => podOf(name === "web" ? status : {}) } };
  const requested = faults.map((one) => ({ fault: one, wallMs: 10_500 }));
  const findMiss = await watchExits(faults, ports as never, { signalled: new Set(), requested }, new AbortController().signal);
  status = exited("b", 11);
  let result: string | undefined;
  void findMiss().then((miss) => (result = miss ?? "hit"));
  while (result === undefined) await new Promise(setImmediate).then(() => clock.advance(1_000));
  expect(result).toMatch(reason);
});
