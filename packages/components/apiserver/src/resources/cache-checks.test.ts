import { builtinResources } from "@lenj/api";
import { SeededRandom, silentLogger } from "@lenj/base";
import { HealthChecks } from "@lenj/component-base";
import { Registry } from "prom-client";
import { startTestAssembly } from "../testing/test-assembly.js";
import { runCacheChecks } from "./cache-checks.js";

it("counts a cache that equals the store as a success, and one that lacks an object as a failure", async () => {
  await using test = await startTestAssembly({ declarations: builtinResources });
  const { clock, handlerContext, writer } = test;
  const [metrics, stop] = [new Registry(), new AbortController()];
  for (const resource of ["configmaps", "secrets"])
    await writer.create({ group: "", resource }, "default", { metadata: { name: "a" } }, stop.signal);
  await test.caughtUp();
  handlerContext.resources().find("", "v1", "secrets")?.store?.cache.reset([], test.storage.revision);
  const context = { clock, metrics, logger: silentLogger, random: new SeededRandom(1), health: new HealthChecks() };
  const running = runCacheChecks(handlerContext.resources, context, stop.signal);
  clock.advance(300_000);
  await new Promise((resolve) => setImmediate(resolve));
  const text = await metrics.metrics();
  expect(text).toContain('resource="configmaps",status="success"} 1');
  expect(text.match(/resource="\w+",status="(failure|error)"/g)).toEqual(['resource="secrets",status="failure"']);
  stop.abort();
  await running;
});
