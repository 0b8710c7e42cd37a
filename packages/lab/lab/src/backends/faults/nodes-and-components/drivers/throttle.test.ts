import { TestServer } from "@lenj/apiserver/testing";
import { ManualClock } from "@lenj/base/testing";
import type { ApiClient } from "@lenj/client";
import { FaultKeeper } from "../../../../api/fault-keeper.js";
import { Throttles } from "./throttle.js";

it("a throttle that fails halfway leaves no object behind, even if the api-server is down for a while", async () => {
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
  const throttles = new Throttles(client as ApiClient);
  const clock = new ManualClock();
  const keeper = new FaultKeeper(clock, () => {});
  const resource = { group: "flowcontrol.apiserver.k8s.io", version: "v1", resource: "prioritylevelconfigurations" };
  const levels = async (): Promise<number> => (await server.list(resource, { labelSelector: "lenj.dev/fault" })).items.length;
  const subject = "scheduler-1";
  const handler = { inject: () => throttles.add(subject), clear: () => throttles.remove(subject) };

  await expect(keeper.apply({ type: "throttle", target: subject }, handler, {})).rejects.toThrow("connection refused");
  await clock.advance(5_000);
  expect([await levels(), keeper.failures.length, keeper.faults[0]?.clearError]).toEqual([1, 1, "connection refused"]);
  [isDown, willFail] = [false, false];
  while (keeper.failures.length > 0) await clock.advance(1_000);
  expect(await levels()).toBe(0);
  await server.close();
});
