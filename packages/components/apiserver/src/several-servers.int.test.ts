// Two api-servers on one store: what one gives out is worth the same at the other, and clients hardly notice when one dies.
import { generateKeyPairSync } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { createApiClient, resources } from "@lenj/client";
import { createEtcdClient } from "@lenj/etcd-client";
import { ownStore, ProcessCluster } from "./testing/process-cluster.js";

jest.setTimeout(120_000);

const encryption = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "EncryptionConfiguration",
  resources: [
    { resources: ["secrets"], providers: [{ aescbc: { keys: [{ name: "k1", secret: Buffer.alloc(32, 7).toString("base64") }] } }] },
  ],
};

const { privateKey: tokenKey } = generateKeyPairSync("ec", {
  namedCurve: "P-256",
  privateKeyEncoding: { type: "pkcs8", format: "pem" },
  publicKeyEncoding: { type: "spki", format: "pem" },
});

describe("two api-servers on one store", () => {
  let cluster: ProcessCluster;
  let other: Awaited<ReturnType<ProcessCluster["addServer"]>>;
  beforeAll(async () => {
    cluster = await ProcessCluster.start(ownStore, async (folder) => {
      await writeFile(join(folder, "encryption.json"), JSON.stringify(encryption));
      await writeFile(join(folder, "sa.key"), tokenKey);
      return [`--encryption-provider-config=${folder}/encryption.json`, `--service-account-signing-key-file=${folder}/sa.key`];
    });
    other = await cluster.addServer();
  });
  afterAll(() => cluster?.[Symbol.asyncDispose]());

  const ask = async (port: number, method: string, path: string, body?: object, token?: string): Promise<never> => {
    const headers = { "content-type": "application/json", ...(token !== undefined && { authorization: `Bearer ${token}` }) };
    const sent = { port, method, headers, anonymous: token !== undefined, ...(body !== undefined && { body: JSON.stringify(body) }) };
    return JSON.parse((await cluster.fetch(path, sent)).body) as never;
  };

  it("believe each other's tokens, read each other's secrets, and share requests by the same rules", async () => {
    const accounts = "/api/v1/namespaces/default/serviceaccounts";
    await ask(cluster.ports.rest, "POST", accounts, { metadata: { name: "robot" } });
    const request = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} };
    const { status } = (await ask(cluster.ports.rest, "POST", `${accounts}/robot/token`, request)) as { status: { token: string } };
    const review = { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" };
    const reviews = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    expect(await ask(other.ports.rest, "POST", reviews, review, status.token)).toMatchObject({
      status: { userInfo: { username: "system:serviceaccount:default:robot" } },
    });

    await ask(other.ports.rest, "POST", "/api/v1/namespaces/default/secrets", {
      metadata: { name: "s" },
      stringData: { password: "hunter2" },
    });
    expect(await ask(cluster.ports.rest, "GET", "/api/v1/namespaces/default/secrets/s")).toMatchObject({
      data: { password: Buffer.from("hunter2").toString("base64") },
    });
    const store = createEtcdClient({ endpoints: [`http://127.0.0.1:${cluster.ports.store}`] });
    const { kvs } = await store.range({ key: Buffer.from("/registry/secrets/default/s") });
    await store.close();
    expect(Buffer.from(kvs[0]?.value ?? []).toString("latin1")).toMatch(/^k8s:enc:aescbc:v1:k1:/);

    const [here, there] = await Promise.all(
      [cluster.ports.rest, other.ports.rest].map(async (port) => (await cluster.fetch("/api/v1/nodes", { port })).headers),
    );
    expect(here?.["x-kubernetes-pf-flowschema-uid"]).toMatch(/^[0-9a-f-]{36}$/);
    expect(there?.["x-kubernetes-pf-flowschema-uid"]).toBe(here?.["x-kubernetes-pf-flowschema-uid"]);
  });

  it("lose no read that one of them had when it was killed", async () => {
    let target = other.ports.grpc;
    const relay = await startRelay(() => target);
    const { ca, cert, key } = cluster.pem;
    const config = { server: `https://127.0.0.1:${cluster.ports.rest}`, grpcServer: `127.0.0.1:${(relay.address() as AddressInfo).port}` };
    const client = await createApiClient({ ...config, caData: ca, clientCertificateData: cert, clientKeyData: key, namespace: "default" });
    await client.get(resources.namespaces, { name: "default" });
    // It takes the requests, and never answers them.
    other.process.kill("SIGSTOP");
    const reads = [client.get(resources.namespaces, { name: "default" }), client.list(resources.namespaces)] as const;
    const write = client.create(resources.configMaps, { metadata: { name: "once", namespace: "default" } });
    const outcome = write.then(
      () => "made",
      (error: { reason: string }) => error.reason,
    );
    await new Promise<void>((resolve) => setImmediate(resolve));
    target = cluster.ports.grpc;
    other.process.kill("SIGKILL");
    const [namespace, { items }] = await Promise.all(reads);
    expect([namespace.metadata?.name, items.length >= 4]).toEqual(["default", true]);
    // Nobody knows whether it was done: only the caller can tell whether to try again.
    expect(await outcome).toBe("Unavailable");
    await client.close();
    relay.close();
  });
});

/** Passes connections on to where `targetOf` says when they come. */
async function startRelay(targetOf: () => number): Promise<Server> {
  const server = createServer((inside) => {
    const outside = connect(targetOf(), "127.0.0.1");
    for (const [one, another] of [
      [inside, outside],
      [outside, inside],
    ] as const)
      one.on("error", () => another.destroy()).on("close", () => another.destroy());
    inside.pipe(outside).pipe(inside);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return server;
}
