import { builtinResources } from "@lenj/api";
import { SeededRandom, silentLogger } from "@lenj/base";
import { eventually, ManualClock } from "@lenj/base/testing";
import { HealthChecks } from "@lenj/component-base";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { Registry } from "prom-client";
import { type APIServer, createAPIServer } from "./assembly.js";
import { MemoryStorage } from "./testing/memory-storage.js";
import { openSettings } from "./testing/settings.js";

describe("the Services of the api-servers", () => {
  let storage: MemoryStorage;
  let clock: ManualClock;
  const servers: APIServer[] = [];
  beforeEach(() => {
    storage = new MemoryStorage();
    clock = new ManualClock();
  });
  afterEach(() => Promise.all(servers.splice(0).map((server) => server.close())));

  async function start(advertiseAddress: string, grpcPort?: number): Promise<APIServer> {
    const server = await createAPIServer(
      { ...openSettings(storage), declarations: builtinResources, advertiseAddress },
      { clock, random: new SeededRandom(servers.length), logger: silentLogger, metrics: new Registry(), health: new HealthChecks() },
    );
    servers.push(server);
    server.start(6443, grpcPort);
    return server;
  }

  const list = <T>(group: string, resource: string): T[] => servers[0]?.reader.list({ group, resource }) as T[];
  const services = (): string[] =>
    list<corev1.Service>("", "services")
      .flatMap(({ metadata, spec }) =>
        (spec?.ports ?? []).map(({ name, port, targetPort }) => `${metadata?.namespace}/${metadata?.name} ${name} ${port}:${targetPort}`),
      )
      .sort();
  const slices = (): string[] =>
    list<discoveryv1.EndpointSlice>("discovery.k8s.io", "endpointslices")
      .map(({ metadata, endpoints = [], ports = [] }) =>
        [metadata?.name, ...ports.map(({ port }) => port), ...endpoints.flatMap(({ addresses }) => addresses)].join(" "),
      )
      .sort();
  const until = (observe: () => string[], ...expected: string[]): Promise<unknown> =>
    eventually(expected.join(), async () => {
      await clock.advance(1_000);
      return observe().join() === expected.join();
    });

  it("give gRPC its own Service, whose endpoints are the servers that have the port", async () => {
    await start("10.200.0.21", 6444);
    await until(slices, "kubernetes 6443 10.200.0.21", "lenj-api 6444 10.200.0.21");
    const second = await start("10.200.0.22", 6444);
    await start("10.200.0.23");
    await until(slices, "kubernetes 6443 10.200.0.21 10.200.0.22 10.200.0.23", "lenj-api 6444 10.200.0.21 10.200.0.22");
    expect(services()).toEqual(["default/kubernetes https 443:6443", "kube-system/lenj-api grpc 443:6444"]);
    await second.close();
    await until(slices, "kubernetes 6443 10.200.0.21 10.200.0.23", "lenj-api 6444 10.200.0.21");
  });

  it.each([
    ["without a gRPC port", "10.200.0.21", undefined],
    ["on loopback", "127.0.0.1", 6444],
  ])("are only upstream's for a server %s", async (_, address, grpcPort) => {
    await start(address, grpcPort);
    await until(services, "default/kubernetes https 443:6443");
    await clock.advance(10_000);
    expect((await storage.list({ prefix: "/" })).records.filter(({ key }) => /grpcleases|lenj-api/.test(key))).toEqual([]);
  });
});
