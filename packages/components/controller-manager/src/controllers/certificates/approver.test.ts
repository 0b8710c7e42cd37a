import { ManualClock } from "@lenj/base/testing";
import { type ApiClient, resources } from "@lenj/client";
import { FaultyClient } from "@lenj/client/testing";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createCSRApprover } from "./controllers.js";

it("approves a kubelet's request once its author has the permission, also if that comes later", async () => {
  const names = { dnsNames: [], ipAddresses: [], emailAddresses: [], uris: [] };
  const notary = { read: async () => ({ commonName: "system:node:n1", organizations: ["system:nodes"], ...names }), sign: async () => "" };
  let allowed = false;
  const between = (client: ApiClient): ApiClient => {
    const faulty = new FaultyClient(client, { clock: new ManualClock() });
    faulty.create = async () => ({ status: { allowed } }) as never;
    return faulty;
  };
  const { client, pass, close } = await startTestCluster({ controllers: [createCSRApprover], notary, between });
  const conditions = () =>
    client.objects<certificatesv1.CertificateSigningRequest>(resources.certificateSigningRequests)[0]?.status?.conditions;
  const signerName = "kubernetes.io/kube-apiserver-client-kubelet";
  await client.seed<certificatesv1.CertificateSigningRequest>(resources.certificateSigningRequests, {
    metadata: { name: "r" },
    spec: { request: "", signerName, usages: ["digital signature", "client auth"], username: "joining" },
  });
  await pass(1_000);
  expect(conditions()).toBeUndefined();
  allowed = true;
  await pass(5_000);
  expect(conditions()).toMatchObject([{ type: "Approved" }]);
  await close();
});
