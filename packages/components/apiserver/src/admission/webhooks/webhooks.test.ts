import { builtinResources } from "@lenj/api";
import type { KubernetesObject } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { WebhookTarget } from "../../core/webhook.js";
import { startTestAssembly, type TestAssembly } from "../../testing/test-assembly.js";
import { TestFront } from "../../testing/test-front.js";

interface Request {
  readonly uid: string;
  readonly operation: string;
  readonly kind: { readonly version: string };
  readonly object: (KubernetesObject & Record<string, unknown>) | null;
  readonly [more: string]: unknown;
}
type Hook = (request: Request) => object | Promise<object>;

const allow = { allowed: true };
const patch = (...operations: object[]): object => ({
  allowed: true,
  patchType: "JSONPatch",
  patch: Buffer.from(JSON.stringify(operations)).toString("base64"),
});

let test: TestAssembly;
let front: TestFront;
let hooks: Record<string, Hook>;
let asked: string[];
let lastTimeout: string;
let envelope: object;

beforeEach(async () => {
  hooks = {};
  asked = [];
  envelope = {};
  const call = async ({ url = "" }: WebhookTarget, body: object): Promise<unknown> => {
    const { request, apiVersion, kind } = body as { request: Request; apiVersion: string; kind: string };
    const [, name = "", timeout = ""] = /^https:\/\/(\w+)\/\?timeout=(\d+s)$/.exec(url) ?? [];
    lastTimeout = timeout;
    asked.push(`${name} ${request.operation} ${request.object?.metadata?.name ?? ""}`);
    return { apiVersion, kind, ...envelope, response: { uid: request.uid, ...(await (hooks[name] as Hook)(request)) } };
  };
  test = await startTestAssembly({ declarations: builtinResources, plugins: "those of a server", webhooks: { call } });
  front = new TestFront(test);
  await front.request("POST", "/api/v1/namespaces", { body: { metadata: { name: "default", labels: { team: "a" } } } });
  await test.caughtUp();
});
afterEach(() => test.close());

type Webhook = admissionregistrationv1.ValidatingWebhook & admissionregistrationv1.MutatingWebhook;
async function configure(kind: "Mutating" | "Validating", webhooks: Record<string, Partial<Webhook> & { does: Hook }>): Promise<void> {
  for (const [name, { does }] of Object.entries(webhooks)) hooks[name] = does;
  const body = {
    metadata: { name: kind.toLowerCase() },
    webhooks: Object.entries(webhooks).map(([name, { does: _does, ...webhook }]) => ({
      name: `${name}.example.com`,
      clientConfig: { url: `https://${name}/` },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["*"] }],
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
      ...webhook,
    })),
  };
  const path = `/apis/admissionregistration.k8s.io/v1/${kind.toLowerCase()}webhookconfigurations`;
  expect((await front.request("POST", path, { body })).document).toMatchObject({ kind: `${kind}WebhookConfiguration` });
  await test.caughtUp();
}

const create = (name: string, more: object = {}): ReturnType<TestFront["request"]> =>
  front.request("POST", "/api/v1/namespaces/default/configmaps", { body: { metadata: { name }, ...more } });

