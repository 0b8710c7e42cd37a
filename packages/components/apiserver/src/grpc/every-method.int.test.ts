// Every method in the .proto files, called by a stock client and compared with REST. The cases follow from each resource's declaration.
// The last test fails for a method that no case has called with success.
import type { Server } from "node:https";
import type { AddressInfo } from "node:net";
import { status as codes } from "@grpc/grpc-js";
import { builtinResources } from "@lenj/api";
import { samples } from "@lenj/api/testing";
import { type KubernetesObject, newExpired, type ResourceDeclaration } from "@lenj/apimachinery";
import type { Interceptor } from "../request/interception.js";
import { Comparison, expectSame, type Reason, strangers } from "./testing/comparison.js";
import { failureOf, fetchREST, type Request } from "./testing/fronts.js";
import { startKubelet } from "./testing/kubelet.js";
import { create, declared, exercise, exerciseStored, idOf, namespace, objectOf, pods, typeOf } from "./testing/resource-cases.js";
import { services } from "./testing/stock-client.js";
import { type Certificates, createCertificates } from "./testing/twins.js";

const succeeded = new Set<string>();
const kubeletURLs: string[] = [];
let certificates: Certificates;
let kubelet: Server;
let servers: Comparison;
let runningPod: KubernetesObject;

beforeAll(async () => {
  certificates = await createCertificates();
  kubelet = await startKubelet(certificates.server, kubeletURLs, () => runningPod.metadata as object);
});

beforeEach(async () => {
  if (servers?.hasDiverged === false) return;
  await servers?.close();
  servers = await Comparison.start(certificates, succeeded);
  const nodes = declared("Node./v1");
  const { port } = kubelet.address() as AddressInfo;
  const status = { addresses: [{ type: "InternalIP", address: "127.0.0.1" }], daemonEndpoints: { kubeletEndpoint: { Port: port } } };
  await servers.send({ declaration: nodes, method: "Create", body: { ...typeOf(nodes), metadata: { name: "running" }, status } });
  const pod = {
    ...typeOf(pods),
    metadata: { namespace, name: "running" },
    spec: { nodeName: "running", containers: [{ name: "c", image: "i" }] },
  };
  await servers.send({ declaration: pods, namespace, method: "Create", body: pod });
  const patch = ["MERGE_PATCH", { status: { phase: "Running" } }] as const;
  runningPod = await servers.send({ declaration: pods, namespace, name: "running", subresource: "status", method: "Patch", patch });
}, 60_000);

afterAll(async () => {
  await servers?.close();
  kubelet?.closeAllConnections();
  kubelet?.close();
});

