// An integer that does not fit its field is the client's error, however it arrives.
import { builtinResources } from "@lenj/api";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const deployments = "/apis/apps/v1/namespaces/default/deployments";
const widgets = "/apis/example.com/v1/namespaces/default/widgets";
const pod = "/api/v1/namespaces/default/pods/a";
const metadata = { name: "a" };
const labels = { app: "a" };
const podSpec = { containers: [{ name: "c", image: "i" }], nodeName: "n" };
const spec = { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } };
const deployment = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec };
const scale = { apiVersion: "autoscaling/v1", kind: "Scale", metadata };
const version = {
  name: "v1",
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
  subresources: { scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas" } },
};

let test: TestAssembly;
let front: TestFront;
beforeAll(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
  const names = { plural: "widgets", kind: "Widget" };
  const body = {
    metadata: { name: "widgets.example.com" },
    spec: { group: "example.com", scope: "Namespaced", names, versions: [version] },
  };
  await front.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", { body });
  while ((await front.request("GET", widgets)).code !== 200) await new Promise(setImmediate);
  await front.request("POST", widgets, { body: { apiVersion: "example.com/v1", kind: "Widget", metadata, spec: { replicas: 1 } } });
  await front.request("POST", deployments, { body: deployment });
  await front.request("POST", "/api/v1/namespaces/default/pods", { body: { metadata, spec: podSpec } });
  await front.request("POST", "/api/v1/namespaces/default/serviceaccounts", { body: { metadata } });
  await test.caughtUp();
});
afterAll(() => test.close());

/** Sends `body` with `integer` in place of "N". */
async function send(method: string, url: string, type: string, body: object, integer: string): Promise<number> {
  const headers = { "content-type": `application/${type}` };
  return (await front.request(method, url, { headers, body: JSON.stringify(body).replace('"N"', integer) })).code;
}

describe.each(["2147483648", "99999999999", "-2147483649", "9223372036854775807", "99999999999999999999999"])(
  "%s in an int32",
  (integer) => {
    it.each([
      [`${deployments}/a`, deployment, "spec"],
      [`${deployments}/a/status`, deployment, "status"],
      [`${deployments}/a/scale`, scale, "spec"],
      [`${widgets}/a/scale`, scale, "spec"],
    ])("is refused at %s", async (url, object, part) => {
      const patch = { [part]: { ...(object === deployment && part === "spec" && spec), replicas: "N" } };
      // As upstream, a custom resource's scale takes no strategic patch, and fails an apply that would change it.
      const others = url.startsWith(widgets) ? { strategic: 415, apply: 500 } : { strategic: 422, apply: 422 };
      expect({
        put: await send("PUT", url, "json", { ...object, ...patch }, integer),
        yaml: await send("PUT", url, "yaml", { ...object, ...patch }, integer),
        json: await send("PATCH", url, "json-patch+json", [{ op: "add", path: `/${part}/replicas`, value: "N" }], integer),
        merge: await send("PATCH", url, "merge-patch+json", patch, integer),
        strategic: await send("PATCH", url, "strategic-merge-patch+json", patch, integer),
        apply: await send("PATCH", `${url}?fieldManager=m&force=true`, "apply-patch+yaml", { ...object, ...patch }, integer),
      }).toEqual({ put: 400, yaml: 400, json: 422, merge: 422, ...others });
    });

    it("is refused in a new object", async () => {
      const body = { ...deployment, metadata: { name: "b" }, spec: { ...spec, replicas: "N" } };
      expect(await send("POST", deployments, "json", body, integer)).toBe(400);
      expect(await send("PATCH", `${deployments}/b?fieldManager=m`, "apply-patch+yaml", body, integer)).toBe(422);
    });
  },
);

describe.each(["9223372036854775808", "-9223372036854775809000"])("%s in an int64", (integer) => {
  it.each([
    ["GET", `${deployments}?limit`],
    ["GET", `${deployments}?watch=true&timeoutSeconds`],
    ["DELETE", `${deployments}?limit`],
    ["DELETE", `${pod}?gracePeriodSeconds`],
  ])("is refused in %s %s", async (method, url) => {
    const message = `strconv.ParseInt: parsing "${integer}": value out of range`;
    expect((await front.request(method, `${url}=${integer}`)).document).toMatchObject({ code: 400, message });
  });

  it("is refused in options", async () => {
    const token = "/api/v1/namespaces/default/serviceaccounts/a/token";
    expect(await send("DELETE", pod, "json", { gracePeriodSeconds: "N" }, integer)).toBe(400);
    expect(await send("POST", `${pod}/eviction`, "json", { metadata, deleteOptions: { gracePeriodSeconds: "N" } }, integer)).toBe(400);
    expect(await send("POST", token, "json", { spec: { expirationSeconds: "N" } }, integer)).toBe(400);
  });
});

it("accepts the largest int64 as a grace period", async () => {
  expect((await front.request("DELETE", `${pod}?gracePeriodSeconds=9223372036854775807`)).code).toBe(200);
  await test.caughtUp();
  expect((await front.request("GET", pod)).code).toBe(200);
});
