import { ManualClock } from "@lenj/base/testing";
import type { KubeObject } from "../api-client.js";
import { isNotFound, isUnavailable, unavailableError } from "../errors.js";
import { resources } from "../resources.js";
import { FakeApiClient } from "./fake-api-client.js";
import { FaultyClient } from "./faulty-client.js";
import { settle } from "./settle.js";

const key = { namespace: "default", name: "a" };
const configMap: KubeObject = { metadata: key };

function setUp() {
  const clock = new ManualClock();
  const server = new FakeApiClient({ clock });
  return { clock, server, client: new FaultyClient(server, { clock }) };
}

describe("FaultyClient", () => {
  it("F1 keeps a refused call from the api-server, and does one whose answer is lost", async () => {
    const { server, client } = setUp();
    client.onCall = () => {
      throw unavailableError("connection refused");
    };
    await expect(client.create(resources.configMaps, configMap)).rejects.toThrow("connection refused");
    expect(server.objects(resources.configMaps)).toEqual([]);
    client.onCall = () => ({ isAnswerLost: true });
    expect(await client.create(resources.configMaps, configMap).catch(isUnavailable)).toBe(true);
    expect(server.objects(resources.configMaps)).toHaveLength(1);
    expect(client.calls.map(({ verb, name }) => `${verb} ${name}`)).toEqual(["create a", "create a"]);
  });

  it("holds a call back for as long as it is told, or until its user gives up", async () => {
    const { clock, server, client } = setUp();
    client.onCall = ({ verb }) => (verb === "create" ? { delayMs: 500 } : undefined);
    const stop = new AbortController();
    const creating = client.create(resources.configMaps, configMap);
    const another = client.create(resources.secrets, configMap, { signal: stop.signal });
    await settle();
    clock.advance(499);
    stop.abort(new Error("enough"));
    await expect(another).rejects.toThrow("enough");
    expect(await client.get(resources.configMaps, key).catch(isNotFound)).toBe(true);
    clock.advance(1);
    await creating;
    expect([server.objects(resources.configMaps), server.objects(resources.secrets)]).toMatchObject([[{ metadata: key }], []]);
  });

  it("breaks running watches, or ends them, and lets new ones through", async () => {
    const { server, client } = setUp();
    const watch = async (): Promise<string[]> => {
      const seen: string[] = [];
      try {
        for await (const { type } of client.watch(resources.configMaps)) seen.push(type);
        return [...seen, "end"];
      } catch (error) {
        return [...seen, (error as Error).message];
      }
    };
    for (const [reason, last] of [[unavailableError("connection reset"), "connection reset"] as const, [undefined, "end"] as const]) {
      const watching = watch();
      await settle();
      await server.create(resources.configMaps, configMap);
      await settle();
      client.breakWatches(reason);
      expect(await watching).toEqual(["ADDED", last]);
      await server.delete(resources.configMaps, key);
    }
  });
});
