import { newInvalid } from "@lenj/apimachinery";
import { testWrite, type WriteFacts } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { deviceClaims } from "./device-claims.js";

const reader = new MemoryReader();
const label = "resource.kubernetes.io/admin-access";
reader.put({ group: "", resource: "namespaces" }, { metadata: { name: "plain" } });
reader.put({ group: "", resource: "namespaces" }, { metadata: { name: "admin", labels: { [label]: "true" } } });

/** Rights are written `<verb> <subresource> <namespace>/<name>`. */
async function write(facts: WriteFacts, ...rights: string[]): Promise<void> {
  const authorizer = {
    authorize: ({ verb, subresource, namespace, name }: { verb: string; subresource: string; namespace: string; name: string }) => {
      const decision = rights.includes(`${verb} ${subresource} ${namespace}/${name}`) ? ("allow" as const) : ("noOpinion" as const);
      return { decision, reason: "" };
    },
  };
  const tolerationSeconds = { notReady: 300, unreachable: 300 };
  const plugin = deviceClaims({ reader, authorizer, enabled: [], disabled: [], tolerationSeconds });
  const attributes = { ...testWrite({ namespace: "plain", ...facts }), verbOfRequest: "patch" };
  const errors = await plugin.check?.(attributes);
  if (errors?.length) throw newInvalid(attributes.kind, attributes.name, errors);
}

const claims = "resource.k8s.io/resourceclaims";
const claim = (exactly: object): object => ({
  kind: "ResourceClaim",
  metadata: { name: "c" },
  spec: { devices: { requests: [{ name: "r", exactly }] } },
});

it("gives access for administration in marked namespaces alone", async () => {
  const object = claim({ adminAccess: true });
  await expect(write({ of: claims, object, namespace: "admin" })).resolves.toBeUndefined();
  await expect(write({ of: claims, object })).rejects.toThrow(
    `spec.devices.requests[0].adminAccess: Forbidden: admin access to devices requires the \`${label}: true\` label on the containing namespace`,
  );
  const template = { metadata: { name: "t" }, spec: { spec: (object as { spec: object }).spec } };
  await expect(write({ of: "resource.k8s.io/resourceclaimtemplates", object: template })).rejects.toThrow("admin access to devices");
  const status = { allocation: { devices: { results: [{ adminAccess: true }] } } };
  const facts: WriteFacts = { operation: "UPDATE", of: `${claims}/status`, object: { status }, old: {} };
  await expect(write(facts, "patch binding /")).rejects.toThrow("status.allocation.devices.results[0].adminAccess: Forbidden");
});

it("leaves allocation to who may bind claims, and a device's status to its driver", async () => {
  const nodeSelector = { nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: ["n1"] }] }] };
  const allocation = { devices: { results: [] }, nodeSelector };
  const binding: WriteFacts = { operation: "UPDATE", of: `${claims}/status`, object: { status: { allocation } }, old: {} };
  await expect(write(binding, "patch binding /")).resolves.toBeUndefined();
  await expect(write(binding, "update binding /")).rejects.toThrow(
    'changing status.allocation or status.reservedFor requires resource="resourceclaims/binding", verb="patch" permission',
  );

  const devices = [{ driver: "gpu.example", pool: "p", device: "d" }];
  const report: WriteFacts = { ...binding, object: { status: { allocation, devices } }, old: { status: { allocation } } };
  await expect(write(report, "arbitrary-node:patch driver plain/gpu.example")).resolves.toBeUndefined();
  await expect(write(report, "arbitrary-node:patch driver plain/other.example")).rejects.toThrow('verb="[arbitrary-node:patch]"');
  const near = "associated-node:patch driver plain/gpu.example";
  const on = (node: string): WriteFacts => ({
    ...report,
    user: { username: "system:serviceaccount:a:b", groups: [], extra: { "authentication.kubernetes.io/node-name": [node] } },
  });
  await expect(write(on("n1"), near)).resolves.toBeUndefined();
  await expect(write(on("n2"), near)).rejects.toThrow("changing status.devices requires");
});

it("refuses selectors that do not compile", async () => {
  const choosing = (expression: string): WriteFacts => ({ of: claims, object: claim({ selectors: [{ cel: { expression } }] }) });
  await expect(write(choosing('device.driver == "gpu.example"'))).resolves.toBeUndefined();
  await expect(write(choosing("device.color"))).rejects.toThrow(
    "spec.devices.requests[0].exactly.selectors[0].cel.expression: Invalid value",
  );
  const stored = { spec: { selectors: [{ cel: { expression: "!" } }] } };
  const classes: WriteFacts = { of: "resource.k8s.io/deviceclasses", operation: "UPDATE", object: stored, old: stored };
  await expect(write(classes)).resolves.toBeUndefined();
  await expect(write({ ...classes, old: {} })).rejects.toThrow("compilation failed");
});

it("accepts selectors with cel.bind(), up to the cost limit", async () => {
  const choose = (expression: string): Promise<void> => write({ of: claims, object: claim({ selectors: [{ cel: { expression } }] }) });
  await choose('cel.bind(gpu, device.attributes["gpu.example"], gpu.model.matches("^A1.*") && gpu["name"].lowerAscii().contains("x"))');
  await choose('device.attributes["gpu.example"].model.matches("^A1.*") && device.driver.endsWith(".example")');
  await choose('device.capacity["gpu.example"].memory.compareTo(quantity("1Gi")) >= 0 && device.attributes.exists(d, d.contains("gpu"))');
  const all = (name: string): string => `device.attributes.all(${name}, `;
  await expect(choose(`${[..."abcd"].map(all).join("")}true))))`)).rejects.toThrow("too complex, exceeds cost limit");
});

it("needs no permission to bind before Kubernetes 1.36", async () => {
  const emulation = { release: "1.35", gates: {} };
  const plugin = deviceClaims({ reader, emulation, enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } });
  const binding = testWrite({ operation: "UPDATE", of: `${claims}/status`, object: { status: { allocation: {} } }, old: {} });
  expect(await plugin.check?.(binding)).toEqual([]);
});
