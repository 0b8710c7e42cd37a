// Resources that are served in two versions: one set of objects, whichever version a client speaks.
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterEach(() => test.close());

const v1 = "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers";
const v2 = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };

interface Autoscaler {
  readonly apiVersion: string;
  readonly metadata: { readonly name: string; readonly annotations?: Record<string, string>; readonly generation?: number };
  readonly spec: Record<string, unknown>;
  readonly status?: Record<string, unknown>;
}

const send = async (method: string, url: string, body?: object, headers: Record<string, string> = {}): Promise<Autoscaler> => {
  const { code, document } = await front.request(method, url, { ...(body && { body }), headers });
  expect([code, (document as { message?: string }).message]).toEqual([method === "POST" ? 201 : 200, undefined]);
  await test.caughtUp();
  return document;
};

describe("an autoscaler", () => {
  it("written as v1 is read as v2, and the other way round", async () => {
    const made = await send("POST", v1, {
      metadata: { name: "a" },
      spec: { scaleTargetRef, maxReplicas: 3, targetCPUUtilizationPercentage: 50 },
    });
    expect(made).toMatchObject({ apiVersion: "autoscaling/v1", spec: { minReplicas: 1, targetCPUUtilizationPercentage: 50 } });
    const cpu = { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } };
    expect(await send("GET", `${v2}/a`)).toMatchObject({
      apiVersion: "autoscaling/v2",
      spec: { scaleTargetRef, maxReplicas: 3, metrics: [cpu] },
    });
    await send("PATCH", `${v2}/a`, { spec: { maxReplicas: 5 } }, { "content-type": "application/merge-patch+json" });
    expect((await send("GET", `${v1}/a`)).spec).toEqual({
      scaleTargetRef,
      minReplicas: 1,
      maxReplicas: 5,
      targetCPUUtilizationPercentage: 50,
    });
  });

  it("keeps what v1 has no field for in annotations, and takes it from there", async () => {
    const metrics = [
      { type: "Pods", pods: { metric: { name: "rps" }, target: { type: "AverageValue", averageValue: "10" } } },
      { type: "Resource", resource: { name: "memory", target: { type: "AverageValue", averageValue: "1Gi" } } },
    ];
    const behavior = { scaleDown: { stabilizationWindowSeconds: 60 } };
    const made = await send("POST", v2, {
      metadata: { name: "b", annotations: { own: "1" } },
      spec: { scaleTargetRef, maxReplicas: 3, metrics, behavior },
    });
    const old = await send("GET", `${v1}/b`);
    expect(old.spec).toEqual({ scaleTargetRef, minReplicas: 1, maxReplicas: 3 });
    expect(JSON.parse(old.metadata.annotations?.["autoscaling.alpha.kubernetes.io/metrics"] ?? "")).toEqual([
      { type: "Pods", pods: { metricName: "rps", targetAverageValue: "10" } },
      { type: "Resource", resource: { name: "memory", targetAverageValue: "1Gi" } },
    ]);
    expect(old.metadata.annotations?.["autoscaling.alpha.kubernetes.io/behavior"]).toContain(
      '"ScaleDown":{"StabilizationWindowSeconds":60,"SelectPolicy":"Max"',
    );
    await send("PUT", `${v1}/b`, { ...old, spec: { ...old.spec, maxReplicas: 4 } });
    const after = await send("GET", `${v2}/b`);
    expect(after.spec).toEqual({ ...made.spec, maxReplicas: 4 });
    expect(after.metadata.annotations).toEqual({ own: "1" });
  });

  it("is judged by the same rules in both versions", async () => {
    const { code, document } = await front.request("POST", v1, {
      body: { metadata: { name: "c" }, spec: { scaleTargetRef, maxReplicas: 0 } },
    });
    expect([code, (document as { message: string }).message]).toEqual([
      422,
      'HorizontalPodAutoscaler.autoscaling "c" is invalid: [spec.maxReplicas: Required value: must be set and greater than 0, spec.maxReplicas: Invalid value: 0: must be greater than or equal to `minReplicas`]',
    ]);
  });

  it("that an older server stored as v1 is read as it is", async () => {
    const old = {
      kind: "HorizontalPodAutoscaler",
      apiVersion: "autoscaling/v1",
      metadata: { name: "d", namespace: "default" },
      spec: { scaleTargetRef, maxReplicas: 2 },
    };
    await test.storage.create("/registry/horizontalpodautoscalers/default/d", Buffer.from(JSON.stringify(old)));
    await test.caughtUp();
    expect((await send("GET", `${v2}/d`)).spec).toMatchObject({ maxReplicas: 2, metrics: [{ type: "Resource" }] });
  });
});
