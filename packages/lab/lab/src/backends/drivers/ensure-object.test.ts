import { FakeApiClient } from "@lenj/client/testing";
import { clusterObjects } from "../../topology/cluster-objects.js";
import { ensureObject } from "./ensure-object.js";

it("adds what is missing, and on a second run asks for nothing to be created", async () => {
  const client = new FakeApiClient();
  for (const entry of clusterObjects()) await ensureObject(client, entry);
  const creates = (): number => client.calls.filter(({ verb }) => verb === "create").length;
  expect(creates()).toBe(clusterObjects().length);
  // The api-server refuses the DNS Service for its address then, which is taken: by itself.
  for (const entry of clusterObjects()) await ensureObject(client, entry);
  expect(creates()).toBe(clusterObjects().length);
});
