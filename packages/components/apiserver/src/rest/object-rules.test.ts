// Rules of single kinds that their schemas do not show. Each expectation is what kube-apiserver 1.36 does.
import { RecordedServer } from "../testing/recorded-admission.js";

const core = "/api/v1/namespaces/default";
const pod = `${core}/pods/a`;
const container = { name: "c", image: "i" };

let server: RecordedServer;
beforeEach(async () => {
  server = await RecordedServer.start();
});
afterEach(() => server[Symbol.asyncDispose]());

const send: RecordedServer["send"] = (...request) => server.send(...request);
/** The message of a failure, or else the code. */
const outcome = async (...request: Parameters<typeof send>): Promise<unknown> => {
  const { code, document } = await send(...request);
  return code < 300 ? code : (document as { message: string }).message;
};
const saying = (text: string): unknown => expect.stringContaining(text);
const named = (annotations: object = {}, name = "a"): object => ({ metadata: { name, annotations } });
const podOf = (spec: object, annotations?: object): object => ({ ...named(annotations), spec: { containers: [container], ...spec } });
const serviceOf = (type: string, ports: object[], annotations?: object): object => ({ ...named(annotations), spec: { type, ports } });
const seccomp = "seccomp.security.alpha.kubernetes.io/pod";
const appArmor = "container.apparmor.security.beta.kubernetes.io/c";
const ranges = "service.beta.kubernetes.io/load-balancer-source-ranges";
const volumeSpec = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/a" } };

it.each<[string, string, object]>([
  [
    "seccomp type in annotation and field must match",
    `${core}/pods`,
    podOf({ securityContext: { seccompProfile: { type: "RuntimeDefault" } } }, { [seccomp]: "unconfined" }),
  ],
  [
    "apparmor type in annotation and field must match",
    `${core}/podtemplates`,
    { ...named(), template: podOf({ securityContext: { appArmorProfile: { type: "RuntimeDefault" } } }, { [appArmor]: "unconfined" }) },
  ],
  [
    "tolerations[0].operator: Unsupported",
    `${core}/pods`,
    podOf({}, { "scheduler.alpha.kubernetes.io/tolerations": '[{"key":"k","operator":"X"}]' }),
  ],
  ["taints[0].effect: Required", "/api/v1/nodes", named({ "scheduler.alpha.kubernetes.io/taints": '[{"key":"k"}]' })],
  [
    "may only be used when `type` is 'LoadBalancer'",
    `${core}/services`,
    serviceOf("ClusterIP", [{ port: 1 }], { [ranges]: "192.0.2.0/24" }),
  ],
  ["must be a valid CIDR", `${core}/services`, serviceOf("LoadBalancer", [{ port: 1 }], { [ranges]: "192.0.2.0/24, 192.0.2.1" })],
  [
    "may not specify mount options",
    "/api/v1/persistentvolumes",
    { ...named({ "volume.beta.kubernetes.io/mount-options": "ro" }), spec: volumeSpec },
  ],
  ["claims may not be set", `${core}/pods`, podOf({ resources: { claims: [] } })],
  [
    "provided port is already allocated",
    `${core}/services`,
    serviceOf("NodePort", [
      { name: "a", port: 1, nodePort: 30_001 },
      { name: "b", port: 2, nodePort: 30_001, protocol: "UDP" },
    ]),
  ],
  [
    "must specify at least one Policy",
    "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
    {
      ...named(),
      spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "A", name: "a" }, maxReplicas: 1, behavior: { scaleUp: { policies: [] } } },
    },
  ],
])("refuses with: %s", async (message, url, body) => {
  expect(await outcome("POST", url, body)).toEqual(saying(message));
});

it("takes an empty map for a change of an immutable ConfigMap", async () => {
  const [url, fields] = [`${core}/configmaps`, { immutable: true, binaryData: {} }];
  expect(await outcome("POST", url, { ...named(), ...fields })).toBe(201);
  expect(await outcome("PUT", `${url}/a`, { ...named(), ...fields })).toEqual(saying("immutable"));
  expect(await outcome("merge", `${url}/a`, named({ a: "b" }))).toBe(200);
});

it("keeps the system's priority classes", async () => {
  const url = "/apis/scheduling.k8s.io/v1/priorityclasses";
  const critical = { ...named({}, "system-node-critical"), value: 2_000_001_000 };
  expect(await outcome("POST", url, { ...critical, globalDefault: true })).toEqual(saying("must be false"));
  await send("POST", url, critical);
  expect(await outcome("DELETE", `${url}/system-node-critical`)).toEqual(saying("cannot be deleted"));
  expect(await outcome("merge", `${url}/system-node-critical`, { globalDefault: true })).toBe(200);
});

