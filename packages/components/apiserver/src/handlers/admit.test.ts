import { forbidden, type KubernetesObject } from "@lenj/apimachinery";
import type { AdmissionPlugin } from "../admission/ports.js";
import { startTestAssembly } from "../testing/test-assembly.js";
import { createObject } from "./create.js";
import { patchObject } from "./patch.js";
import { replaceObject } from "./update.js";

const options = { dryRun: false, fieldManager: "tester", fieldValidation: "Strict" } as const;
const plugin = (name: string, steps: Pick<AdmissionPlugin, "admit" | "check" | "validate">): AdmissionPlugin => ({
  name,
  handles: () => true,
  ...steps,
});
const configMap = (data: Record<string, string>): KubernetesObject =>
  ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data }) as KubernetesObject;

describe("admitWrite()", () => {
  it("lets plugins put another object in place, pruned to the schema, and judges what will be stored", async () => {
    const seen: unknown[] = [];
    const webhook = plugin("Webhook", {
      admit: ({ object, replaceObject: replace }) => void replace({ ...object, data: { changed: "yes" }, unknown: 1 } as KubernetesObject),
      validate: ({ object }) => void seen.push(object),
    });
    await using test = await startTestAssembly({ plugins: [webhook] });
    const { object } = await createObject(test.handlerContext, test.call("configmaps"), configMap({ a: "1" }), options);
    expect(object).toMatchObject({ metadata: { name: "a" }, data: { changed: "yes" } });
    expect(object).not.toHaveProperty("unknown");
    expect(seen).toEqual([object]);
  });

  it("counts a patch without effect as a change if the write has given an owner a new time", async () => {
    const changes: boolean[] = [];
    const idle = plugin("Idle", {
      admit: ({ object, replaceObject: replace }) => void changes.push(replace({ ...object }), replace({ ...object })),
    });
    await using test = await startTestAssembly({ plugins: [idle] });
    await createObject(test.handlerContext, test.call("configmaps"), configMap({ a: "1", b: "1" }), options);
    for (const data of [{ a: "1", b: "1" }, { a: "2", b: "1" }, { a: "2" }])
      await replaceObject(test.handlerContext, test.call("configmaps", { name: "a" }), configMap(data), options);
    expect(changes).toEqual([true, false, false, false, true, false, false, false]);
  });

  it("counts no change for an apply that owns nothing", async () => {
    const changes: boolean[] = [];
    const idle = plugin("Idle", { admit: ({ object, replaceObject: replace }) => void changes.push(replace({ ...object })) });
    await using test = await startTestAssembly({ plugins: [idle] });
    const patch = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" } };
    await patchObject(test.handlerContext, test.call("configmaps", { name: "a" }), {
      type: "apply",
      patch,
      text: "",
      force: false,
      options,
    });
    expect(changes).toEqual([false]);
  });

  it("puts the errors of a plugin's check before those of the kind", async () => {
    const check = () => Promise.resolve([forbidden("data", "not here")]);
    await using test = await startTestAssembly({ plugins: [plugin("Checker", { check })] });
    const created = createObject(test.handlerContext, test.call("configmaps"), { metadata: { name: "A" } }, options);
    await expect(created).rejects.toMatchObject({ status: { details: { causes: [{ field: "data" }, { field: "metadata.name" }] } } });
  });

  it("needs a few attempts for each of many concurrent updates", async () => {
    let attempts = 0;
    await using test = await startTestAssembly({ plugins: [plugin("Counter", { admit: () => void attempts++ })] });
    await createObject(test.handlerContext, test.call("configmaps"), configMap({}), options);
    const write = (a: number) =>
      replaceObject(test.handlerContext, test.call("configmaps", { name: "a" }), configMap({ a: String(a) }), options);
    await Promise.all(Array.from({ length: 40 }, (_, index) => write(index)));
    expect(attempts).toBeLessThan(4 * 40);
  });

  it("runs all plugins once more when one asks for it, and never a third time", async () => {
    const rounds: string[] = [];
    const first = plugin("First", { admit: ({ isReinvocation }) => void rounds.push(`first ${isReinvocation}`) });
    const second = plugin("Second", {
      admit: ({ isReinvocation, requestReinvocation }) => {
        rounds.push(`second ${isReinvocation}`);
        requestReinvocation();
      },
    });
    await using test = await startTestAssembly({ plugins: [first, second] });
    await createObject(test.handlerContext, test.call("configmaps"), configMap({}), options);
    expect(rounds).toEqual(["first false", "second false", "first true", "second true"]);
  });

  it("keeps an owner that was named twice once, and says so", async () => {
    await using test = await startTestAssembly();
    const owner = { apiVersion: "v1", kind: "Pod", name: "p", uid: "u-1" };
    const call = test.call("configmaps", { name: "a" });
    await createObject(test.handlerContext, test.call("configmaps"), configMap({}), options);
    const owned = { metadata: { name: "a", ownerReferences: [owner, { ...owner }] } };
    const { state } = await replaceObject(test.handlerContext, call, owned, options);
    expect(state.object.metadata?.ownerReferences).toEqual([owner]);
    expect(call.warnings.texts[0]).toContain("duplicate UID(s) observed: u-1");
  });
});
