import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import { explainStartFailure } from "./start-failure.js";

it("names the run's newest warnings, the last words of a container, and a Service without endpoints", async () => {
  const client = new FakeApiClient();
  const named = (name: string) => ({ metadata: { namespace: "shop", name } });
  const event = (message: string, reason: string, atMs: number, type = "Warning") => ({
    ...named(message),
    message,
    reason,
    type,
    lastTimestamp: new Date(atMs).toISOString(),
    involvedObject: { kind: "Pod", name: "a" },
  });
  await client.seed(
    resources.events,
    event("old", "A", 0),
    event("last", "B", 9_000),
    event("second", "B", 8_000),
    event("fine", "C", 9_000, "Normal"),
    event("over", "FailedScheduling", 9_000),
  );
  const status = { containerStatuses: [{ name: "db", lastState: { terminated: { exitCode: 1 } } }] };
  await client.seed(resources.pods, { ...named("a"), spec: { nodeName: "node-1", containers: [] }, status } as never);
  await client.seed(resources.endpoints, { ...named("web"), subsets: [] as object[] }, { ...named("db"), subsets: [{}] });
  expect(await explainStartFailure("shop", 5_000, { client, clock: new ManualClock(), kubectl: async () => "FATAL: no disk" })).toMatch(
    /^\n {2}Pod a: last\n {2}pod\/shop\/a: container db logged .*no disk"\n {2}Service web has no endpoints.*$/,
  );
});