it.each<[object, string[]]>([
  [{ name: "a" }, ["app", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name", "controller-uid", "job-name"]],
  [{ generateName: "a-" }, ["app"]],
])("labels the Job %j with %j", async (metadata, labels) => {
  const template = { metadata: { labels: { app: "a" } }, spec: { containers: [container], restartPolicy: "Never" } };
  const { document } = await send("POST", "/apis/batch/v1/namespaces/default/jobs", { metadata, spec: { template } });
  expect(Object.keys((document as { metadata: { labels: object } }).metadata.labels).sort()).toEqual(labels);
});

it("gives a PVC its phase after admission", async () => {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const { document, reviews } = await send("POST", `${core}/persistentvolumeclaims`, { ...named(), spec });
  expect(reviews.at(-1)).not.toHaveProperty("object.status.phase");
  expect(document).toHaveProperty("status.phase", "Pending");
});

it("shares a node port among the protocols of a port only in a new Service", async () => {
  const ports = [
    { name: "a", port: 53 },
    { name: "b", port: 53, protocol: "UDP" },
  ];
  const nodePorts = async (...request: Parameters<typeof send>): Promise<Set<number>> =>
    new Set(((await send(...request)).document as { spec: { ports: { nodePort: number }[] } }).spec.ports.map(({ nodePort }) => nodePort));
  expect(await nodePorts("POST", `${core}/services?dryRun=All`, serviceOf("NodePort", ports))).toEqual(new Set([32_769]));
  await send("POST", `${core}/services`, serviceOf("ClusterIP", ports));
  expect((await nodePorts("merge", `${core}/services/a`, { spec: { type: "NodePort" } })).size).toBe(2);
});

describe("a pod", () => {
  const sized = (cpu: string): object => ({ containers: [{ ...container, resources: { requests: { cpu } } }] });
  const report = (state: object): Promise<unknown> =>
    outcome("merge", `${pod}/status`, { status: { containerStatuses: [{ name: "c", state }] } });

  it("is BestEffort with empty resources of its own", async () => {
    expect((await send("POST", `${core}/pods`, podOf({ ...sized("1"), resources: {} }))).document).toHaveProperty(
      "status.qosClass",
      "BestEffort",
    );
  });

  it("is not resized on a node that reports no resources", async () => {
    await send("POST", `${core}/pods`, podOf(sized("1")));
    await report({ running: {} });
    expect(await outcome("merge", `${pod}/resize`, { spec: sized("2") })).toEqual(saying("without support for resize"));
  });

  it("does not lose its resources by a resize", async () => {
    await send("POST", `${core}/pods`, podOf({ resources: { requests: { cpu: "1" } } }));
    expect(await outcome("merge", `${pod}/resize`, { spec: { resources: null } })).toEqual(saying("pod-level resources cannot be removed"));
  });

  it("does not restart a container against its own policy", async () => {
    await send("POST", `${core}/pods`, podOf({ containers: [{ ...container, restartPolicy: "Never" }] }));
    await report({ terminated: { exitCode: 1 } });
    expect(await report({ running: {} })).toEqual(saying("may not be transitioned"));
  });

  it("has its annotations checked by status and binding", async () => {
    await send("POST", `${core}/pods`, podOf({}));
    expect(await outcome("merge", `${pod}/status`, named({ [seccomp]: "x" }))).toEqual(saying("valid seccomp profile"));
    expect(await outcome("POST", `${pod}/binding`, { ...named({ [appArmor]: "unconfined" }), target: { name: "n" } })).toEqual(
      saying("may not add"),
    );
  });

  it("gets no warning for an AppArmor annotation that repeats its field", async () => {
    const body = podOf({ securityContext: { appArmorProfile: { type: "Unconfined" } } }, { [appArmor]: "unconfined" });
    expect((await send("POST", `${core}/pods`, body)).headers).not.toHaveProperty("warning");
  });
});

it("hides the traffic policy of a Service that became an ExternalName, except from watches", async () => {
  await send("POST", `${core}/services`, serviceOf("ClusterIP", [{ port: 1 }]));
  const watch = server.front.watch(`${core}/services?watch=true`);
  await send("GET", `${core}/services`);
  const { document } = await send("merge", `${core}/services/a`, { spec: { type: "ExternalName", externalName: "a" } });
  expect(document).not.toHaveProperty("spec.internalTrafficPolicy");
  expect((await send("GET", `${core}/services`)).document).not.toHaveProperty("items.0.spec.internalTrafficPolicy");
  await watch.stop();
  expect(watch.events.at(-1)).toHaveProperty("object.spec.internalTrafficPolicy", "Cluster");
});

it("creates a Service by an update of its status, without an address", async () => {
  const { code, document } = await send("PUT", `${core}/services/a/status`, serviceOf("ClusterIP", [{ port: 1 }]));
  expect(code).toBe(201);
  expect(document).not.toHaveProperty("spec.clusterIP");
});

it("prints a node's architecture after its kernel", async () => {
  await send("POST", "/api/v1/nodes", { ...named(), status: { nodeInfo: { kernelVersion: "6", architecture: "amd64" } } });
  const headers = { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" };
  expect((await server.front.request("GET", "/api/v1/nodes", { headers })).document).toHaveProperty("rows.0.cells.8", "6 (amd64)");
});

it("raises the generation of a NetworkPolicy for an empty map", async () => {
  const url = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";
  const policy = { ...named(), spec: { podSelector: { matchLabels: {} } } };
  await send("POST", url, policy);
  expect((await send("PUT", `${url}/a`, policy)).document).toHaveProperty("metadata.generation", 2);
});

it("names a missing capacity null", async () => {
  const volume = { ...named(), spec: { ...volumeSpec, capacity: undefined } };
  expect(await outcome("POST", "/api/v1/persistentvolumes", volume)).toEqual(saying("spec.capacity: Unsupported value: null"));
});

it("checks the rest of a pod whose deadline is taken away", async () => {
  await send("POST", `${core}/pods`, podOf({ activeDeadlineSeconds: 9 }));
  expect(await outcome("merge", pod, { spec: { activeDeadlineSeconds: null, hostname: "h" } })).toMatch(/to nil value.*may not change/);
});
