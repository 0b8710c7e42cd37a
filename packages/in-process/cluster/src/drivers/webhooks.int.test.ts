// An operator's webhook, served by the test itself, on a cluster in the same process.
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import type { corev1 } from "@lenj/proto/k8s";
import { type Cluster, resources, startCluster } from "../index.js";

describe("webhooks of a cluster in a test", () => {
  let cluster: Cluster;
  let server: Server;
  let clientConfig: object;

  beforeAll(async () => {
    const days = { validDays: 1, nowMs: Date.now() };
    const authority = await createAuthority({ commonName: "lenj-test", ...days });
    const { cert, key } = await issueCertificate(authority, {
      commonName: "webhook",
      dnsNames: [],
      ipAddresses: ["127.0.0.1"],
      ...days,
      usages: ["server"],
    });
    server = createServer({ cert, key }, (request, response) => {
      if (request.url !== "/validate?timeout=10s") response.writeHead(307);
      const chunks: Buffer[] = [];
      request.on("data", (chunk: Buffer) => chunks.push(chunk));
      request.on("end", () => {
        const review = JSON.parse(Buffer.concat(chunks).toString("utf8")) as { request: { uid: string; object: corev1.ConfigMap } };
        const { uid, object } = review.request;
        const allowed = object.data?.["size"] !== "huge";
        response.end(JSON.stringify({ ...review, response: { uid, allowed, status: { message: "too big" } } }));
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    // As envtest has it: a slash too many, and the webhook's own certificate in place of its authority's.
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}//validate`;
    clientConfig = { url, caBundle: Buffer.from(cert).toString("base64") };
    cluster = await startCluster();
  }, 60_000);

  afterAll(async () => {
    await cluster.close();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  it("are asked about writes", async () => {
    const rules = [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE"] }];
    const webhook = { name: "size.example.com", clientConfig, rules, sideEffects: "None", admissionReviewVersions: ["v1"] };
    const configuration = {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name: "size" },
      webhooks: [webhook],
    };
    await cluster.apply(configuration);
    await cluster.advance("1s");
    const create = (size: string): Promise<corev1.ConfigMap> =>
      cluster.client.create<corev1.ConfigMap>(resources.configMaps, { metadata: { name: size, namespace: "default" }, data: { size } });
    expect((await create("small")).metadata?.uid).toBeDefined();
    await expect(create("huge")).rejects.toThrow('admission webhook "size.example.com" denied the request: too big');
  }, 60_000);
});