describe("ResourceService and the typed services respond as REST does", () => {
  it.each(builtinResources.map((declaration) => [idOf(declaration), declaration] as const))(
    "%s",
    (_, declaration) => exercise(servers, declaration),
    60_000,
  );

  it("for a custom resource", async () => {
    const subresources = { status: {}, scale: { specReplicasPath: ".spec.replicas", statusReplicasPath: ".status.replicas" } };
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const versions = [{ name: "v1", served: true, storage: true, schema, subresources }];
    const spec = { group: "custom.example", scope: "Namespaced", names: { plural: "things", kind: "Thing" }, versions };
    const definitions = declared("CustomResourceDefinition.apiextensions.k8s.io/v1");
    await servers.send({
      declaration: definitions,
      method: "Create",
      body: { ...typeOf(definitions), metadata: { name: "things.custom.example" }, spec },
    });
    const { declaration } = servers.twins.rest.test.handlerContext.resources().find("custom.example", "v1", "things") ?? {};
    await exerciseStored(servers, declaration as ResourceDeclaration, {
      object: { spec: { replicas: 1 } },
      change: { spec: { replicas: 2 } },
      status: { replicas: 1 },
    });
  }, 60_000);

  const maps = { declaration: declared("ConfigMap./v1"), namespace };

  it("for lists in pages and in chunks, and for versions that are gone", async () => {
    const { resourceVersion = "" } = runningPod.metadata ?? {};
    const large = { data: { a: "a".repeat(600_000) } };
    for (const name of ["a", "b", "c"]) await create(servers, maps.declaration, name, large);
    type Page = { metadata: { continue: string } };
    const { metadata } = await servers.send<Page>({ ...maps, method: "List", parameters: { limit: 2 } });
    const next = { ...maps, method: "List", parameters: { limit: 2, continue: metadata.continue } } as const;
    await servers.send(next);
    await servers.send({ ...maps, method: "List", parameters: { resourceVersion, resourceVersionMatch: "Exact" } });
    await servers.send({ ...maps, method: "DeleteCollection", parameters: { fieldSelector: "metadata.name!=a" } });
    await servers.send({ ...maps, name: "a", method: "Delete" });
    await servers.send({ declaration: pods, method: "List" });
    for (const { test } of Object.values(servers.twins)) test.storage.compact(test.storage.revision);
    await servers.send(next, "Expired");
    const expire: Interceptor = { onWatch: (watch) => watch.end(newExpired("too old")) };
    const removals = Object.values(servers.twins).map(({ test }) => test.handlerContext.interceptors.add(expire));
    const events = await servers.send({ ...maps, method: "Watch", until: "ERROR" });
    for (const remove of removals) remove();
    expect(events).toMatchObject([{ type: "ERROR", object: { code: 410 } }]);
  }, 60_000);

  it.each([
    [{ resourceVersion: "x" }, "Unknown"],
    [{ labelSelector: "=" }, "BadRequest"],
    [{ fieldSelector: "unknown=1" }, "BadRequest"],
  ] as const)("for a watch with %j", async (parameters, reason) => {
    await servers.send({ ...maps, method: "Watch", parameters, until: "ERROR" }, reason);
  });

  it("for invalid options, and for an eviction that a budget refuses", async () => {
    const body = objectOf(maps.declaration, "options");
    await servers.send({ ...maps, method: "Create", body, parameters: { fieldValidation: "Other" } }, "Invalid");
    const patch = { ...maps, name: "options", method: "Patch" } as const;
    await servers.send({ ...patch, patch: ["APPLY_PATCH", body] }, "Invalid");
    await servers.send({ ...patch, patch: ["APPLY_PATCH", body], parameters: { fieldManager: "applier" } });
    await servers.send({ ...patch, patch: ["MERGE_PATCH", {}], parameters: { force: true } }, "Invalid");
    await servers.send({ ...patch, patch: ["MERGE_PATCH", { unknown: 1 }], parameters: { fieldValidation: "Strict" } }, "Invalid");
    await servers.send({ ...patch, method: "Update", body: objectOf(maps.declaration, "other") }, "BadRequest");
    await servers.send({ ...patch, method: "Delete", deleteOptions: { propagationPolicy: "Other" } }, "Invalid");
    await servers.send({ ...patch, method: "Delete" });
    const budgets = declared("PodDisruptionBudget.policy/v1");
    await create(servers, budgets, "all", { spec: { selector: {}, minAvailable: 1 } });
    const eviction = objectOf({ gvk: { group: "policy", version: "v1", kind: "Eviction" } }, "running");
    await servers.send(
      { declaration: pods, namespace, name: "running", subresource: "eviction", method: "Create", body: eviction },
      "TooManyRequests",
    );
    await servers.send({ declaration: budgets, namespace, name: "all", method: "Delete" });
  });
});

