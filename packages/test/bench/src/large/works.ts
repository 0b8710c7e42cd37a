// The large requests. Each runs once and without a warm-up, because the first one is the most expensive.
import { setTimeout as sleep } from "node:timers/promises";
import { formatYAML } from "@lenj/apimachinery/yaml";
import { eventually } from "@lenj/base/testing";
import { pod } from "../api/objects.js";
import type { Client, Request } from "./client.js";
import { definition, definitionName, definitionsPath, groupOf, instance, usualSizeBytes } from "./objects.js";

export interface Run {
  readonly client: Client;
  /** Multiplies all sizes. */
  readonly scale: number;
  measure(name: string, work: Request | (() => Promise<unknown>)): Promise<void>;
}

const protobuf = "application/vnd.kubernetes.protobuf";
const table = "application/json;as=Table;v=v1;g=meta.k8s.io";
const get = (path: string, accept = "application/json"): Request => ({ path, headers: { accept } });
const post = (path: string, object: object): Request => ({ path, method: "POST", body: JSON.stringify(object) });
const instancesPath = (id: number): string => `/apis/${groupOf(id)}/v1/namespaces/default/k${id}s`;

const patch = (id: number, type: string, body: string): Request => ({
  path: `${definitionsPath}/${definitionName(id)}?fieldManager=bench&fieldValidation=Strict`,
  method: "PATCH",
  headers: { "content-type": `application/${type}` },
  body,
});

async function untilServed(client: Client, id: number): Promise<void> {
  await eventually(`the instances of definition ${id}`, () => client.send(get(instancesPath(id))).then(() => true));
}

async function openapi({ client, scale, measure }: Run): Promise<void> {
  const count = Math.ceil(300 * scale);
  const discovery = get("/apis", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
  const v2 = get("/openapi/v2", "application/com.github.proto-openapi.spec.v2@v1.0+protobuf");
  const v3 = (id: number): Request => get(`/openapi/v3/apis/${groupOf(id)}/v1`);
  const creates = Array.from({ length: count }, (_, id) => post(definitionsPath, definition(id, usualSizeBytes(id))));
  await measure(`install ${count} CRDs, with discovery and OpenAPI v3`, async () => {
    for (const [id, create] of creates.entries()) {
      await client.send(create);
      if (id % 10 === 9) await Promise.all([discovery, get("/openapi/v3")].map((request) => client.send(request)));
    }
    await untilServed(client, count - 1);
  });
  await measure("OpenAPI v2, protobuf", v2);
  await measure("OpenAPI v2, JSON", get("/openapi/v2"));
  await measure("OpenAPI v2, JSON without gzip", { path: "/openapi/v2", headers: { "accept-encoding": "identity" } });
  await measure("OpenAPI v3, core and all custom groups at once", () =>
    Promise.all([client.send(get("/openapi/v3/api/v1")), client.repeat(count / 10, 30, (n) => v3(n * 10))]),
  );
  await measure("change a CRD, then discovery, OpenAPI v3 and v2", async () => {
    await client.send(patch(0, "merge-patch+json", JSON.stringify(definition(0, usualSizeBytes(0), 1))));
    await sleep(100);
    for (const request of [discovery, v3(0), v2]) await client.send(request);
  });
  await measure(`list ${count} CRDs`, get(definitionsPath));
}

async function apply({ client, scale, measure }: Run): Promise<void> {
  // The store accepts no object above 1.5 MB.
  const sizeBytes = 1e6 * Math.min(scale, 1);
  const id = 100_000;
  const what = `a CRD of ${sizeBytes / 1e3} KB`;
  const json = (edition: number): string => JSON.stringify(definition(id, sizeBytes, edition));
  const create = patch(id, "apply-patch+yaml", json(0));
  await measure(`server-side apply of ${what}, new`, () => client.send(create).then(() => untilServed(client, id)));
  await measure(`server-side apply of ${what}, changed`, patch(id, "apply-patch+yaml", json(1)));
  await measure(`server-side apply of ${what}, YAML`, patch(id, "apply-patch+yaml", formatYAML(definition(id, sizeBytes, 2))));
  await measure(`merge patch (client-side apply) of ${what}`, patch(id, "merge-patch+json", json(3)));
  await measure(`first custom resource of ${what}`, post(instancesPath(id), instance(id)));
}

async function list({ client, scale, measure }: Run): Promise<void> {
  const count = Math.ceil(20_000 * scale);
  const path = "/api/v1/namespaces/default/pods";
  const body = pod();
  await client.repeat(count, 64, () => ({ path, method: "POST", body, headers: { accept: table } }));
  const forms: Readonly<Record<string, Request>> = {
    JSON: get(path),
    protobuf: get(path, protobuf),
    Table: get(path, table),
    metadata: get(path, `${protobuf};as=PartialObjectMetadataList;v=v1;g=meta.k8s.io`),
    selectors: get(`${path}?labelSelector=pod-template-hash,app.kubernetes.io/name%3Dweb&fieldSelector=status.phase%3DRunning`),
    "indented JSON": get(`${path}?pretty=true`),
  };
  for (const [form, request] of Object.entries(forms)) await measure(`list ${count} pods, ${form}`, request);
}

async function collection({ client, scale, measure }: Run): Promise<void> {
  const count = Math.ceil(5_000 * scale);
  const id = 200_000;
  const path = instancesPath(id);
  await client.send(post(definitionsPath, definition(id, usualSizeBytes(id))));
  await untilServed(client, id);
  const create = post(path, instance(id));
  await client.repeat(count, 64, () => create);
  await measure(`list ${count} custom resources, JSON`, get(path));
  await measure(`list ${count} custom resources, Table`, get(path, table));
  await measure(`delete ${count} custom resources`, { path, method: "DELETE" });
}

export const works: Readonly<Record<string, (run: Run) => Promise<void>>> = { openapi, apply, collection, list };
