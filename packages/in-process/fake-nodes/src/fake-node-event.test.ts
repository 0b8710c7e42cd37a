import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import { fakeNodeEvent } from "./fake-node-event.js";
import { NodeWatch } from "./node-watch.js";

it("warns a pod that did not ask for a fake node, and says how to avoid such nodes", () => {
  expect(fakeNodeEvent({}, "n1")).toMatchObject({
    type: "Warning",
    message: expect.stringMatching(/no container really runs.*DoesNotExist/),
  });
  expect(fakeNodeEvent({ spec: { containers: [], nodeSelector: { "lenj.dev/fake": "true" } } }, "n1").type).toBe("Normal");
});

it("does not count a fake node as a real node", async () => {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const watch = new NodeWatch({ client, clock, random: new SeededRandom(1), logger: silentLogger });
  const after = async (write: Promise<unknown>): Promise<boolean> => {
    await write;
    await settle();
    return watch.hasRealNodes;
  };
  await watch.whenSynced(new AbortController().signal);
  expect(await after(client.create(resources.nodes, { metadata: { name: "fake", labels: { "lenj.dev/fake": "true" } } }))).toBe(false);
  expect(await after(client.create(resources.nodes, { metadata: { name: "real" } }))).toBe(true);
  expect(await after(client.delete(resources.nodes, { name: "real" }))).toBe(false);
  await watch.close();
});
