// Server-side apply as clients meet it: who owns what, who is refused, and in which words.

import { builtinResources } from "@lenj/api";
import type { KubernetesObject, ManagedFieldsEntry } from "@lenj/apimachinery";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { TestFront } from "../testing/test-front.js";

const deployments = "/apis/apps/v1/namespaces/default/deployments";
const configMaps = "/api/v1/namespaces/default/configmaps";
const applied = { "content-type": "application/apply-patch+yaml" };

interface Workload extends KubernetesObject {
  readonly spec: {
    readonly replicas: number;
    readonly template: { readonly spec: { readonly containers: { name: string; image: string }[] } };
  };
  readonly data?: Record<string, string>;
  readonly status?: { readonly replicas?: number };
}

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterEach(() => test.close());

interface Answer {
  readonly code: number;
  readonly object: Workload;
  readonly message: string;
  readonly warning: string;
}

async function request(method: string, url: string, body: object | string, headers: Record<string, string> = {}): Promise<Answer> {
  const answer = await front.request(method, url, { body: typeof body === "string" ? body : JSON.stringify(body), headers });
  await test.caughtUp();
  const document = answer.document as Workload & { message: string };
  return { code: answer.code, object: document, message: document?.message, warning: String(answer.headers["warning"] ?? "") };
}

const apply = (url: string, manager: string, config: object | string, query = ""): Promise<Answer> =>
  request("PATCH", `${url}?fieldManager=${manager}${query}`, config, applied);

const deployment = (spec: object): object => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web" },
  spec,
});
const template = (...containers: object[]): object => ({
  selector: { matchLabels: { app: "web" } },
  template: { metadata: { labels: { app: "web" } }, spec: { containers } },
});
const configMap = (data: object, metadata: object = {}): object => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "a", ...metadata },
  data,
});

/** Entries without what varies. */
const owners = ({ metadata }: KubernetesObject): Record<string, unknown> =>
  Object.fromEntries(
    (metadata?.managedFields ?? []).map(({ manager, operation, subresource, fieldsV1 }: ManagedFieldsEntry) => [
      [manager, operation, subresource].filter(Boolean).join(" "),
      fieldsV1,
    ]),
  );

