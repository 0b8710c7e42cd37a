import type { KubernetesObject } from "@lenj/apimachinery";
import type { AdmissionPlugin } from "../admission/ports.js";
import { startTestAssembly } from "../testing/test-assembly.js";
import { createObject } from "./create.js";
import { replaceObject } from "./update.js";

const options = { dryRun: false, fieldManager: "tester", fieldValidation: "Strict" } as const;
const plugin = (name: string, steps: Pick<AdmissionPlugin, "admit" | "validate">): AdmissionPlugin => ({
  name,
  handles: () => true,
  ...steps,
});
const configMap = (data: Record<string, string>): KubernetesObject => ({ metadata: { name: "a" }, data }) as KubernetesObject;

describe("admitWrite()", () => {
  it("lets plugins put another object in place, pruned to the schema, and judges what will be stored", async () => {
    const seen: unknown[] = [];
    const webhook = plugin("Webhook", {
      admit: ({ object, replaceObject: replace }) => replace({ ...object, data: { changed: "yes" }, unknown: 1 } as KubernetesObject),
      validate: ({ object }) => void seen.push(object),
    });
    await using test = await startTestAssembly({ plugins: [webhook] });
    const { object } = await createObject(test.handlerContext, test.call("configmaps"), configMap({ a: "1" }), options);
    expect(object).toMatchObject({ metadata: { name: "a" }, data: { changed: "yes" } });
    expect(object).not.toHaveProperty("unknown");
    expect(seen).toEqual([object]);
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
