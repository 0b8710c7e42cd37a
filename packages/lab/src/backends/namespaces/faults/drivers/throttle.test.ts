import { TestServer } from "@lenj/apiserver/testing";
import { ManualClock } from "@lenj/base/testing";
import type { ApiClient } from "@lenj/client";
import { FaultKeeper } from "../../../fault-keeper.js";
import { Refusals } from "./throttle.js";

it("a refuse that fails halfway leaves no object behind, even if the api-server is down for a while", async () => {
  const server = await TestServer.start();
  let [isDown, willFail] = [false, true];
  const unlessDown = <T>(call: () => Promise<T>): Promise<T> => (isDown ? Promise.reject(new Error("connection refused")) : call());
  const client: Pick<ApiClient, "create" | "delete"> = {
    create: (resource, object) => {
      isDown ||= willFail && resource.resource === "flowschemas";
      return unlessDown(() => server.create(resource, object));
    },
    delete: (...args) => unlessDown(() => server.delete(...args)),
  };
  const refusals = new Refusals(client as ApiClient);
  const clock = new ManualClock();
  const keeper = new FaultKeeper({ clock, log: () => {} });
  const resource = { group: "flowcontrol.apiserver.k8s.io", version: "v1", resource: "prioritylevelconfigurations" };
  const levels = async (): Promise<number> => (await server.list(resource, { labelSelector: "lenj.dev/fault" })).items.length;
  const refuse = async () => ({ subject: "scheduler-1", text: await refusals.refuse("scheduler-1") });

  await expect(keeper.apply("/refuse", () => undefined, refuse)).rejects.toThrow("connection refused");
  await clock.advance(5_000);
  expect([await levels(), keeper.failures.length, refusals.list()]).toEqual([1, 1, []]);
  [isDown, willFail] = [false, false];
  while (keeper.failures.length > 0) await clock.advance(1_000);
  expect(await levels()).toBe(0);
  await server.close();
});
