import { once } from "node:events";
import { connect as connectHTTP2 } from "node:http2";
import { Client, credentials } from "@grpc/grpc-js";
import { describeNeeding, itNeeding, unmetNeeds } from "@lenj/base/testing";
import { ContentType, ResourceServiceService, type WatchEvent } from "@lenj/proto/lenj";
import { WebSocket } from "ws";
import { ended, ownStore, ProcessCluster, stores, until } from "./testing/process-cluster.js";

jest.setTimeout(60_000);

const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: c, image: "registry.example/web:1", ports: [{containerPort: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, type: NodePort, ports: [{port: 80}]}
`;

/** Upstream's store as clusters have it. */
const kinds = stores.map((kind) => (kind.name === "etcd" ? { ...kind, members: 3 } : kind));

for (const kind of kinds) {
  describeNeeding(kind.needs, `api-server on ${kind.name}`, () => {
    let cluster: ProcessCluster;
    beforeAll(async () => {
      cluster = await ProcessCluster.start(kind);
      await cluster.writeKubeconfig();
    }, 60_000);
    afterAll(() => cluster?.[Symbol.asyncDispose](), 60_000);

    it("serves health to everyone and objects to those it knows", async () => {
      expect((await cluster.fetch("/healthz", { anonymous: true })).body).toBe("ok");
      expect((await cluster.fetch("/readyz?verbose", { anonymous: true })).body).toContain("[+]etcd ok");
      const { code, body } = await cluster.fetch("/api/v1/secrets", { anonymous: true });
      expect([code, (JSON.parse(body) as { message: string }).message]).toEqual([
        403,
        'secrets is forbidden: User "system:anonymous" cannot list resource "secrets" in API group "" at the cluster scope',
      ]);
    });

    it("creates what every cluster has", async () => {
      await until(
        async () => (await cluster.fetch("/api/v1/namespaces/default/services/kubernetes")).code === 200,
        "the kubernetes service exists",
      );
      const service = JSON.parse((await cluster.fetch("/api/v1/namespaces/default/services/kubernetes")).body) as {
        spec: { clusterIP: string };
      };
      expect(service.spec.clusterIP).toBe("10.96.0.1");
      for (const name of ["default", "kube-system", "kube-public", "kube-node-lease"])
        expect((await cluster.fetch(`/api/v1/namespaces/${name}`)).code).toBe(200);
    });

    it("answers in the words of Kubernetes when something is wrong", async () => {
      const missing = await cluster.fetch("/api/v1/namespaces/default/configmaps/nope");
      expect(JSON.parse(missing.body)).toEqual({
        kind: "Status",
        apiVersion: "v1",
        metadata: {},
        status: "Failure",
        message: 'configmaps "nope" not found',
        reason: "NotFound",
        details: { name: "nope", kind: "configmaps" },
        code: 404,
      });
      expect((await cluster.fetch("/nope")).body).toBe("404 page not found\n");
      const big = await cluster.fetch("/api/v1/namespaces/default/configmaps", {
        method: "POST",
        body: "x".repeat(3 * 1024 * 1024 + 1),
        headers: { "content-type": "application/json" },
      });
      expect([big.code, (JSON.parse(big.body) as { message: string }).message]).toEqual([
        413,
        "Request entity too large: limit is 3145728",
      ]);
      const cbor = await cluster.fetch("/api/v1/namespaces/default/configmaps", {
        method: "POST",
        body: "x",
        headers: { "content-type": "application/cbor" },
      });
      expect(cbor.code).toBe(415);
    });

    it("stores an object without its managed fields if only that fits, except for an apply", async () => {
      const data = Object.fromEntries(Array.from({ length: 4_000 }, (_, n) => [String(n).padEnd(250, "k"), ""]));
      const body = (name: string): string => JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data });
      const send = async (method: string, path: string, type: string, name: string): Promise<unknown[]> => {
        const headers = { "content-type": `application/${type}` };
        const response = await cluster.fetch(`/api/v1/namespaces/kube-public/configmaps${path}`, { method, headers, body: body(name) });
        return [response.code, response.body.includes("managedFields")];
      };
      expect(await send("POST", "", "json", "wide")).toEqual([201, false]);
      const small = {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: '{"metadata":{"name":"grown"},"data":{"a":"b"}}',
      };
      await cluster.fetch("/api/v1/namespaces/kube-public/configmaps", small);
      expect(await send("PUT", "/grown", "json", "grown")).toEqual([200, false]);
      expect(await send("PATCH", "/applied?fieldManager=m", "apply-patch+yaml", "applied")).toEqual([500, false]);
    });

    it("answers discovery with an entity tag", async () => {
      const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json";
      const first = await cluster.fetch("/apis", { headers: { accept } });
      const again = await cluster.fetch("/apis", { headers: { accept, "if-none-match": String(first.headers["etag"]) } });
      expect([first.headers["content-type"], again.code, again.body]).toEqual([
        "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList",
        304,
        "",
      ]);
    });

    it("outlives a watcher that leaves while an event waits for it", async () => {
      const session = connectHTTP2(`https://127.0.0.1:${cluster.ports.rest}`, cluster.pem);
      const path = "/api/v1/namespaces/kube-node-lease/configmaps";
      const headers = { "content-type": "application/json" };
      const create = (name: string) =>
        cluster.fetch(path, { method: "POST", headers, body: JSON.stringify({ metadata: { name }, data: { a: "x".repeat(500_000) } }) });
      const stream = session.request({ ":path": `${path}?watch=true` });
      await once(stream, "response");
      await create("unread");
      await once(stream, "readable");
      session.destroy();
      await once(session, "close");
      for (const name of ["later", "last"]) expect((await create(name)).code).toBe(201);
    });

    it("streams a watch over HTTP/2 from its first byte", async () => {
      const session = connectHTTP2(`https://127.0.0.1:${cluster.ports.rest}`, cluster.pem);
      try {
        const stream = session.request({ ":path": "/api/v1/namespaces/default/configmaps?watch=true&resourceVersion=0" });
        const lines: string[] = [];
        stream.on("data", (chunk: Buffer) =>
          lines.push(
            ...chunk
              .toString("utf8")
              .split("\n")
              .filter((line) => line !== ""),
          ),
        );
        const status = await new Promise((resolve) => stream.once("response", (headers) => resolve(headers[":status"])));
        expect(status).toBe(200);
        await cluster.fetch("/api/v1/namespaces/default/configmaps", {
          method: "POST",
          body: JSON.stringify({ metadata: { name: "watched" } }),
          headers: { "content-type": "application/json" },
        });
        await until(
          () => lines.some((line) => line.includes('"watched"') && line.startsWith('{"type":"ADDED"')),
          "the watch shows the new object",
        );
      } finally {
        session.close();
      }
    });

    itNeeding(
      ["kubectl"],
      "works with kubectl",
      async () => {
        expect(await cluster.kubectlWith(manifest, "apply", "-f", "-")).toContain("deployment.apps/web created");
        const again = await cluster.kubectlWith(manifest, "apply", "-f", "-");
        expect([again.includes("deployment.apps/web unchanged"), again.includes("service/web unchanged")]).toEqual([true, true]);
        expect(await cluster.kubectl("scale", "deployment/web", "--replicas=5")).toContain("scaled");
        expect(await cluster.kubectl("get", "deployment", "web", "-o", "jsonpath={.spec.replicas} {.metadata.generation}")).toBe("5 2");
        expect(await cluster.kubectl("get", "service", "web", "--no-headers")).toMatch(
          /^web\s+NodePort\s+10\.96\.\d+\.\d+\s+<none>\s+80:3\d{4}\/TCP/,
        );
        expect(await cluster.kubectl("create", "secret", "generic", "s", "--from-literal=a=b")).toBe("secret/s created");
        expect(await cluster.kubectl("label", "secret", "s", "x=y")).toBe("secret/s labeled");
        expect(await cluster.kubectl("get", "secrets", "-l", "x=y", "-o", "name")).toBe("secret/s");
        expect(await cluster.kubectl("explain", "deployment.spec.replicas")).toContain("replicas <integer>");
        expect(await cluster.kubectl("delete", "deployment/web", "service/web", "secret/s")).toContain("deleted");
        expect(await cluster.kubectl("get", "ipaddresses", "-o", "name")).toBe("ipaddress.networking.k8s.io/10.96.0.1");
      },
      60_000,
    );

    itNeeding(["kubectl"], "refuses unknown fields and bad values as kubectl shows them", async () => {
      const bad = "{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, datas: {}}";
      await expect(cluster.kubectlWith(bad, "create", "-f", "-")).rejects.toThrow('strict decoding error: unknown field "datas"');
      await expect(cluster.kubectlWith(bad.replace("datas: {}", "data: {a: 1}"), "create", "-f", "-")).rejects.toThrow(
        'ConfigMap in version "v1" cannot be handled as a ConfigMap: json: cannot unmarshal number into Go struct field ConfigMap.data of type string',
      );
    });

    itNeeding(
      ["kubectl"],
      "gives kubectl the schema by which it checks lists and kinds that are not served",
      async () => {
        const list = (items: string): string => `{apiVersion: v1, kind: List, items: [${items}]}`;
        const service = "{apiVersion: v1, kind: Service, metadata: {name: listed}, spec: {ports: [{port: 80, targetPort: 8080}]}}";
        const limits =
          "{apiVersion: v1, kind: LimitRange, metadata: {name: listed}, spec: {limits: [{type: Pod, max: {cpu: 2, memory: 1Gi}}]}}";
        expect(await cluster.kubectlWith(list(`${service}, ${limits}`), "apply", "-f", "-")).toContain("limitrange/listed created");
        await expect(cluster.kubectlWith(list(service.replace("spec", "specs")), "apply", "-f", "-")).rejects.toThrow(
          'unknown field "specs" in io.k8s.api.core.v1.Service',
        );
        await expect(cluster.kubectlWith("{apiVersion: a.b/v1, kind: C, metadata: {name: x}}", "apply", "-f", "-")).rejects.toThrow(
          'no matches for kind "C" in version "a.b/v1"',
        );
        await cluster.kubectl("delete", "service/listed", "limitrange/listed");
      },
      60_000,
    );

    it("sends a watch over WebSocket, one event a message", async () => {
      const body = JSON.stringify({ metadata: { name: "over-websocket" } });
      expect((await cluster.fetch("/api/v1/namespaces/default/configmaps", { method: "POST", body })).code).toBe(201);
      const path = "/api/v1/namespaces/default/configmaps?watch=true&fieldSelector=metadata.name%3Dover-websocket";
      const open = (accept: string): WebSocket =>
        new WebSocket(`wss://127.0.0.1:${cluster.ports.rest}${path}`, { ...cluster.pem, headers: { accept, origin: "http://localhost" } });
      const first = async (accept: string): Promise<{ data: Buffer; isBinary: boolean }> => {
        const socket = open(accept);
        try {
          return await new Promise((resolve, reject) => {
            socket.once("message", (data, isBinary) => resolve({ data: data as Buffer, isBinary })).once("error", reject);
          });
        } finally {
          socket.close();
        }
      };
      const json = await first("application/json");
      expect(json.isBinary).toBe(false);
      expect(JSON.parse(json.data.toString())).toMatchObject({ type: "ADDED", object: { metadata: { name: "over-websocket" } } });
      // The event's type is field 1 of metav1.WatchEvent: no length lies before it.
      const binary = await first("application/vnd.kubernetes.protobuf");
      expect([binary.isBinary, binary.data.subarray(0, 7).toString("latin1")]).toEqual([true, "\n\x05ADDED"]);
    });

    it("gives no address and no port twice", async () => {
      const make = (n: number): ReturnType<ProcessCluster["fetch"]> =>
        cluster.fetch("/api/v1/namespaces/default/services", {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ metadata: { name: `s${n}` }, spec: { type: "NodePort", ports: [{ port: 80 }] } }),
        });
      const made = await Promise.all(Array.from({ length: 12 }, (_, n) => make(n)));
      const specs = made.map(({ body }) => (JSON.parse(body) as { spec: { clusterIP: string; ports: { nodePort: number }[] } }).spec);
      expect([new Set(specs.map(({ clusterIP }) => clusterIP)).size, new Set(specs.map(({ ports }) => ports[0]?.nodePort)).size]).toEqual([
        12, 12,
      ]);
      const taken = await cluster.fetch("/api/v1/namespaces/default/services", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ metadata: { name: "t" }, spec: { clusterIP: specs[0]?.clusterIP, ports: [{ port: 80 }] } }),
      });
      expect([taken.code, (JSON.parse(taken.body) as { message: string }).message]).toEqual([
        422,
        expect.stringContaining("provided IP is already allocated"),
      ]);
    });

    it("serves the same objects over gRPC, with the Status in the trailer", async () => {
      const { ca, cert, key } = cluster.pem;
      const client = new Client(
        `localhost:${cluster.ports.grpc}`,
        credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert)),
      );
      const ref = { group: "", version: "v1", resource: "configmaps", namespace: "default", name: "", subresource: "" };
      try {
        const { watch, create, get } = ResourceServiceService;
        const events: WatchEvent[] = [];
        const stream = client.makeServerStreamRequest(watch.path, watch.requestSerialize, watch.responseDeserialize, {
          ref,
          labelSelector: "",
          fieldSelector: "metadata.name=g",
          resourceVersion: "",
          allowBookmarks: true,
          sendInitialEvents: true,
          timeoutSeconds: 0,
          accept: ContentType.CONTENT_TYPE_JSON,
        });
        stream.on("data", (event: WatchEvent) => events.push(event));
        stream.on("error", () => {});
        await until(() => events.length === 1, "the initial events end");
        const object = { contentType: ContentType.CONTENT_TYPE_JSON, data: Buffer.from('{"metadata":{"name":"g"}}'), warnings: [] };
        await new Promise((resolve, reject) =>
          client.makeUnaryRequest(
            create.path,
            create.requestSerialize,
            create.responseDeserialize,
            { ref, object, options: undefined },
            (error, made) => (error === null ? resolve(made) : reject(error)),
          ),
        );
        await until(() => events.length === 2, "the new object arrives");
        const failure = await new Promise<{ metadata: { get: (name: string) => unknown[] } }>((resolve) =>
          client.makeUnaryRequest(
            get.path,
            get.requestSerialize,
            get.responseDeserialize,
            { ref: { ...ref, name: "nope" }, resourceVersion: "", accept: ContentType.CONTENT_TYPE_JSON },
            (error) => resolve(error as never),
          ),
        );
        expect((JSON.parse(String(failure.metadata.get("lenj-status-bin")[0])) as { reason: string }).reason).toBe("NotFound");
        stream.cancel();
      } finally {
        client.close();
      }
    });

    // Last, for the member does not come back.
    if (kind.members === undefined) return;
    it("loses no change when the member of the store that it talks to hangs, nor when that dies", async () => {
      const path = "/api/v1/namespaces/default/configmaps";
      const send = async (method: string, number: number, value: string): Promise<number> => {
        const body = JSON.stringify({ metadata: { name: `kept-${number}` }, data: { value } });
        return (await cluster.fetch(method === "POST" ? path : `${path}/kept-${number}`, { method, body })).code;
      };
      const all = (method: string, value: string): Promise<number[]> => Promise.all([1, 2, 3, 4, 5].map((n) => send(method, n, value)));
      expect(await all("POST", "first")).toEqual([201, 201, 201, 201, 201]);
      cluster.store.kill("SIGSTOP");
      expect(await all("PUT", "second")).toEqual([200, 200, 200, 200, 200]);
      const last = all("PUT", "third");
      await ended(cluster.store, "SIGKILL");
      expect(await last).toEqual([200, 200, 200, 200, 200]);
      const cached = async (): Promise<string> => (await cluster.fetch(`${path}?resourceVersion=0`)).body;
      await until(async () => ((await cached()).match(/"third"/g) ?? []).length === 5, "the cache follows another member");
    });
  });
}

