// An extension server behind an APIService, as kubectl and the extension server see it.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { createSelfSigned } from "@lenj/component-base/pki";
import { type Cluster, startCluster } from "../index.js";

const groupVersion = "weather.example.com/v1";
const reports = {
  kind: "APIResourceList",
  apiVersion: "v1",
  groupVersion,
  resources: [{ name: "reports", singularName: "report", namespaced: true, kind: "Report", verbs: ["get", "list"], shortNames: ["wr"] }],
};

const openapiURL = `/openapi/v3/apis/${groupVersion}?hash=1`;
const openapi = {
  openapi: "3.0.0",
  info: { title: "Weather", version: "1" },
  paths: {
    [`/apis/${groupVersion}/reports`]: {
      get: {
        "x-kubernetes-action": "list",
        "x-kubernetes-group-version-kind": { group: "weather.example.com", version: "v1", kind: "Report" },
      },
    },
  },
  components: {
    schemas: {
      "com.example.weather.v1.Report": {
        description: "What the sky does.",
        type: "object",
        "x-kubernetes-group-version-kind": [{ group: "weather.example.com", version: "v1", kind: "Report" }],
      },
    },
  },
};

describe("an extension server", () => {
  let cluster: Cluster;
  let server: Server;
  let folder: string;
  let isBroken = false;
  let held: (() => void)[] | undefined;

  beforeAll(async () => {
    const tls = await createSelfSigned({ organization: "lenj-test", hosts: ["weather.default.svc"], validDays: 1, nowMs: Date.now() });
    server = createServer(tls, (request, response) => {
      response.setHeader("content-type", "application/json");
      response.statusCode = isBroken ? 500 : 200;
      if (request.url?.endsWith("/moved")) return void response.writeHead(302, { location: "/version" }).end();
      const asked = { user: request.headers["x-remote-user"], groups: request.headers["x-remote-group"] };
      const item = { kind: "Report", apiVersion: groupVersion, metadata: { name: "today", namespace: "default" }, asked };
      const list = { kind: "ReportList", apiVersion: groupVersion, metadata: {}, items: [item] };
      const documents: Readonly<Record<string, object>> = {
        [`/apis/${groupVersion}`]: reports,
        "/openapi/v3": { paths: { [`apis/${groupVersion}`]: { serverRelativeURL: openapiURL } } },
        [`/openapi/v3/apis/${groupVersion}`]: openapi,
      };
      const respond = () => void response.end(JSON.stringify(documents[request.url?.replace(/\?.*/, "") ?? ""] ?? list));
      if (held !== undefined && request.url === `/apis/${groupVersion}`) held.push(respond);
      else respond();
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    cluster = await startCluster({ authorization: "AlwaysAllow", clock: "real", nodes: 0 });
    folder = mkdtempSync(`${tmpdir()}/lenj-extension-`);
    writeFileSync(`${folder}/kubeconfig`, await cluster.kubeconfig());
    await cluster.apply([
      {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: "weather", namespace: "default" },
        spec: { type: "ExternalName", externalName: "localhost" },
      } as object,
      {
        apiVersion: "apiregistration.k8s.io/v1",
        kind: "APIService",
        metadata: { name: "v1.weather.example.com" },
        spec: {
          group: "weather.example.com",
          version: "v1",
          groupPriorityMinimum: 100,
          versionPriority: 100,
          service: { name: "weather", namespace: "default", port: (server.address() as AddressInfo).port },
          caBundle: Buffer.from(tls.cert).toString("base64"),
        },
      } as object,
    ]);
  }, 60_000);

  afterAll(async () => {
    await cluster.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    rmSync(folder, { recursive: true });
  });

  const kubectl = async (...args: string[]): Promise<string> => {
    const env = { ...process.env, HOME: folder, KUBECONFIG: `${folder}/kubeconfig` };
    return (await promisify(execFile)("kubectl", args, { env })).stdout;
  };

  it("stays available while a change of its APIService is checked", async () => {
    await kubectl("wait", "--for=condition=Available", "apiservice/v1.weather.example.com", "--timeout=30s");
    held = [];
    const apiServices = { group: "apiregistration.k8s.io", version: "v1", resource: "apiservices" };
    await cluster.client.patch(apiServices, { name: "v1.weather.example.com" }, { type: "merge", body: { spec: { versionPriority: 70 } } });
    expect(await kubectl("get", "--raw", `/apis/${groupVersion}/namespaces/default/reports`)).toContain("today");
    for (const respond of held) respond();
    held = undefined;
  }, 60_000);

  it("cannot redirect a client", async () => {
    await kubectl("wait", "--for=condition=Available", "apiservice/v1.weather.example.com", "--timeout=30s");
    await expect(kubectl("get", "--raw", `/apis/${groupVersion}/moved`)).rejects.toThrow("attempted to redirect");
  }, 60_000);

  it("is discovered and asked in the name of the client, and said to be away when it fails", async () => {
    await kubectl("wait", "--for=condition=Available", "apiservice/v1.weather.example.com", "--timeout=30s");
    const [report] = (JSON.parse(await kubectl("get", "wr", "-o", "json", "--as=jane")) as { items: { asked: object }[] }).items;
    expect(report?.asked).toEqual({ user: "jane", groups: "system:authenticated" });
    expect(await kubectl("explain", "reports")).toContain("What the sky does.");
    isBroken = true;
    await kubectl("annotate", "apiservice/v1.weather.example.com", "a=b");
    await kubectl("patch", "apiservice/v1.weather.example.com", "--type=merge", "-p", '{"spec":{"versionPriority":50}}');
    await kubectl("wait", "--for=condition=Available=False", "apiservice/v1.weather.example.com", "--timeout=30s");
    await expect(kubectl("get", "--raw", `/apis/${groupVersion}/namespaces/default/reports`)).rejects.toThrow(
      "unable to handle the request",
    );
  }, 60_000);
});
