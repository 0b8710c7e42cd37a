// What the server process shows around the API: certificates, headers, health, debug pages and metrics.
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { responseTo } from "@lenj/base";
import { createAuthority, createSelfSigned, issueCertificate, type KeyedCertificate } from "@lenj/component-base/pki";
import { ownStore, ProcessCluster, until } from "./testing/process-cluster.js";

const life = { validDays: 1, nowMs: Date.now() };
const noIssuers = "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\njwt: []\n";
let cluster: ProcessCluster;
let frontProxyCA: KeyedCertificate;

async function writePair(folder: string, name: string, organization: string, host: string): Promise<void> {
  const { cert, key } = await createSelfSigned({ organization, hosts: [host], ...life });
  await writeFile(`${folder}/${name}.key`, key);
  await writeFile(`${folder}/${name}.crt`, cert);
}

beforeAll(async () => {
  frontProxyCA = await createAuthority({ commonName: "front", ...life });
  cluster = await ProcessCluster.start(ownStore, async (folder) => {
    await writePair(folder, "named", "named", "unused.test");
    await writePair(folder, "wild", "wild", "*.wild.test");
    await writeFile(`${folder}/front.crt`, frontProxyCA.cert);
    await writeFile(`${folder}/authentication.yaml`, noIssuers);
    return [
      ...[`--tls-sni-cert-key=${folder}/wild.crt,${folder}/wild.key`, `--tls-sni-cert-key=${folder}/named.crt,${folder}/named.key:a.test`],
      ...[`--requestheader-client-ca-file=${folder}/front.crt`, "--requestheader-username-headers=X-Remote-User"],
      ...[`--kubelet-certificate-authority=${folder}/front.crt`, `--authentication-config=${folder}/authentication.yaml`],
      "--min-request-timeout=1",
      "--strict-transport-security-directives=max-age=60,preload",
    ];
  });
}, 120_000);
afterAll(() => cluster[Symbol.asyncDispose]());

