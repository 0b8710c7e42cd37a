import { ManualClock } from "@lenj/base";
import { needsContainer, selectWithDownPods } from "./down-pods.js";

const items = Object.entries({
  up: { phase: "Running", podIP: "10.0.0.1", containerStatuses: [{ state: { running: {} } }] },
  down: { phase: "Running", podIP: "10.0.0.2", containerStatuses: [{ state: { waiting: {} } }] },
  new: { phase: "Pending" },
  done: { phase: "Succeeded", podIP: "10.0.0.3" },
}).map(([name, status]) => ({ metadata: { namespace: "n", name }, status }));

it.each([
  [{ type: "partition" }, { pick: "all" }, "down,up", "new"],
  [{ type: "kill", hold: true }, { pick: "100%" }, "down,up", "new"],
  [{ type: "kill" }, { pick: "all" }, "up", "down,new"],
  [{ type: "io-fault" }, { pick: "all" }, "up", "down,new"],
  [{ type: "partition" }, { pick: "all", where: ["true"] }, "up", "down,new"],
  [{ type: "partition" }, {}, "up", ""],
])("%j on %j takes %j and skips %j", async (fault, selection, ...expected) => {
  const ports = { lab: { selectPods: async () => ["pod/n/up"] }, client: { list: async () => ({ items }) }, clock: new ManualClock() };
  const { names, skipped } = await selectWithDownPods(selection, needsContainer(fault as never), ports as never);
  expect([names, skipped].map((list) => list.join().replaceAll("pod/n/", ""))).toEqual(expected);
});
