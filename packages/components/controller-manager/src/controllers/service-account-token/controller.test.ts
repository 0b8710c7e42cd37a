import { resources } from "@lenj/client";
import { createServiceAccountKey } from "@lenj/component-base/pki";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createTokenController } from "./controller.js";
import { ACCOUNT_NAME } from "./plan.js";

it("deletes a token Secret whose account is absent, but not one whose account cannot be looked up", async () => {
  const { client, pass, close } = await startTestCluster({
    controllers: [createTokenController],
    config: { serviceAccountPrivateKey: createServiceAccountKey().privateKey },
  });
  for (const [name, account] of Object.entries({ absent: "robot", odd: "shop/robot" }))
    await client.create<corev1.Secret>(resources.secrets, {
      metadata: { name, namespace: "shop", annotations: { [ACCOUNT_NAME]: account } },
      type: "kubernetes.io/service-account-token",
    });
  await pass(1_000);
  expect(client.objects(resources.secrets).map(({ metadata }) => metadata?.name)).toEqual(["odd"]);
  await close();
});
