// Controllers whose other tests need no api-server do their work here with the rights of their accounts: the cluster refuses to close when one
// asked for more.
import { type KubeObject, resources } from "@lenj/client";
import { createSigningRequest } from "@lenj/component-base/pki";
import type { batchv1, certificatesv1, corev1 } from "@lenj/proto/k8s";
import { createBootstrapSigner } from "../controllers/bootstrap-signer/controller.js";
import { createCSRApprover, createCSRCleaner, createCSRSigner } from "../controllers/certificates/controllers.js";
import { createNodeTTLController } from "../controllers/node-ttl/controller.js";
import { createPodGCController } from "../controllers/pod-gc/controller.js";
import { createTokenCleaner } from "../controllers/token-cleaner/controller.js";
import { createTTLAfterFinishedController } from "../controllers/ttl-after-finished/controller.js";
import { startTestCluster } from "../testing/test-cluster.js";

const encode = (value: string): string => Buffer.from(value).toString("base64");
const long = "2020-01-01T00:00:00Z";
const token = (id: string, expiration: string): corev1.Secret => ({
  metadata: { namespace: "kube-system", name: `bootstrap-token-${id}` },
  type: "bootstrap.kubernetes.io/token",
  data: {
    "token-id": encode(id),
    "token-secret": encode("0123456789abcdef"),
    "usage-bootstrap-signing": encode("true"),
    expiration: encode(expiration),
  },
});

it("bootstrap tokens sign what joining nodes read, and go when they expire", async () => {
  const { client, pass, close } = await startTestCluster({
    controllers: [createBootstrapSigner, createTokenCleaner],
    seed: async (server) => {
      await server.seed(resources.secrets, token("abcdef", "2100-01-01T00:00:00Z"), token("former", long));
      await server.seed<corev1.ConfigMap>(resources.configMaps, {
        metadata: { namespace: "kube-public", name: "cluster-info" },
        data: { kubeconfig: "text" },
      });
    },
  });
  await pass(1_000);
  const [info] = client.objects<corev1.ConfigMap>(resources.configMaps);
  expect(Object.keys(info?.data ?? {})).toEqual(["jws-kubeconfig-abcdef", "kubeconfig"]);
  expect(client.objects(resources.secrets).map(({ metadata }) => metadata?.name)).toEqual(["bootstrap-token-abcdef"]);
  await close();
});

it("certificate requests are approved, judged and cleared away", async () => {
  const { request } = await createSigningRequest({ commonName: "system:node:n1", organizations: ["system:nodes"] });
  const csr = (name: string, about: Partial<certificatesv1.CertificateSigningRequest> = {}): certificatesv1.CertificateSigningRequest => ({
    metadata: { name },
    spec: {
      request: encode(request),
      signerName: "kubernetes.io/kube-apiserver-client-kubelet",
      usages: ["client auth", "digital signature"],
      username: "admin",
      groups: ["system:masters"],
    },
    ...about,
  });
  const approved = { conditions: [{ type: "Approved", status: "True", lastUpdateTime: "2100-01-01T00:00:00Z" }] };
  const unfit = csr("unfit", { status: approved });
  const { client, pass, close } = await startTestCluster({
    controllers: [createCSRApprover, createCSRSigner, createCSRCleaner],
    seed: async (server) => {
      await server.seed(
        resources.certificateSigningRequests,
        csr("kubelet"),
        { ...unfit, spec: { ...unfit.spec, usages: ["server auth"] } },
        csr("forgotten", { metadata: { name: "forgotten", creationTimestamp: long } }),
      );
    },
  });
  const decided = (): string[] =>
    client
      .objects<certificatesv1.CertificateSigningRequest>(resources.certificateSigningRequests)
      .map(({ metadata, status }) => [metadata?.name, ...(status?.conditions ?? []).map(({ type }) => type)].join(" "));
  // Reading a request takes the machine's own time.
  for (let turn = 0; turn < 100 && !decided().includes("kubelet Approved"); turn += 1) await pass(1_000);
  expect(decided()).toEqual(["kubelet Approved", "unfit Approved Failed"]);
  await close();
});

it("finished Jobs and pods without a node go; nodes learn how long to keep secrets", async () => {
  const pod = (name: string, spec: Partial<corev1.PodSpec>): corev1.Pod => ({
    metadata: { namespace: "default", name, finalizers: ["example.com/kept"] },
    spec: { containers: [{ name: "app", image: "app:1" }], ...spec },
    status: { phase: "Running" },
  });
  const job: batchv1.Job = {
    metadata: { namespace: "default", name: "done" },
    spec: { ttlSecondsAfterFinished: 1, template: { spec: { restartPolicy: "Never", containers: [{ name: "app", image: "app:1" }] } } },
    status: { conditions: [{ type: "Complete", status: "True", lastTransitionTime: long }] },
  };
  const offline: corev1.Node = {
    metadata: { name: "offline" },
    spec: { taints: [{ key: "node.kubernetes.io/out-of-service", value: "nodeshutdown", effect: "NoExecute" }] },
    status: { conditions: [{ type: "Ready", status: "Unknown" }] },
  };
  const { client, pass, close } = await startTestCluster({
    controllers: [createPodGCController, createTTLAfterFinishedController, createNodeTTLController],
    seed: async (server) => {
      await server.seed<KubeObject>(resources.jobs, job);
      await server.seed(resources.nodes, offline, { metadata: { name: "n1" } });
      await server.seed(
        resources.pods,
        pod("orphan", { nodeName: "gone" }),
        pod("stuck", { nodeName: "offline" }),
        pod("fine", { nodeName: "n1" }),
      );
    },
  });
  await client.delete(resources.pods, { namespace: "default", name: "stuck" });
  await pass(90_000);
  const outcome = client
    .objects<corev1.Pod>(resources.pods)
    .map(({ metadata, status }) => [metadata?.name, status?.phase, status?.conditions?.[0]?.reason, metadata?.deletionGracePeriodSeconds]);
  expect(outcome).toEqual([
    ["fine", "Running", undefined, undefined],
    ["orphan", "Failed", "DeletionByPodGC", 0],
    ["stuck", "Failed", undefined, 0],
  ]);
  expect(client.objects(resources.jobs).map(({ metadata }) => metadata?.deletionTimestamp)).not.toContain(undefined);
  expect(client.objects(resources.nodes).map(({ metadata }) => metadata?.annotations)).toEqual(
    Array(2).fill({ "node.alpha.kubernetes.io/ttl": "0" }),
  );
  await close();
});
