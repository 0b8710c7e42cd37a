// Evictions ask the pod's disruption budget, in the words that `kubectl drain` shows.
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const pods = "/api/v1/namespaces/default/pods";
const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
const labels = { app: "web" };

describe("pods/eviction", () => {
  let test: TestAssembly;
  let front: TestFront;
  beforeEach(async () => {
    test = await startTestAssembly({ declarations: builtinResources });
    front = new TestFront(test);
    for (const name of ["a", "b"]) {
      await write("POST", pods, { metadata: { name, labels }, spec: { containers: [{ name: "c", image: "i" }], nodeName: "n" } });
      const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
      await write("PATCH", `${pods}/${name}/status`, { status });
    }
    await write("POST", budgets, { metadata: { name: "web" }, spec: { minAvailable: 1, selector: { matchLabels: labels } } });
  });
  afterEach(() => test.close());

  async function write(method: string, path: string, body: object): Promise<Record<string, unknown>> {
    const headers = { "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json" };
    const { document } = await front.request(method, path, { headers, body });
    await test.caughtUp();
    return document as Record<string, unknown>;
  }
  const evict = (name: string) => write("POST", `${pods}/${name}/eviction`, { metadata: { name } });
  const condition = (about: object) => ({ type: "DisruptionAllowed", lastTransitionTime: "2026-01-01T00:00:00Z", message: "", ...about });
  const allow = (status: object) => write("PATCH", `${budgets}/web/status`, { status: { observedGeneration: 1, ...status } });

  it("ignores the resourceVersion in the preconditions for an unhealthy pod that may go", async () => {
    await write("PATCH", `${pods}/a/status`, { status: { conditions: [] } });
    await allow({ currentHealthy: 1, desiredHealthy: 1 });
    const eviction = { metadata: { name: "a" }, deleteOptions: { preconditions: { resourceVersion: "1" } } };
    expect(await write("POST", `${pods}/a/eviction`, eviction)).toMatchObject({ status: "Success" });
  });

  it("refuses a dry run that the query and the body spell differently", async () => {
    const eviction = { metadata: { name: "a" }, deleteOptions: { dryRun: ["All", "All"] } };
    expect(await write("POST", `${pods}/a/eviction?dryRun=All`, eviction)).toMatchObject({
      code: 500,
      message: "Non-matching dry-run options in request and content: [All] and [All All]",
    });
  });

  it("waits for the controller's first look, then takes what is allowed and no more", async () => {
    expect(await evict("a")).toMatchObject({
      code: 429,
      details: { causes: [{ message: "The disruption budget web is still being processed by the server." }] },
    });
    const numbers = { disruptionsAllowed: 1, currentHealthy: 2, desiredHealthy: 1, expectedPods: 2 };
    await allow({ ...numbers, conditions: [condition({ status: "True", reason: "SufficientPods" })] });
    expect(await evict("a")).toMatchObject({ status: "Success" });
    expect((await front.request("GET", `${budgets}/web`)).document).toMatchObject({
      status: {
        disruptionsAllowed: 0,
        disruptedPods: { a: expect.anything() },
        conditions: [{ status: "False", reason: "InsufficientPods" }],
      },
    });
    expect(await evict("b")).toMatchObject({ code: 429, message: "Cannot evict pod as it would violate the pod's disruption budget." });
  });

  it.each([
    [{ currentHealthy: 1, desiredHealthy: 1 }, {}, "The disruption budget web needs 1 healthy pods and has 1 currently"],
    [{ currentHealthy: 2, desiredHealthy: 1 }, {}, "The disruption budget web does not allow evicting pods currently"],
    [
      { currentHealthy: 2, desiredHealthy: 1 },
      { reason: "SyncFailed", message: 'found no controllers for pod "a"' },
      'The disruption budget web does not allow evicting pods currently because it failed sync: found no controllers for pod "a"',
    ],
  ])("with %j and %j says why", async (numbers, about, message) => {
    await allow({
      ...numbers,
      disruptionsAllowed: 0,
      expectedPods: 2,
      conditions: [condition({ status: "False", reason: "InsufficientPods", ...about })],
    });
    expect(await evict("a")).toMatchObject({ code: 429, details: { causes: [{ message }] } });
  });
});
