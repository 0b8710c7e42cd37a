// Rare requests, with the responses of kube-apiserver 1.36.
import { RecordedServer } from "../testing/recorded-admission.js";

const core = "/api/v1/namespaces/default";
const apps = "/apis/apps/v1/namespaces/default";
const metadata = { name: "a" };
const labels = { app: "a" };
const workload = {
  metadata,
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [{ name: "c", image: "i" }] } } },
};

let server: RecordedServer;
beforeEach(async () => {
  server = await RecordedServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const send: RecordedServer["send"] = (...request) => server.send(...request);

it("responds with an empty object to the dry run of a deletion that drops the last finalizer", async () => {
  await send("POST", `${apps}/deployments`, workload);
  await send("DELETE", `${apps}/deployments/a?propagationPolicy=Foreground`);
  const { document } = await send("DELETE", `${apps}/deployments/a?propagationPolicy=Background&dryRun=All`);
  expect(document).toMatchObject({ kind: "Deployment", spec: { replicas: 0 } });
  expect(document).not.toHaveProperty("metadata.name");
  const { resourceVersion } = (await send("GET", `${apps}/deployments/a`)).document["metadata"];
  const options = { propagationPolicy: "Background", preconditions: { resourceVersion } };
  expect((await send("DELETE", `${apps}/deployments/a`, options)).code).toBe(409);
});

it("gives an atomic list to the writer who adds an empty list to an item, but not an atomic object", async () => {
  const url = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";
  await send("POST", url, { metadata, spec: { ingress: [{}] } });
  const spec = { podSelector: { matchExpressions: [] }, ingress: [{ ports: [] }] };
  const { document } = await send("merge", `${url}/a?fieldManager=two`, { spec });
  expect(document["metadata"]["managedFields"]).toContainEqual(
    expect.objectContaining({ manager: "two", fieldsV1: { "f:spec": { "f:ingress": {} } } }),
  );
});

it("keeps the generation of a NetworkPolicy whose empty policyTypes get their default again", async () => {
  const url = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";
  await send("POST", url, { metadata, spec: {} });
  expect((await send("merge", `${url}/a`, { spec: { policyTypes: [] } })).document["metadata"]["generation"]).toBe(1);
});

it("allocates from a ServiceCIDR that has no condition yet", async () => {
  await send("POST", "/apis/networking.k8s.io/v1/servicecidrs", { metadata, spec: { cidrs: ["192.0.2.0/24"] } });
  expect((await send("POST", `${core}/services`, { metadata, spec: { clusterIP: "192.0.2.9", ports: [{ port: 80 }] } })).code).toBe(201);
});

it("gives the dry run of a Service the network's address, or one that is taken", async () => {
  const addressOf = async (query: string, name: string, clusterIP?: string): Promise<string> =>
    (await send("POST", `${core}/services${query}`, { metadata: { name }, spec: { clusterIP, ports: [{ port: 80 }] } })).document["spec"][
      "clusterIP"
    ];
  const taken = await addressOf("", "a");
  expect(await addressOf("?dryRun=All", "b", taken)).toBe(taken);
  expect(await addressOf("?dryRun=All", "b")).toMatch(/\.0\.0$/);
});

it("shows clusterIPs for an ExternalName that was stored with a clusterIP alone", async () => {
  await send("POST", `${core}/services`, { metadata, spec: { ports: [{ port: 80 }] } });
  const spec = { type: "ExternalName", externalName: "example.com", clusterIP: "192.0.2.1" };
  expect((await send("PUT", `${core}/services/a`, { metadata, spec })).document).toHaveProperty("spec.clusterIPs", ["192.0.2.1"]);
});

it("compiles no selector of a device request that has both forms", async () => {
  const exactly = { deviceClassName: "c", selectors: [{ cel: { expression: "(" } }] };
  const requests = [{ name: "r", exactly, firstAvailable: [{ name: "s", ...exactly }] }];
  const { document } = await send("POST", "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims", {
    metadata,
    spec: { devices: { requests } },
  });
  expect(document["details"]["causes"]).toMatchObject([{ field: "spec.devices.requests[0]" }]);
});

it("looks for the object before it parses a patch", async () => {
  expect((await send("merge", `${core}/configmaps/a`, "{")).code).toBe(404);
  await send("POST", `${core}/configmaps`, { metadata });
  expect((await send("merge", `${core}/configmaps/a`, "{")).code).toBe(400);
});

it("leaves the generation of a DaemonSet's template out of its metadata alone", async () => {
  expect((await send("POST", `${apps}/daemonsets`, workload)).document).toHaveProperty("metadata.annotations");
  const headers = { accept: "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1" };
  const { document } = await server.front.request("GET", `${apps}/daemonsets/a`, { headers });
  expect(document).toMatchObject({ metadata });
  expect(document).not.toHaveProperty("metadata.annotations");
});

it("gives a Service that was created through its status no cluster IP in an update", async () => {
  const service = { apiVersion: "v1", kind: "Service", metadata, spec: { ports: [{ port: 80 }] } };
  await send("apply", `${core}/services/a/status?fieldManager=m`, service);
  const { code, document } = await send("PUT", `${core}/services/a`, service);
  expect([code, (document["spec"] as { clusterIP?: string }).clusterIP]).toEqual([200, undefined]);
});

it("stores a raw value for an autoscaler's CPU only when a client of v1 writes it back", async () => {
  const url = (version: string): string => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`;
  const current = async (): Promise<unknown> =>
    (await send("GET", `${url("v2")}/a`)).document["status"]["currentMetrics"][0]["resource"]["current"];
  await send("POST", url("v1"), {
    metadata,
    spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "a" }, maxReplicas: 3 },
  });
  await send("merge", `${url("v1")}/a/status`, { status: { currentCPUUtilizationPercentage: 5 } });
  await send("merge", `${url("v1")}/a`, { spec: { maxReplicas: 4 } });
  expect(await current()).toEqual({ averageUtilization: 5 });
  await send("merge", `${url("v1")}/a/status`, {});
  expect(await current()).toEqual({ averageUtilization: 5, averageValue: "0" });
});

it("limits the metadata of an attachment", async () => {
  const url = "/apis/storage.k8s.io/v1/volumeattachments";
  await send("POST", url, { metadata, spec: { attacher: "a.example.com", nodeName: "n", source: { persistentVolumeName: "v" } } });
  const { document } = await send("merge", `${url}/a/status`, { status: { attachmentMetadata: { a: "x".repeat(256 * 1_024) } } });
  expect(document).toMatchObject({ details: { causes: [{ field: "status.attachmentMetadata", reason: "FieldValueTooLong" }] } });
});

it("has no pages in a list of one name", async () => {
  const { document } = await send("POST", `${core}/configmaps`, { metadata });
  await send("merge", `${core}/configmaps/a`, { data: { a: "1" } });
  const query = `fieldSelector=metadata.name%3Da&limit=1&resourceVersion=${document["metadata"]["resourceVersion"]}`;
  expect((await send("GET", `${core}/configmaps?${query}`)).document).toMatchObject({ items: [{ data: { a: "1" } }] });
  expect((await send("GET", `${core}/configmaps?fieldSelector=metadata.name%3Da&continue=x`)).code).toBe(400);
});

it("validates a policy that an apply to its status would create", async () => {
  const policy = { apiVersion: "admissionregistration.k8s.io/v1", kind: "ValidatingAdmissionPolicy", metadata };
  expect((await send("apply", `/apis/${policy.apiVersion}/validatingadmissionpolicies/a/status?fieldManager=m`, policy)).code).toBe(422);
});

it("shows a bookmark in a Table as the row of an empty object, and no Roles as null", async () => {
  const headers = { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" };
  expect((await server.front.request("GET", "/apis/rbac.authorization.k8s.io/v1/roles", { headers })).document).toHaveProperty(
    "rows",
    null,
  );
  const watch = server.front.watch(`${core}/configmaps?watch=true&allowWatchBookmarks=true`, { headers });
  await send("GET", `${core}/configmaps`);
  await watch.stop();
  expect(watch.events).toMatchObject([{ type: "BOOKMARK", object: { rows: [{ cells: ["", 0, "<unknown>"] }] } }]);
});

it("reads a body in the version that it names before it refuses that version", async () => {
  const body = { apiVersion: "v1", kind: "Event", metadata, regarding: {} };
  const { document } = await send("POST", "/apis/events.k8s.io/v1/namespaces/default/events?fieldValidation=Strict", body);
  expect(document["message"]).toContain('unknown field "regarding"');
});

it("reports a policy's broken expression beside its other mistakes", async () => {
  const body = { metadata, spec: { validations: [{ expression: "1" }] } };
  const { document } = await send("POST", "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies", body);
  expect(document["message"]).toMatch(/must evaluate to bool.*spec\.matchConstraints/);
});

it("does not let a JSON patch replace the object with a scalar", async () => {
  await send("POST", `${core}/configmaps`, { metadata });
  expect((await send("json", `${core}/configmaps/a`, [{ op: "replace", path: "", value: "b" }])).code).toBe(422);
});

it("lists a manager's conflicts through a subresource before its others", async () => {
  const url = `${apps}/deployments/a`;
  await send("POST", `${apps}/deployments?fieldManager=m`, { ...workload, spec: { ...workload.spec, minReadySeconds: 1 } });
  await send("merge", `${url}/scale?fieldManager=m`, { spec: { replicas: 2 } });
  const config = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { replicas: 3, minReadySeconds: 2 } };
  expect((await send("apply", `${url}?fieldManager=n`, config)).document).toMatchObject({
    details: { causes: [{ field: ".spec.replicas" }, { field: ".spec.minReadySeconds" }] },
  });
});

it("stores the raw value that v1 shows of an autoscaler's metric only when an apply changes something", async () => {
  const url = (version: string): string => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`;
  await send("POST", url("v1"), {
    metadata,
    spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "a" }, maxReplicas: 3 },
  });
  await send("merge", `${url("v1")}/a/status`, { status: { desiredReplicas: 1, currentCPUUtilizationPercentage: 5 } });
  const currentAfter = async (desiredReplicas: number): Promise<unknown> => {
    const config = { apiVersion: "autoscaling/v1", kind: "HorizontalPodAutoscaler", metadata, status: { desiredReplicas } };
    await send("apply", `${url("v1")}/a/status?fieldManager=m&force=true`, config);
    return (await send("GET", `${url("v2")}/a`)).document["status"]["currentMetrics"][0]["resource"]["current"];
  };
  expect(await currentAfter(1)).toEqual({ averageUtilization: 5 });
  expect(await currentAfter(2)).toEqual({ averageUtilization: 5, averageValue: "0" });
});

it("responds with the stored form of a Service whose deletion waits", async () => {
  await send("POST", `${core}/services`, {
    metadata,
    spec: { type: "ExternalName", externalName: "a.example", internalTrafficPolicy: "Cluster" },
  });
  expect((await send("GET", `${core}/services/a`)).document).not.toHaveProperty("spec.internalTrafficPolicy");
  const { document } = await send("DELETE", `${core}/services/a?propagationPolicy=Foreground`);
  expect(document).toHaveProperty("spec.internalTrafficPolicy", "Cluster");
});
