// An amount in another notation is no change: it neither counts as a generation nor touches an immutable field.
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const labels = { app: "a" };
const pod = (memory: string) => ({ containers: [{ name: "c", image: "i", resources: { requests: { memory } } }] });
const claim = (storage: string) => ({ accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } });
const set = (memory: string) => ({ selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod(memory) } });
const job = (memory: string) => ({ template: { spec: { ...pod(memory), restartPolicy: "Never" } } });
const stateful = (size: string) => ({ ...set("1Gi"), volumeClaimTemplates: [{ metadata: { name: "d" }, spec: claim(size) }] });

let test: TestAssembly;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
});
afterAll(() => test.close());

it.each([
  ["api/v1", "pods", pod, 422],
  ["api/v1", "persistentvolumeclaims", claim, 422],
  ["apis/batch/v1", "jobs", job, 422],
  ["apis/apps/v1", "statefulsets", stateful, 422],
  ["apis/apps/v1", "deployments", set, 200],
  ["apis/apps/v1", "daemonsets", set, 200],
])("%s %s", async (group, plural, specOf, codeOfChange) => {
  const front = new TestFront(test);
  const url = `/${group}/namespaces/default/${plural}`;
  const headers = { "content-type": "application/strategic-merge-patch+json" };
  const patch = (amount: string) => front.request("PATCH", `${url}/a`, { headers, body: { spec: specOf(amount) } });
  const created = await front.request("POST", url, { body: { metadata: { name: "a" }, spec: specOf("1Gi") } });
  const respelled = await patch("1073741824");
  const [before, after] = [created, respelled].map(
    ({ document }) => (document as { metadata: { generation?: number } }).metadata.generation,
  );
  expect([respelled.code, after]).toEqual([200, before]);
  expect(respelled.bytes.toString()).toContain('"1073741824"');
  expect((await patch("2Gi")).code).toBe(codeOfChange);
});
