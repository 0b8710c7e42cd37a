import { ManualClock } from "@lenj/base/testing";
import { ApiError } from "./errors.js";
import { Failover } from "./failover.js";
import { InterceptedClient } from "./interceptor.js";
import { resources } from "./resources.js";
import { FakeApiClient } from "./testing/fake-api-client.js";
import { FaultyClient } from "./testing/faulty-client.js";

it("asks over REST for what an extension server answers, and for nothing else", async () => {
  const clock = new ManualClock();
  const server = new FakeApiClient({ clock });
  const [grpc, rest] = [new FaultyClient(server, { clock }), new FaultyClient(server, { clock })];
  grpc.onCall = ({ resource }) => {
    if (resource !== "secrets") return undefined;
    const details = { causes: [{ reason: "ServedOverREST" }] };
    throw new ApiError({ status: "Failure", code: 406, reason: "NotAcceptable", details });
  };
  const transports = [
    { name: "gRPC", client: grpc },
    { name: "REST", client: rest },
  ];
  const client = new InterceptedClient(new Failover({ transports, server: "s", clock }));
  const object = { metadata: { name: "a", namespace: "default" } };
  await client.create(resources.secrets, object);
  await client.create(resources.configMaps, object);
  for await (const { object: seen } of client.watch(resources.secrets, { sendInitialEvents: true })) {
    expect(seen).toMatchObject(object);
    break;
  }
  expect(rest.calls.map(({ verb, resource }) => `${verb} ${resource}`)).toEqual(["create secrets", "watch secrets"]);
  await client.close();
});