// Authorization sees the address, so a handler must not act on anything else.
describe("an address that does not fit", () => {
  const node = { declaration: declared("Node./v1"), name: "running" };
  const pod = { declaration: pods, namespace, name: "running" };
  const patch = ["MERGE_PATCH", {}] as const;
  const body = objectOf(pods, "new", samples["Pod./v1"]?.object);

  it.each<[string, Request, Reason]>([
    ["Get of an unknown subresource", { ...pod, subresource: "unknown", method: "Get" }, "NotFound"],
    ["Get of an unknown resource", { ...pod, declaration: { ...pods, plural: "unknown" }, method: "Get" }, "NotFound"],
  ])("fails as in REST: %s", async (_, request, reason) => void (await servers.send(request, reason)));

  it("is authorized without a namespace for a cluster-scoped resource, and without a name for a Create", async () => {
    await servers.sendGuarded({ ...node, namespace, method: "Get" });
    await servers.sendGuarded({ ...node, namespace, name: "", method: "List" });
    await servers.sendGuarded({ ...node, namespace, method: "Patch", patch });
    await servers.sendGuarded({ ...pod, name: "other", method: "Create", body, parameters: { dryRun: true } });
  });

  it("selects by the name, if a request for a collection has one", async () => {
    const other = { ...pod, name: "other" };
    expect(await servers.send({ ...other, method: "List" })).toMatchObject({ items: [] });
    const parameters = { sendInitialEvents: true, allowBookmarks: true };
    expect(await servers.send({ ...other, method: "Watch", parameters, until: "BOOKMARK" })).toHaveLength(1);
    await servers.send({ ...other, method: "DeleteCollection" });
    await servers.send({ ...pod, method: "Get" });
  });

  it.each<[string, Request]>([
    ["Create without a namespace", { declaration: pods, method: "Create", body: { ...body, metadata: { name: "new" } } }],
    ["Create with a namespace only in the object", { declaration: pods, method: "Create", body }],
    ["DeleteCollection without a namespace", { declaration: pods, method: "DeleteCollection" }],
    ["Get without a namespace", { ...pod, namespace: "", method: "Get" }],
    ["Get without a name", { ...pod, name: "", method: "Get" }],
    ["Update without a name", { ...pod, name: "", method: "Update", body }],
    ["Patch without a name", { ...pod, name: "", method: "Patch", patch }],
    ["Delete without a name", { ...pod, name: "", method: "Delete" }],
  ])("is refused: %s", (_, request) => servers.expectRefusal(request, codes.INVALID_ARGUMENT));
});

/** Calls a method that is not about objects, and REST's `path`. Both must fail alike for strangers and for `reason`. */
async function callBoth<Message>(method: string, requests: object[], path: string, reason?: Reason): Promise<[Message[], unknown]> {
  const { rest, ...others } = servers.twins;
  const isUpgrade = /\/(exec|attach|portforward)\?/.test(path);
  const protocol = path.includes("/portforward?") ? "portforward.k8s.io" : "v4.channel.k8s.io";
  const upgrade = isUpgrade ? { connection: "Upgrade", upgrade: "SPDY/3.1", "x-stream-protocol-version": protocol } : {};
  let last: [Message[], unknown] = [[], undefined];
  servers.hasDiverged = true;
  for (const [expected, headers] of [...strangers, [reason, {}] as const]) {
    kubeletURLs.length = 0;
    const result = await fetchREST(rest, isUpgrade ? "POST" : "GET", path, { headers: { ...upgrade, ...headers } });
    const urls = kubeletURLs.splice(0);
    for (const { client } of Object.values(others)) {
      const { messages, error, warnings } = await client.call<Message>(`lenj.api.v1.${method}`, requests, { headers });
      expectSame(method, error === undefined ? { ...result, warnings } : failureOf(error, warnings), result, expected);
      expect(kubeletURLs.splice(0)).toEqual(urls);
      last = [messages, result.document];
    }
  }
  servers.hasDiverged = false;
  return last;
}