describe("validating webhooks", () => {
  it.each([
    ["v1", { apiVersion: undefined, kind: undefined }, "Kind=AdmissionReview, got /, Kind="],
    ["v1beta1", { apiVersion: "admission.k8s.io/v1" }, "converting (v1.AdmissionReview) to (v1beta1.AdmissionReview): unknown conversion"],
    ["v1beta1", { kind: "AdmissionResponse" }, 'no kind "AdmissionResponse" is registered for version "admission.k8s.io/v1beta1"'],
  ])("fail if they respond to %s with %j", async (version, given, ending) => {
    await configure("Validating", { a: { does: () => allow, admissionReviewVersions: [version] } });
    envelope = given;
    expect((await create("a")).document).toHaveProperty("message", expect.stringContaining(ending));
  });

  it("fail with a patch that is not base64", async () => {
    await configure("Validating", { a: { does: () => ({ ...allow, patch: "[]" }) } });
    expect((await create("a")).document).toHaveProperty("message", expect.stringContaining("illegal base64 data at input byte 0"));
  });

  it("see the earlier deletions of a collection, and end it with a refusal", async () => {
    const path = "/api/v1/namespaces/default/configmaps";
    const left = async () => ((await front.request("GET", path)).document as { items: KubernetesObject[] }).items;
    for (const name of ["a", "b", "c", "d"]) await create(name);
    await configure("Validating", { a: { does: async () => ({ allowed: (await left()).length > 2 }) } });
    expect((await front.request("DELETE", path)).document).toMatchObject({ code: 400 });
    expect((await left()).map(({ metadata }) => metadata?.name)).toEqual(["c", "d"]);
    expect(asked.filter((call) => call.includes("DELETE")).length).toBeLessThanOrEqual(4);
  });

  it("report the refusal that arrives first", async () => {
    const late: Hook = () => new Promise((resolve) => setImmediate(resolve, { allowed: false }));
    await configure("Validating", { a: { does: late }, b: { does: () => ({ allowed: false, status: { status: "Denied" } }) } });
    expect((await create("a")).document).toMatchObject({ status: "Denied", message: expect.stringContaining("b.example.com") });
  });

  it("learn their timeout, or the time that the request has left", async () => {
    await configure("Validating", { a: { does: () => allow } });
    await create("a");
    expect(lastTimeout).toBe("10s");
    await front.request("POST", "/api/v1/namespaces/default/configmaps?timeout=2500ms", { body: { metadata: { name: "b" } } });
    expect(lastTimeout).toBe("3s");
  });

  it("end the request with a timeout if its time runs out", async () => {
    const slowly: Hook = async () => {
      await test.clock.advance(3_000);
      throw new Error("aborted");
    };
    await configure("Validating", { a: { does: slowly, failurePolicy: "Ignore" } });
    const { code } = await front.request("POST", "/api/v1/namespaces/default/configmaps?timeout=2s", { body: { metadata: { name: "a" } } });
    expect(code).toBe(504);
  });

  it.each([
    [{ allowed: "true" }, "string into Go struct field AdmissionResponse.response.allowed of type bool"],
    [{ allowed: true, warnings: "text" }, "string into Go struct field AdmissionResponse.response.warnings of type []string"],
    [
      { allowed: true, auditAnnotations: { a: 1 } },
      "number into Go struct field AdmissionResponse.response.auditAnnotations of type string",
    ],
    [{ allowed: true, status: { code: "200" } }, "string into Go struct field Status.response.status.code of type int32"],
  ])("fail with the response %j", async (response, why) => {
    await configure("Validating", { a: { does: () => response } });
    expect((await create("a")).document).toMatchObject({ code: 500, message: expect.stringContaining(`json: cannot unmarshal ${why}`) });
  });

  it("see the write and may refuse it in their own words", async () => {
    let seen: Request | undefined;
    await configure("Validating", {
      judge: {
        does: (request) => {
          seen = request;
          const isBad = request.object?.["data"] !== undefined;
          return isBad ? { allowed: false, status: { message: "no data, please", code: 418 }, warnings: ["be careful"] } : allow;
        },
      },
    });
    expect((await create("a")).code).toBe(201);
    expect(seen?.["options"]).toEqual({ kind: "CreateOptions", apiVersion: "meta.k8s.io/v1" });
    expect(seen).toMatchObject({
      kind: { group: "", version: "v1", kind: "ConfigMap" },
      resource: { group: "", version: "v1", resource: "configmaps" },
      name: "a",
      namespace: "default",
      operation: "CREATE",
      dryRun: false,
      oldObject: null,
      object: { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", namespace: "default" } },
      userInfo: { username: "tester", groups: ["system:authenticated"] },
    });
    const answer = await create("b", { data: { a: "b" } });
    expect(answer.document).toMatchObject({
      code: 418,
      message: 'admission webhook "judge.example.com" denied the request: no data, please',
    });
    expect(answer.document).not.toHaveProperty("reason");
    expect(answer.headers["warning"]).toBe('299 - "be careful"');
    await front.request("DELETE", "/api/v1/namespaces/default/configmaps/a");
    expect(seen).toMatchObject({ operation: "DELETE", object: null, oldObject: { metadata: { name: "a" } } });
  });

  it("that cannot be asked refuse, or are passed over if they say so", async () => {
    const does = (): never => {
      throw new Error('Post "https://judge/": connection refused');
    };
    await configure("Validating", {
      judge: { does, failurePolicy: "Ignore" },
      strict: { does, matchConditions: [{ name: "b", expression: "object.metadata.name == 'b'" }] },
    });
    expect((await create("a")).code).toBe(201);
    expect((await create("b")).document).toMatchObject({
      code: 500,
      message:
        'Internal error occurred: failed calling webhook "strict.example.com": failed to call webhook: Post "https://judge/": connection refused',
    });
  });

  it("are asked only about what they select", async () => {
    await configure("Validating", {
      team: { does: () => allow, namespaceSelector: { matchLabels: { team: "b" } } },
      label: { does: () => allow, objectSelector: { matchLabels: { seen: "yes" } } },
    });
    await create("a");
    expect(asked).toEqual([]);
    await create("b", { metadata: { name: "b", labels: { seen: "yes" } } });
    expect(asked).toEqual(["label CREATE b"]);
  });

  it("get the version that their rules name", async () => {
    const versions: string[] = [];
    const rules = [
      { apiGroups: ["autoscaling"], apiVersions: ["v1"], resources: ["horizontalpodautoscalers"], operations: ["CREATE"] },
    ] as Webhook["rules"];
    const does: Hook = ({ object, kind }) => {
      versions.push(
        `${object?.apiVersion} ${kind.version} ${JSON.stringify((object?.["spec"] as Record<string, unknown> | undefined)?.["targetCPUUtilizationPercentage"])}`,
      );
      return allow;
    };
    await configure("Validating", { either: { does, rules }, exact: { does, rules, matchPolicy: "Exact" } });
    const spec = {
      scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "d" },
      maxReplicas: 2,
      metrics: [{ type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } }],
    };
    const answer = await front.request("POST", "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers", {
      body: { metadata: { name: "h" }, spec },
    });
    expect(answer.code).toBe(201);
    expect(versions).toEqual(["autoscaling/v1 v1 50"]);
  });
});

describe("mutating webhooks", () => {
  const label = (name: string, value = "yes"): object => patch({ op: "add", path: `/metadata/labels/${name}`, value });

  it("change the object one after the other, and see it again where they want to", async () => {
    await configure("Mutating", {
      first: {
        does: ({ object }) =>
          patch({
            op: "add",
            path: "/metadata/labels",
            value: { ...object?.metadata?.labels, sees: String(Object.keys(object?.metadata?.labels ?? {}).length) },
          }),
        reinvocationPolicy: "IfNeeded",
      },
      second: { does: () => label("second") },
    });
    const answer = await create("a");
    expect(answer.document).toMatchObject({ metadata: { labels: { sees: "2", second: "yes" } } });
    expect(asked).toEqual(["first CREATE a", "second CREATE a", "first CREATE a"]);
  });

  it("own nothing of what they add, and cannot add what the kind does not know", async () => {
    await configure("Mutating", {
      odd: { does: () => patch({ op: "add", path: "/nonsense", value: 1 }, { op: "add", path: "/data", value: { a: "b" } }) },
    });
    const { document } = await create("a");
    expect(document).toMatchObject({ data: { a: "b" } });
    expect(document).not.toHaveProperty("nonsense");
  });
});
