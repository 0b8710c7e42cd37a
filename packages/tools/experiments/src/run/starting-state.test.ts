import { ManualClock } from "@lenj/base/testing";
import { awaitHealthy, listHealthy } from "./starting-state.js";

it("waits for the workloads that were healthy at first, and for no others", async () => {
  const ready = new Set(["db"]);
  const podOf = (name: string) => ({
    metadata: { name, namespace: "default", uid: name },
    spec: { containers: [] },
    status: { phase: "Running", conditions: [{ type: "Ready", status: ready.has(name) ? "True" : "False" }] },
  });
  const warning = {
    type: "Warning",
    reason: "BackOff",
    message: "Back-off restarting",
    lastTimestamp: "2099-01-01T00:00:00Z",
    involvedObject: { kind: "Pod", name: "db" },
  };
  const list = async ({ resource }: { resource: string }) => ({
    items: resource === "pods" ? ["db", "broken"].map(podOf) : resource === "events" ? [warning] : [],
  });
  const ports = { client: { list } as never, clock: new ManualClock(), kubectl: undefined as never };
  const names = await listHealthy(ports);
  const wait = () => awaitHealthy(names, ports, { withinMs: 0, signal: new AbortController().signal });
  await wait();
  ready.clear();
  await expect(wait()).rejects.toThrow(
    /not as healthy as before the first run: after 0\S* s, pod default\/db has 0 of 1 pods Ready\. .*\n {2}Pod db: Back-off restarting/,
  );
});
