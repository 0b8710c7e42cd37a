import { builtinResources } from "@lenj/api";
import { SeededRandom, silentLogger } from "@lenj/base";
import { eventually, ManualClock } from "@lenj/base/testing";
import { HealthChecks } from "@lenj/component-base";
import { Registry } from "prom-client";
import { createAPIServer } from "./assembly.js";
import { rolesHook } from "./auth/rbac/bootstrap.js";
import { MemoryStorage } from "./testing/memory-storage.js";
import { openAuth, openSettings } from "./testing/settings.js";

it("writes nothing at a restart, so it becomes ready although admission refuses every write", async () => {
  const storage = new MemoryStorage();
  const run = async (enabled: string[]) => {
    const health = new HealthChecks();
    const server = await createAPIServer(
      {
        ...openSettings(storage),
        declarations: builtinResources,
        isFair: true,
        admission: { ...openSettings(storage).admission, enabled },
        createAuth: async () => ({ ...openAuth, hooks: [rolesHook] }),
      },
      { clock: new ManualClock(), random: new SeededRandom(1), logger: silentLogger, metrics: new Registry(), health },
    );
    server.start(443);
    const schemas = () => server.reader.list({ group: "flowcontrol.apiserver.k8s.io", resource: "flowschemas" });
    await eventually("the start", async () => !(await health.report("healthz")).text.includes("[-]poststarthook"));
    await eventually("the statuses", () => schemas().every((schema) => JSON.stringify(schema).includes("and it exists")));
    await eventually("the caches", () => server.freshness.revision >= storage.revision);
    const objects = [...schemas(), ...server.reader.list({ group: "rbac.authorization.k8s.io", resource: "clusterroles" })];
    await server.close();
    return objects.map(({ metadata }) => `${metadata?.name}@${metadata?.resourceVersion}`);
  };
  const first = await run([]);
  expect(first.length).toBeGreaterThan(50);
  expect(await run(["AlwaysDeny"])).toEqual(first);
});
