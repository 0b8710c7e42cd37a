import { ServiceNames } from "./service-names.js";

it.each(["10-244-1-2.shop.pod", "10-244-1-2.shop.pod.cluster.local"])("resolves %s as cluster DNS does", async (host) => {
  expect(await new ServiceNames({} as never).resolve(host, "default")).toEqual(["10.244.1.2"]);
});