describe("apply", () => {
  it("creates, and gives the applier what it named", async () => {
    const { code, object } = await apply(`${configMaps}/a`, "alice", configMap({ x: "1" }, { labels: { l: "1" } }));
    expect(code).toBe(201);
    expect(object.metadata?.managedFields).toEqual([
      {
        manager: "alice",
        operation: "Apply",
        apiVersion: "v1",
        time: "2026-01-01T00:00:00Z",
        fieldsType: "FieldsV1",
        fieldsV1: { "f:data": { "f:x": {} }, "f:metadata": { "f:labels": { "f:l": {} } } },
      },
    ]);
    expect((await apply(`${configMaps}/a`, "alice", configMap({ x: "1" }, { labels: { l: "1" } }))).object.metadata?.resourceVersion).toBe(
      object.metadata?.resourceVersion,
    );
  });

  it("takes out what its applier no longer names, and leaves what others own", async () => {
    await apply(`${configMaps}/a`, "alice", configMap({ x: "1", y: "1", z: "1" }));
    await apply(`${configMaps}/a`, "bob", configMap({ y: "1" }));
    const { object } = await apply(`${configMaps}/a`, "alice", configMap({ z: "2" }));
    expect(object.data).toEqual({ y: "1", z: "2" });
    expect(owners(object)).toEqual({ "alice Apply": { "f:data": { "f:z": {} } }, "bob Apply": { "f:data": { "f:y": {} } } });
  });

  it("refuses to change what others own, names it, and takes it by force", async () => {
    await apply(
      `${deployments}/web`,
      "alice",
      deployment({ replicas: 2, ...template({ name: "c", image: "i:1" }, { name: "d", image: "i:1" }) }),
    );
    const next = deployment({ replicas: 3, ...template({ name: "c", image: "i:2" }) });
    const refused = await apply(`${deployments}/web`, "bob", next);
    expect([refused.code, refused.message]).toEqual([
      409,
      'Apply failed with 2 conflicts: conflicts with "alice":\n- .spec.replicas\n- .spec.template.spec.containers[name="c"].image',
    ]);
    expect((refused.object as unknown as { details: unknown }).details).toEqual({
      causes: [
        { reason: "FieldManagerConflict", message: 'conflict with "alice"', field: ".spec.replicas" },
        { reason: "FieldManagerConflict", message: 'conflict with "alice"', field: '.spec.template.spec.containers[name="c"].image' },
      ],
    });
    const { object } = await apply(`${deployments}/web`, "bob", next, "&force=true");
    expect(object.spec.template.spec.containers.map(({ name, image }) => [name, image])).toEqual([
      ["c", "i:2"],
      ["d", "i:1"],
    ]);
    expect(JSON.stringify(owners(object)["alice Apply"])).not.toContain("f:replicas");
  });

  it("names who updated by version and subresource", async () => {
    await request("POST", `${deployments}?fieldManager=carol`, deployment({ replicas: 2, ...template({ name: "c", image: "i" }) }), {
      "content-type": "application/json",
    });
    expect((await apply(`${deployments}/web`, "bob", deployment({ replicas: 3 }))).message).toBe(
      'Apply failed with 1 conflict: conflict with "carol" using apps/v1: .spec.replicas',
    );
    const scale = { apiVersion: "autoscaling/v1", kind: "Scale", metadata: { name: "web" }, spec: { replicas: 5 } };
    await request("PUT", `${deployments}/web/scale?fieldManager=scaler`, scale, { "content-type": "application/json" });
    expect((await apply(`${deployments}/web`, "bob", deployment({ replicas: 3 }))).message).toBe(
      'Apply failed with 1 conflict: conflict with "scaler" with subresource "scale" using apps/v1: .spec.replicas',
    );
  });

  it("works on scale and status, each with owners of its own", async () => {
    await apply(`${deployments}/web`, "alice", deployment(template({ name: "c", image: "i" })));
    const scale = { apiVersion: "autoscaling/v1", kind: "Scale", metadata: { name: "web" }, spec: { replicas: 4 } };
    // Nobody owns the default, so the Scale has no managed fields yet.
    expect((await apply(`${deployments}/web/scale`, "scaler", scale)).message).toContain('conflict with "before-first-apply"');
    expect((await apply(`${deployments}/web/scale`, "scaler", scale, "&force=true")).object.spec).toEqual({ replicas: 4 });
    const status = { ...deployment({ replicas: 9 }), status: { replicas: 3 } };
    const { object } = await apply(`${deployments}/web/status`, "controller", status);
    expect([object.spec.replicas, object.status?.replicas]).toEqual([4, 3]);
    expect(owners(object)).toMatchObject({
      "scaler Apply scale": { "f:spec": { "f:replicas": {} } },
      "controller Apply status": { "f:status": { "f:replicas": {} } },
    });
  });

  it("gives who resizes a pod all that the configuration names", async () => {
    const pods = "/api/v1/namespaces/default/pods";
    const pod = (cpu: string): object => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "a" },
      spec: { containers: [{ name: "c", image: "i", resources: { requests: { cpu } } }] },
    });
    await request("POST", `${pods}?fieldManager=alice`, pod("1"), { "content-type": "application/json" });
    const { object } = await apply(`${pods}/a/resize`, "tuner", pod("2"), "&force=true");
    expect(owners(object)["tuner Apply resize"]).toEqual({
      "f:spec": {
        "f:containers": { 'k:{"name":"c"}': { ".": {}, "f:image": {}, "f:name": {}, "f:resources": { "f:requests": { "f:cpu": {} } } } },
      },
    });
  });

  it("gives nobody a deletion timestamp through a pod's status", async () => {
    const pods = "/api/v1/namespaces/default/pods";
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "a" } };
    const spec = { nodeName: "n", containers: [{ name: "c", image: "i" }] };
    await request("POST", pods, { ...pod, spec }, { "content-type": "application/json" });
    await request("DELETE", `${pods}/a`, {}, { "content-type": "application/json" });
    await request("PATCH", `${pods}/a`, { metadata: { managedFields: [{}] } }, { "content-type": "application/merge-patch+json" });
    const { object } = await apply(`${pods}/a/status`, "checker", { ...pod, status: { message: "m" } });
    expect(object.metadata?.deletionTimestamp).toBeDefined();
    expect(owners(object)["before-first-apply Update status"]).toMatchObject({ "f:metadata": { "f:deletionGracePeriodSeconds": {} } });
    expect(JSON.stringify(owners(object))).not.toContain("deletionTimestamp");
  });

  it("says what does not fit the type, whatever the field validation", async () => {
    const wrong = { ...deployment({ replicas: "2", foo: 1 }) };
    const { code, message } = await apply(`${deployments}/web`, "alice", wrong, "&fieldValidation=Ignore");
    expect([code, message]).toEqual([
      500,
      "failed to create typed patch object (/web; apps/v1, Kind=Deployment): errors:\n" +
        "  .spec.replicas: expected numeric (int or float), got string\n  .spec.foo: field not declared in schema",
    ]);
    expect((await apply(`${deployments}/web`, "alice", configMap({}))).message).toBe("invalid object type: /v1, Kind=ConfigMap");
  });

  it("minds keys that are there twice as field validation says", async () => {
    const config = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  x: '1'\n  x: '2'\n";
    const strict = await apply(`${configMaps}/a`, "alice", config, "&fieldValidation=Strict");
    expect([strict.code, strict.message]).toEqual([400, expect.stringContaining('key "x" already set in map')]);
    const warned = await apply(`${configMaps}/a`, "alice", config);
    expect([warned.object.data, warned.warning]).toEqual([{ x: "2" }, expect.stringContaining("already set in map")]);
  });

  it("asks for a manager and takes no CBOR", async () => {
    const { code, message } = await request("PATCH", `${configMaps}/a`, configMap({}), applied);
    expect([code, message]).toEqual([
      422,
      'PatchOptions.meta.k8s.io "" is invalid: fieldManager: Required value: is required for apply patch',
    ]);
    const cbor = await request("PATCH", `${configMaps}/a?fieldManager=a`, configMap({}), {
      "content-type": "application/apply-patch+cbor",
    });
    expect(cbor.code).toBe(415);
  });

  it("stores nothing in a dry run", async () => {
    const { code, object } = await apply(`${configMaps}/a`, "alice", configMap({ x: "1" }), "&dryRun=All");
    expect([code, object.data, Object.keys(owners(object))]).toEqual([201, { x: "1" }, ["alice Apply"]]);
    expect((await front.request("GET", `${configMaps}/a`)).code).toBe(404);
  });

  it("needs the right to create for what does not exist", async () => {
    const authorizer = {
      authorize: ({ verb }: { verb: string }) => ({ decision: verb === "create" ? "deny" : "allow", reason: "" }) as const,
    };
    front = new TestFront(test, authorizer);
    const { code, message } = await apply(`${configMaps}/a`, "alice", configMap({}));
    expect([code, message]).toEqual([403, expect.stringContaining('cannot create resource "configmaps"')]);
  });
});