describe("PodService", () => {
  type Message = Partial<Record<"data" | "stdout" | "stderr", Buffer>> & { exit?: object };
  const textOf = (messages: Message[], field: "data" | "stdout" | "stderr"): string => messages.map((one) => one[field] ?? "").join("");
  const pod = { namespace, name: "running" };
  const url = (name: string, rest: string): string => `/api/v1/namespaces/${namespace}/pods/${name}/${rest}`;

  it("Logs", async () => {
    const options = { container: "c", follow: true, previous: true, timestamps: true, tailLines: 2, sinceSeconds: 3, limitBytes: 400 };
    const query = Object.entries(options).map((entry) => entry.join("="));
    const [messages, log] = await callBoth<Message>("PodService/Logs", [{ ...pod, ...options }], url("running", `log?${query.join("&")}`));
    expect([textOf(messages, "data"), log]).toEqual([log, expect.stringContaining("tailLines=2")]);
    await callBoth("PodService/Logs", [{ ...pod, name: "missing" }], url("missing", "log"), "NotFound");
    await callBoth("PodService/Logs", [{ ...pod, container: "x" }], url("running", "log?container=x"), "BadRequest");
    await callBoth("PodService/Logs", [{ ...pod, tailLines: -1 }], url("running", "log?tailLines=-1"), "Invalid");
  });

  it.each([
    ["Exec", ["say", "it"]],
    ["Attach", []],
  ])("%s", async (method, command) => {
    const query = `${method.toLowerCase()}?${command.map((part) => `command=${part}&`).join("")}stdin=true&stdout=true&stderr=true`;
    const call = (name: string, container: string, reason?: Reason): Promise<[Message[], unknown]> => {
      const requests = [{ start: { ...pod, name, container, command, stdin: true } }, { stdin: Buffer.from("input") }];
      return callBoth(`PodService/${method}`, requests, url(name, `${query}&container=${container}`), reason);
    };
    const [messages] = await call("running", "c");
    expect([textOf(messages, "stdout"), textOf(messages, "stderr")]).toEqual(["input", "to stderr"]);
    expect(messages.at(-1)).toEqual({ exit: { code: 3, message: expect.stringContaining("exit code 3") } });
    await call("missing", "c", "NotFound");
    await call("running", "x", "BadRequest");
  });

  it("PortForward", async () => {
    const call = (name: string, reason?: Reason): Promise<[Message[], unknown]> =>
      callBoth(
        "PodService/PortForward",
        [{ start: { ...pod, name, port: 80 }, data: Buffer.from("first") }],
        url(name, "portforward?ports=80"),
        reason,
      );
    expect(textOf((await call("running"))[0], "data")).toBe("80: first");
    await call("missing", "NotFound");
  });

  it.each([
    ["Exec", { start: pod }, codes.INVALID_ARGUMENT, "command must be given"],
    ["PortForward", { start: pod }, codes.INVALID_ARGUMENT, "from 1 to 65535, not 0"],
    ["PortForward", { start: { ...pod, port: 70000 } }, codes.INVALID_ARGUMENT, "from 1 to 65535, not 70000"],
    ["Logs", { ...pod, follow: true }, codes.UNAVAILABLE, "was interrupted"],
  ])("names the cause when %s fails for %j", async (method, request, code, cause) => {
    for (const { client } of Object.values(servers.twins)) {
      const { error } = await client.call(`lenj.api.v1.PodService/${method}`, [request]);
      expect(error).toMatchObject({ code, details: expect.stringContaining(cause) });
    }
  });

  it("reports a closed port, and a stream that does not begin with `start`", async () => {
    for (const { client } of Object.values(servers.twins)) {
      const closed = await client.call("lenj.api.v1.PodService/PortForward", [{ start: { ...pod, port: 81 } }]);
      expect(closed.error).toMatchObject({ code: codes.UNAVAILABLE, details: expect.stringContaining("connection refused") });
      for (const method of ["Exec", "Attach", "PortForward"])
        for (const requests of [[], [{}]]) {
          const { error } = await client.call(`lenj.api.v1.PodService/${method}`, requests);
          expect(error).toMatchObject({ code: codes.INVALID_ARGUMENT, details: "the first message must have `start`" });
        }
    }
  });
});

