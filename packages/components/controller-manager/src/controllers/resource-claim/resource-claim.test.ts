import { resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createResourceClaimController } from "./controller.js";
import { resourceClaims } from "./plan.js";

const devices = { requests: [{ name: "gpu", exactly: { deviceClassName: "gpu.example.com" } }] };
const pod = (name: string): corev1.Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { namespace: "default", name },
  spec: {
    containers: [{ name: "app", image: "app:1" }],
    resourceClaims: [{ name: "gpu", resourceClaimTemplateName: "one-gpu" }],
  } as corev1.PodSpec,
});

it("pods get claims from their template, which go back with the devices when the pod is done", async () => {
  const cluster = await startTestCluster({ controllers: [createResourceClaimController] });
  const { client, pass } = cluster;
  const claims = async () => (await client.list<resourcev1.ResourceClaim>(resourceClaims, { namespace: "default" })).items;
  await client.create(resources.pods, pod("train"));
  await pass(1_000);
  const events = (await client.list<corev1.Event>(resources.events, { namespace: "default" })).items.map(({ message }) => message);
  expect(events).toContain(
    'PodResourceClaim gpu: resource claim template "one-gpu": resourceclaimtemplate.resource.k8s.io "one-gpu" not found',
  );

  const template = { apiVersion: "resource.k8s.io/v1", kind: "ResourceClaimTemplate", metadata: { namespace: "default", name: "one-gpu" } };
  await client.create({ ...resourceClaims, resource: "resourceclaimtemplates" }, {
    ...template,
    spec: { metadata: { labels: { team: "a" } }, spec: { devices } },
  } as never);
  await pass(60_000);
  const [claim] = await claims();
  const key = { namespace: "default", name: "train" };
  const { metadata, status } = await client.get<corev1.Pod>(resources.pods, key);
  expect(claim?.metadata).toMatchObject({ labels: { team: "a" }, annotations: { "resource.kubernetes.io/pod-claim-name": "gpu" } });
  expect(status?.resourceClaimStatuses).toEqual([{ name: "gpu", resourceClaimName: claim?.metadata?.name }]);

  // As the scheduler does.
  const reservedFor = [{ resource: "pods", name: "train", uid: metadata?.uid ?? "" }];
  const finalizers = ["resource.kubernetes.io/delete-protection"];
  const body = { metadata: { finalizers } };
  const claimKey = { namespace: "default", name: claim?.metadata?.name ?? "" };
  const guarded = await client.patch<resourcev1.ResourceClaim>(resourceClaims, claimKey, { type: "merge", body });
  await client.update(resourceClaims, { ...guarded, status: { allocation: {}, reservedFor } }, { subresource: "status" });
  await pass(1_000);
  expect((await claims())[0]?.status).toMatchObject({ allocation: {}, reservedFor });
  await client.patch(resources.pods, key, { type: "merge", body: { status: { phase: "Succeeded" } } }, { subresource: "status" });
  await pass(1_000);
  expect(await claims()).toEqual([]);
  await cluster.close();
}, 60_000);

it("reserves an allocated claim for a pod that names its node", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createResourceClaimController] });
  const metadata = { namespace: "default", name: "shared" };
  await client.seed(resourceClaims, { metadata, spec: { devices }, status: { allocation: {} } } as resourcev1.ResourceClaim);
  const { spec } = pod("direct");
  const resourceClaimsOfPod = [{ name: "gpu", resourceClaimName: "shared" }];
  await client.create(resources.pods, {
    ...pod("direct"),
    spec: { ...spec, nodeName: "n1", resourceClaims: resourceClaimsOfPod },
  } as corev1.Pod);
  await pass(1_000);
  expect(client.objects<resourcev1.ResourceClaim>(resourceClaims)[0]?.status?.reservedFor).toMatchObject([{ name: "direct" }]);
  await close();
});

it("takes the finalizer from a claim that it deallocates, but not from one that is about to be allocated", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createResourceClaimController] });
  const finalizers = ["resource.kubernetes.io/delete-protection"];
  const claim = (name: string, status: object): resourcev1.ResourceClaim => ({
    metadata: { namespace: "default", name, finalizers },
    spec: { devices },
    status,
  });
  const reservedFor = [{ resource: "pods", name: "gone", uid: "gone" }];
  await client.seed(resourceClaims, claim("new", {}), claim("used", { allocation: {}, reservedFor }));
  await pass(1_000);
  expect(client.objects(resourceClaims).map(({ metadata }) => metadata?.finalizers)).toEqual([finalizers, undefined]);
  await close();
});