describe("managed fields", () => {
  const json = { "content-type": "application/json" };

  it("follow creates, updates and patches, with one entry for each writer", async () => {
    await request("POST", `${configMaps}?fieldManager=alice`, configMap({ x: "1", y: "1" }), json);
    const { object } = await request(
      "PATCH",
      `${configMaps}/a?fieldManager=bob`,
      { data: { y: "2" } },
      { "content-type": "application/merge-patch+json" },
    );
    expect(owners(object)).toEqual({
      "alice Update": { "f:data": { ".": {}, "f:x": {} } },
      "bob Update": { "f:data": { "f:y": {} } },
    });
  });

  it("take the name of the program where no manager is given", async () => {
    const { object } = await request("POST", configMaps, configMap({}), { ...json, "user-agent": "kubectl/v1.36 (linux)" });
    expect(object.metadata?.managedFields).toBeUndefined(); // nothing but a name was given
    const { object: next } = await request("PUT", `${configMaps}/a`, configMap({ x: "1" }), {
      ...json,
      "user-agent": "kubectl/v1.36 (linux)",
    });
    expect(next.metadata?.managedFields).toBeUndefined(); // and nobody tracks it until the first apply
    const { object: later } = await apply(`${configMaps}/a`, "alice", configMap({ y: "1" }));
    expect(Object.keys(owners(later))).toEqual(["alice Apply", "before-first-apply Update"]);
  });

  it("are forgotten for an empty list, and kept where an update leaves them out", async () => {
    await apply(`${configMaps}/a`, "alice", configMap({ x: "1" }));
    const kept = await request("PUT", `${configMaps}/a?fieldManager=bob`, configMap({ x: "1", y: "1" }), json);
    expect(Object.keys(owners(kept.object))).toEqual(["alice Apply", "bob Update"]);
    const reset = await request("PUT", `${configMaps}/a?fieldManager=bob`, configMap({ x: "1", y: "1" }, { managedFields: [] }), json);
    expect(reset.object.metadata?.managedFields).toBeUndefined();
  });

  it("hand over from kubectl's client-side apply", async () => {
    const config = configMap({ x: "1" });
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(config) };
    await request("POST", `${configMaps}?fieldManager=kubectl-client-side-apply`, configMap({ x: "1" }, { annotations }), json);
    const { code, object } = await apply(`${configMaps}/a`, "kubectl", configMap({ x: "2" }));
    expect([code, object.data]).toEqual([200, { x: "2" }]);
    expect(object.metadata?.annotations?.["kubectl.kubernetes.io/last-applied-configuration"]).toContain('"x":"2"');
  });

  it("put the oldest updaters together when there are more than ten", async () => {
    await request("POST", `${configMaps}?fieldManager=m00`, configMap({ k0: "1" }), json);
    for (let i = 1; i <= 12; i++) {
      test.clock.advance(1_000);
      const patch = { data: { [`k${i}`]: "1" } };
      await request("PATCH", `${configMaps}/a?fieldManager=m${String(i).padStart(2, "0")}`, patch, {
        "content-type": "application/merge-patch+json",
      });
    }
    const { document } = await front.request("GET", `${configMaps}/a`);
    expect(Object.keys(owners(document))).toEqual([
      "ancient-changes Update",
      ...[4, 5, 6, 7, 8, 9, 10, 11, 12].map((i) => `m${String(i).padStart(2, "0")} Update`),
    ]);
  });
});