describe("SchemaService", () => {
  it("Discover lists what REST's discovery does", async () => {
    const [[message]] = await callBoth<{ resources: object[] }>("SchemaService/Discover", [{}], "/apis");
    type Resource = {
      resource: string;
      scope: string;
      verbs: string[];
      responseKind: { kind: string };
      subresources?: { subresource: string }[];
    };
    type Groups = { items: { metadata: { name?: string }; versions: { version: string; resources: Resource[] }[] }[] };
    const headers = { accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList" };
    const discover = (path: string): Promise<Groups[]> =>
      Promise.all(Object.values(servers.twins).map(async (twin) => (await fetchREST(twin, "GET", path, { headers })).document as Groups));
    const groups = [await discover("/api"), await discover("/apis")].flatMap(([first]) => first?.items ?? []);
    const expected = groups.flatMap(({ metadata, versions }) =>
      versions.flatMap(({ version, resources }) =>
        resources.map(({ resource, scope, verbs, responseKind: { kind }, subresources }) => ({
          group: metadata.name || undefined,
          version,
          resource,
          kind,
          verbs,
          namespaced: scope === "Namespaced" || undefined,
          subresources: subresources?.map(({ subresource }) => subresource),
        })),
      ),
    );
    expect(new Set(message?.resources)).toEqual(new Set(expected));
  });

  it("Decode returns the message that a dry run of the manifest has", async () => {
    const manifest = objectOf(declared("Deployment.apps/v1"), "decoded", samples["Deployment.apps/v1"]?.object);
    const request = { manifests: Buffer.from(JSON.stringify(manifest)), withMessages: true };
    const [[reply]] = await callBoth<{ objects: [{ json: Buffer; message: Buffer }] }>("SchemaService/Decode", [request], "/openapi/v3");
    const [{ json, message }] = (reply as NonNullable<typeof reply>).objects;
    expect(JSON.parse(String(json))).toEqual(manifest);
    const { spec } = await servers.send<{ spec: object }>({
      declaration: declared("Deployment.apps/v1"),
      namespace,
      method: "Create",
      body: manifest,
      parameters: { dryRun: true },
    });
    const { codec } = servers.twins.rest.test.handlerContext;
    expect(message).toEqual(
      Buffer.from(codec.encodeMessage({ ...manifest, spec } as KubernetesObject, declared("Deployment.apps/v1").gvk)),
    );
  });
});

/** lab-rpc.e2e.test.ts calls the lab API, which a lab's supervisor serves. */
const served = [...services.keys()].filter((name) => name !== "lenj.lab.v1.LabService");

it("reflection lists and describes the services of the .proto files, and each is healthy", async () => {
  const { client } = servers.twins.json;
  const reflect = async (requests: object[]): Promise<object[]> =>
    (await client.call<object>("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", requests)).messages;
  expect(await reflect([{ listServices: "*" }])).toMatchObject([
    { listServicesResponse: { service: served.toSorted().map((name) => ({ name })) } },
  ]);
  const described = await reflect(served.map((name) => ({ fileContainingSymbol: name })));
  expect(described).toMatchObject(served.map(() => ({ fileDescriptorResponse: {} })));
  for (const service of served.filter((name) => name.startsWith("lenj.")))
    expect((await client.call("grpc.health.v1.Health/Check", [{ service }])).messages).toEqual([{ status: "SERVING" }]);
  expect((await client.call("grpc.health.v1.Health/Watch", [{}], { until: () => true })).messages).toEqual([{ status: "SERVING" }]);
});

it("has called every method with success", () => {
  const paths = served.flatMap((name) => Object.values(services.get(name) ?? {}).map(({ path }) => path));
  expect(paths.filter((path) => !succeeded.has(path))).toEqual([]);
});
