// The day on which a token in a Secret was last used, on a real server.
import { builtinResources } from "@lenj/api";
import { silentLogger } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestAssembly, type TestAssembly } from "../../testing/test-assembly.js";
import { LegacyTokenUse } from "./legacy-token-use.js";

const secrets = { group: "", resource: "secrets" } as const;
let test: TestAssembly;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
});
afterEach(() => test.close());

it("is written once a day, and since when it is known stands in a ConfigMap", async () => {
  const { reader, writer, clock } = test;
  const use = new LegacyTokenUse(reader, clock, silentLogger);
  await use.hook.run({ reader, writer, signal: new AbortController().signal });
  await writer.create(secrets, "default", { apiVersion: "v1", kind: "Secret", metadata: { name: "token", namespace: "default" } });
  await test.caughtUp();
  const find = (): corev1.Secret => reader.get<corev1.Secret>(secrets, "default", "token") as corev1.Secret;
  for (let i = 0; i < 3; i++) use.onUsed(find());
  await use.close();
  await test.caughtUp();
  const today = new Date(clock.wallMs()).toISOString().slice(0, 10);
  expect(find().metadata?.labels).toEqual({ "kubernetes.io/legacy-token-last-used": today });
  const tracking = reader.get<corev1.ConfigMap>(
    { group: "", resource: "configmaps" },
    "kube-system",
    "kube-apiserver-legacy-service-account-token-tracking",
  );
  expect(tracking?.data).toEqual({ since: today });
});
