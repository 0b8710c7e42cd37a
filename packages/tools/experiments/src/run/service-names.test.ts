import { ManualClock } from "@lenj/base";
import { ServiceNames } from "./service-names.js";

it.each(["10-244-1-2.shop.pod", "10-244-1-2.shop.pod.cluster.local"])("resolves %s as cluster DNS does", async (host) => {
  expect(await new ServiceNames({} as never).resolve(host, "default")).toEqual(["10.244.1.2"]);
});

it.each(["db", "db-0.db"])("%s follows its pod, has no address while that is not ready, and outlasts the API", async (host) => {
  let [nowMs, endpoint]: [number, object | undefined] = [0, undefined];
  const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs });
  const list = async () =>
    endpoint ? { items: [{ addressType: "IPv4", endpoints: [{ hostname: "db-0", ...endpoint }] }] } : Promise.reject(new Error());
  const names = new ServiceNames({ clock, client: { list } } as never);
  const later = (next: object | undefined) => {
    [nowMs, endpoint] = [nowMs + 5_000, next];
    return names.resolve(host, "default");
  };
  expect(await later({ addresses: ["10.244.0.1"] })).toEqual(["10.244.0.1"]);
  expect(await later({ addresses: ["10.244.0.2"] })).toEqual(["10.244.0.2"]);
  expect(await later(undefined)).toEqual(["10.244.0.2"]);
  await expect(later({ addresses: ["10.244.0.2"], conditions: { ready: false } })).rejects.toThrow("cannot resolve");
});
