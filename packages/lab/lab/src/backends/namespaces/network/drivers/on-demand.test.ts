import { Socket } from "node:net";
import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { resources } from "@lenj/client";
import { FakeApiClient, settle } from "@lenj/client/testing";
import type { ServicePort } from "../load-balancer-ports.js";
import type { Gateway } from "./gateway.js";
import { IngressOnDemand } from "./ingress.js";
import { LoadBalancerPorts } from "./load-balancer-ports.js";

const key = (name: string) => ({ namespace: "default", name });

function setUp() {
  const clock = new ManualClock();
  const client = new FakeApiClient({ clock });
  const proxy = {
    users: 0,
    ready: Promise.resolve(),
    acquire: () => {
      proxy.users += 1;
      return proxy.ready;
    },
    release: async () => {
      proxy.users -= 1;
    },
    close: async () => {},
  };
  const usersAfter = async (ms: number): Promise<number> => {
    await settle();
    clock.advance(ms);
    await settle();
    return proxy.users;
  };
  const ports = { client, clock, random: new SeededRandom(1), logger: silentLogger };
  return { client, proxy, gateway: proxy as unknown as Gateway, ports, usersAfter };
}

it("runs the ingress proxy until a minute after the last Ingress or connection", async () => {
  const { client, gateway, ports, usersAfter } = setUp();
  const ingress = new IngressOnDemand(gateway, ports);
  ingress.watch();
  expect(await usersAfter(0)).toBe(0);
  for (const name of ["a", "b"]) await client.create(resources.ingresses, { metadata: key(name) });
  await client.delete(resources.ingresses, key("a"));
  expect(await usersAfter(120_000)).toBe(1);
  await client.delete(resources.ingresses, key("b"));
  expect(await usersAfter(59_000)).toBe(1);
  const connection = new Socket();
  await ingress.locate(80, connection);
  expect(await usersAfter(120_000)).toBe(1);
  connection.emit("close");
  expect([await usersAfter(59_000), await usersAfter(1_000)]).toEqual([1, 0]);
  await client.create(resources.ingresses, { metadata: key("a") });
  expect(await usersAfter(120_000)).toBe(1);
  await ingress.close();
});

it("runs the gateway while there is a LoadBalancer Service, and tells the changes in order", async () => {
  const { client, proxy, gateway, ports, usersAfter } = setUp();
  const [balancers, told] = [new LoadBalancerPorts(gateway, ports), [] as ServicePort[]];
  balancers.attach((port) => told.push(port));
  balancers.watch();
  const service = {
    metadata: { ...key("web"), finalizers: ["service.kubernetes.io/load-balancer-cleanup"] },
    spec: { type: "LoadBalancer", clusterIP: "10.96.0.9", ports: [{ port: 80 }] },
  };
  let onReady = () => {};
  proxy.ready = new Promise((resolve) => (onReady = resolve));
  const add = async (): Promise<void> => {
    await client.create(resources.services, service);
    const body = { status: { loadBalancer: { ingress: [{ ip: "10.200.64.1" }] } } };
    await client.patch(resources.services, key("web"), { type: "merge", body }, { subresource: "status" });
  };
  const remove = async (): Promise<void> => {
    await client.delete(resources.services, key("web"));
    await client.patch(resources.services, key("web"), { type: "merge", body: { metadata: { finalizers: null } } });
  };
  await add();
  await settle();
  await remove();
  proxy.ready = Promise.resolve();
  await add();
  await settle();
  onReady();
  expect(await usersAfter(0)).toBe(1);
  expect(told.map(({ to }) => to)).toEqual(["10.96.0.9:80", undefined, "10.96.0.9:80"]);
  await remove();
  expect(await usersAfter(0)).toBe(0);
  await balancers.close();
});