async function ownerOf(servername: string): Promise<unknown> {
  const socket = connect({ host: "127.0.0.1", port: cluster.ports.rest, servername, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const { subject } = socket.getPeerCertificate();
  socket.destroy();
  return subject.O ?? subject.CN;
}

/** The user's name, or the status code. */
async function whoIs(authority: KeyedCertificate, headers: Record<string, string> = {}): Promise<string | number | undefined> {
  const identity = await issueCertificate(authority, { commonName: "ann", usages: ["client"], ...life });
  const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
  const options = {
    ...identity,
    ca: cluster.pem.ca,
    host: "127.0.0.1",
    port: cluster.ports.rest,
    path,
    headers,
    method: "POST",
    agent: false,
  };
  const response = await responseTo(request(options), "{}");
  const body = await text(response);
  return response.statusCode === 201 ? JSON.parse(body).status.userInfo.username : response.statusCode;
}

async function create(path: string, object: object): Promise<number> {
  return (await cluster.fetch(path, { method: "POST", body: JSON.stringify(object) })).code;
}

const metrics = async (): Promise<string> => (await cluster.fetch("/metrics")).body;

it("chooses a certificate by SNI, and follows its files", async () => {
  expect(await Promise.all(["a.test", "x.wild.test", "unused.test"].map(ownerOf))).toEqual(["named", "wild", "kube-apiserver"]);
  await writePair(cluster.folder, "named", "renewed", "unused.test");
  await until(async () => (await ownerOf("a.test")) === "renewed", "the new certificate is served");
});

it("takes a front proxy's certificate for no user's", async () => {
  expect(await whoIs(frontProxyCA, { "x-remote-user": "bob" })).toBe("bob");
  expect(await whoIs(frontProxyCA)).toBe(401);
});

it("follows the files of both client CAs, and publishes them", async () => {
  const [clients, proxies] = [await createAuthority({ commonName: "c", ...life }), await createAuthority({ commonName: "p", ...life })];
  expect(await whoIs(clients)).toBe(401);
  await writeFile(`${cluster.folder}/ca.crt`, cluster.pem.ca + clients.cert);
  await writeFile(`${cluster.folder}/front.crt`, (await readFile(`${cluster.folder}/front.crt`, "utf8")) + proxies.cert);
  await until(async () => (await whoIs(clients)) === "ann", "the new client CA is trusted");
  await until(async () => (await whoIs(proxies, { "x-remote-user": "bob" })) === "bob", "the new front proxy CA is trusted");
  const published = async (): Promise<Record<string, string>> =>
    JSON.parse((await cluster.fetch("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")).body).data;
  await until(async () => (await published())["requestheader-client-ca-file"]?.includes(proxies.cert) === true, "it is published");
  expect((await published())["client-ca-file"]).toContain(clients.cert);
}, 60_000);

it("verifies a kubelet for its logs, unless the client says not to", async () => {
  const kubelet = createServer(await createSelfSigned({ organization: "node", hosts: ["127.0.0.1"], ...life }), (_, out) => out.end("log"));
  await once(kubelet.listen(0, "127.0.0.1"), "listening");
  try {
    const daemonEndpoints = { kubeletEndpoint: { Port: (kubelet.address() as AddressInfo).port } };
    await create("/api/v1/nodes", {
      metadata: { name: "n" },
      status: { addresses: [{ type: "InternalIP", address: "127.0.0.1" }], daemonEndpoints },
    });
    await create("/api/v1/namespaces/default/pods", {
      metadata: { name: "p" },
      spec: { nodeName: "n", containers: [{ name: "c", image: "i" }] },
    });
    const path = "/api/v1/namespaces/default/pods/p/log";
    await until(async () => (await cluster.fetch(`${path}?insecureSkipTLSVerifyBackend=true`)).body === "log", "the log is read");
    expect(JSON.parse((await cluster.fetch(path)).body)).toMatchObject({
      code: 500,
      message: expect.stringMatching(/^Get "https:.*\/containerLogs\/default\/p\/c": tls: .* signed by unknown authority$/),
    });
  } finally {
    kubelet.close().closeAllConnections();
  }
});

it("sends the HSTS header, with a refusal too", async () => {
  const { code, headers } = await cluster.fetch("/api", { anonymous: true });
  expect([code, headers["strict-transport-security"]]).toEqual([403, "max-age=60; preload"]);
});

it("ends a watch after --min-request-timeout", async () => {
  expect((await cluster.fetch("/api/v1/secrets?watch=true")).code).toBe(200);
});

it("shows its flags and its status", async () => {
  expect((await cluster.fetch("/flagz")).body).toMatch(/^\napiserver flagz\n.*\nrequest-timeout=1m0s\n/s);
  const accept = "application/json;g=config.k8s.io;v=v1beta1;as=Statusz";
  const status = JSON.parse((await cluster.fetch("/statusz", { headers: { accept } })).body);
  expect(status).toMatchObject({ kind: "Statusz", paths: expect.arrayContaining(["/flagz", "/livez"]) });
  expect((await cluster.fetch("/statusz", { headers: { accept: "application/json" } })).code).toBe(406);
});

it("refuses a reloaded configuration whose issuer does not respond, and counts reloads", async () => {
  const hasCounted = (status: string) => async () => new RegExp(`authentication_config_.*_total.*"${status}"} 1\n`).test(await metrics());
  // It responds with a certificate of an unknown CA.
  const issuer = { url: `https://127.0.0.1:${cluster.ports.rest}`, audiences: ["a"] };
  const jwt = JSON.stringify([{ issuer, claimMappings: { username: { claim: "sub", prefix: "" } } }]);
  await writeFile(`${cluster.folder}/authentication.yaml`, noIssuers.replace("[]", jwt));
  await until(hasCounted("failure"), "the failure is counted");
  await writeFile(`${cluster.folder}/authentication.yaml`, noIssuers);
  await until(hasCounted("success"), "the success is counted");
});

it("reports its store, deprecated APIs and failing webhooks", async () => {
  const rules = [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["endpoints"] }];
  const clientConfig = { service: { namespace: "default", name: "absent" } };
  await create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
    metadata: { name: "w" },
    webhooks: [{ name: "w.example.com", rules, clientConfig, sideEffects: "None", admissionReviewVersions: ["v1"] }],
  });
  await until(async () => (await create("/api/v1/namespaces/default/endpoints", { metadata: { generateName: "e" } })) === 500, "it fails");
  const lines = await metrics();
  expect(lines).toMatch(/^apiserver_storage_size_bytes\{storage_cluster_id="etcd-0"\} \d+$/m);
  expect(lines).toMatch(/^apiserver_requested_deprecated_apis\{.*resource="endpoints".*\} 1$/m);
  expect(lines).toMatch(
    /^apiserver_admission_webhook_rejection_count\{error_type="calling_webhook_error",name="w.example.com".*"503".*\} 1$/m,
  );
});

it("counts the decisions of PodSecurity", async () => {
  const labels = { "pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/enforce-version": "v1.99" };
  await create("/api/v1/namespaces", { metadata: { name: "strict", labels } });
  expect(
    await create("/api/v1/namespaces/strict/pods", { metadata: { name: "p" }, spec: { containers: [{ name: "c", image: "i" }] } }),
  ).toBe(403);
  expect(await metrics()).toMatch(/^pod_security_evaluations_total\{decision="deny",mode="enforce",.*"restricted",.*"future".*\} 1$/m);
});

it("lets the role system:public-info-viewer decide about health checks", async () => {
  const check = async (): Promise<number> => (await cluster.fetch("/healthz", { anonymous: true })).code;
  expect(await check()).toBe(200);
  await cluster.fetch("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/system:public-info-viewer", { method: "DELETE" });
  await until(async () => (await check()) === 403, "the check is refused");
});
