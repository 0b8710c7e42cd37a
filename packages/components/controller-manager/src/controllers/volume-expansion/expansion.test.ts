import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createVolumeExpansionController } from "./controller.js";

it("reports a bound PVC that asks for more than it has", async () => {
  const { client, pass, close } = await startTestCluster({ controllers: [createVolumeExpansionController] });
  const claim = (name: string, storage: string, phase: "Bound" | "Pending"): corev1.PersistentVolumeClaim => ({
    metadata: { namespace: "default", name },
    spec: { resources: { requests: { storage } } },
    status: { phase, capacity: { storage: "1Gi" } },
  });
  await client.seed(resources.persistentVolumeClaims, claim("a", "1Gi", "Bound"), claim("b", "2Gi", "Bound"), claim("c", "2Gi", "Pending"));
  await pass(1_000);
  expect(client.objects(resources.events)).toMatchObject([{ reason: "ExternalExpanding", involvedObject: { name: "b" } }]);
  await close();
});