describe("api-server whose store goes away", () => {
  const kind = stores.find(({ needs }) => unmetNeeds(needs).length === 0) ?? ownStore;

  it("says so, comes back with the store, and ends in order", async () => {
    await using cluster = await ProcessCluster.start(kind);
    const post = (name: string): ReturnType<ProcessCluster["fetch"]> =>
      cluster.fetch("/api/v1/namespaces/default/configmaps", {
        method: "POST",
        body: JSON.stringify({ metadata: { name } }),
        headers: { "content-type": "application/json" },
      });
    expect((await post("before")).code).toBe(201);
    cluster.store.kill("SIGSTOP");
    const slow = post("slow");
    // How long its disk stands still.
    await new Promise((resolve) => setTimeout(resolve, 4_000));
    cluster.store.kill("SIGCONT");
    expect((await slow).code).toBe(201);
    await ended(cluster.store, "SIGKILL");
    await until(async () => (await cluster.fetch("/readyz")).code === 500, "readiness fails");
    expect((await cluster.fetch("/livez?exclude=etcd")).code).toBe(200);
    expect(await cluster.fetch("/readyz/etcd")).toMatchObject({ code: 500, body: expect.stringMatching(/^internal server error: \w/) });
    expect((await cluster.fetch("/readyz/etcd", { anonymous: true })).code).toBe(403);
    cluster.startStore();
    await until(async () => (await cluster.fetch("/readyz")).code === 200, "readiness is back");
    expect((await cluster.fetch("/api/v1/namespaces/default/configmaps/before")).code).toBe(200);
    await until(async () => (await post("after")).code === 201, "writes work again");
    await until(
      async () =>
        (
          JSON.parse((await cluster.fetch("/api/v1/namespaces/default/configmaps?resourceVersion=0")).body) as {
            items: { metadata: { name: string } }[];
          }
        ).items.some(({ metadata }) => metadata.name === "after"),
      "the cache follows again",
    );
    expect(await ended(cluster.server, "SIGTERM")).toBe(0);
    await cluster.startServer();
    expect((await cluster.fetch("/api/v1/namespaces/default/configmaps/after")).code).toBe(200);
  }, 180_000);
});
