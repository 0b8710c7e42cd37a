// Tokens that clusters once made by themselves, and what becomes of them.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster } from "../../testing/test-cluster.js";
import { createLegacyTokenCleaner, type ObservedLegacyToken, planLegacyToken } from "./controller.js";

const namespace = "default";
const day = 86_400_000;
const at = (date: string): number => Date.parse(date);

describe("planLegacyToken()", () => {
  const token = (labels: Record<string, string>, creationTimestamp = "2025-01-01T00:00:00Z"): corev1.Secret => ({
    metadata: { name: "t", namespace, creationTimestamp, labels },
  });
  const plan = (object: corev1.Secret, changes: Partial<ObservedLegacyToken> = {}): unknown => {
    const observed = {
      object,
      isAutomatic: true,
      isInUse: false,
      trackedSinceMs: at("2025-01-01"),
      periodMs: 30 * day,
      nowMs: at("2025-06-01"),
    };
    return planLegacyToken({ ...observed, ...changes }).actions?.map(({ verb }) => verb);
  };
  const lastUsed = (date: string): Record<string, string> => ({ "kubernetes.io/legacy-token-last-used": date });
  const invalid = (date: string): Record<string, string> => ({ "kubernetes.io/legacy-token-invalid-since": date });

  it.each([
    ["was never used", token({}), ["patch"]],
    ["was used long ago", token(lastUsed("2025-02-01")), ["patch"]],
    ["was used of late", token(lastUsed("2025-05-20")), undefined],
    ["was used on a day that nobody can read", token(lastUsed("yesterday")), undefined],
    ["is young", token({}, "2025-05-20T00:00:00Z"), undefined],
    ["is invalid of late", token(invalid("2025-05-20")), undefined],
    ["is invalid for long", token(invalid("2025-02-01")), ["delete"]],
  ])("a token that %s", (_, object, verbs) => {
    expect(plan(object)).toEqual(verbs);
  });

  it("takes a date for the end of its day", () => {
    const nowMs = at("2025-06-01T12:00:00Z");
    expect(["2025-05-01", "2025-05-02"].map((date) => plan(token(lastUsed(date)), { nowMs }))).toEqual([["patch"], undefined]);
    expect(plan(token(invalid("2025-05-02")), { nowMs })).toBeUndefined();
    expect(plan(token({}), { nowMs, trackedSinceMs: at("2025-05-02") })).toBeUndefined();
  });

  it("touches nothing before uses have been known for long enough", () => {
    expect(plan(token({}), { trackedSinceMs: at("2025-05-20") })).toBeUndefined();
    expect(plan(token({}), { trackedSinceMs: undefined })).toBeUndefined();
  });
});

it("spares tokens that pods name, and those made by hand", async () => {
  const cluster = await startTestCluster({
    controllers: [createLegacyTokenCleaner],
    config: { legacyTokenCleanUpPeriodMs: 1_000 },
    seed: async (client) => {
      const name = "kube-apiserver-legacy-service-account-token-tracking";
      await client.create(resources.configMaps, { metadata: { namespace: "kube-system", name }, data: { since: "1970-01-01" } });
      const secrets = ["unused", "mounted"].map((secret) => ({ name: secret }));
      const account: corev1.ServiceAccount = await client.create(resources.serviceAccounts, {
        metadata: { name: "robot", namespace },
        secrets,
      });
      const annotations = {
        "kubernetes.io/service-account.name": "robot",
        "kubernetes.io/service-account.uid": account.metadata?.uid ?? "",
      };
      for (const secret of ["unused", "mounted", "by-hand"])
        await client.create(resources.secrets, {
          metadata: { name: secret, namespace, annotations },
          type: "kubernetes.io/service-account-token",
        });
      const volumes = [{ name: "token", secret: { secretName: "mounted" } }];
      const spec = { containers: [{ name: "unused", image: "i" }], volumes };
      await client.create(resources.pods, { metadata: { name: "p", namespace }, spec });
    },
  });
  await cluster.pass(3_000);
  cluster.writes();
  // A change of a token leads to a look at it; else it is looked at daily.
  for (const name of ["unused", "mounted", "by-hand"])
    await cluster.client.patch(
      resources.secrets,
      { namespace, name },
      { type: "merge", body: { metadata: { annotations: { seen: "" } } } },
    );
  await cluster.pass(1_000);
  const writes = cluster.writes();
  // One patch of each is this test's own.
  expect(writes.filter((write) => write.endsWith("/unused")).slice(0, 2)).toEqual(["patch secrets/unused", "patch secrets/unused"]);
  expect(writes.filter((write) => !write.endsWith("/unused"))).toEqual(["patch secrets/mounted", "patch secrets/by-hand"]);
  await cluster.close();
});

it("looks at a token again when it learns that its account names it", async () => {
  const cluster = await startTestCluster({ controllers: [createLegacyTokenCleaner], config: { legacyTokenCleanUpPeriodMs: 1_000 } });
  const { client } = cluster;
  const name = "kube-apiserver-legacy-service-account-token-tracking";
  await client.create(resources.configMaps, { metadata: { namespace: "kube-system", name }, data: { since: "1970-01-01" } });
  const key = { namespace, name: "robot" };
  await client.create(resources.serviceAccounts, { metadata: key });
  const annotations = { "kubernetes.io/service-account.name": "robot" };
  await client.create(resources.secrets, { metadata: { ...key, annotations }, type: "kubernetes.io/service-account-token" });
  await cluster.pass(3_000);
  await client.patch(resources.serviceAccounts, key, { type: "merge", body: { secrets: [{ name: "robot" }] } });
  await cluster.pass(1_000);
  expect(cluster.writes()).toContain("patch secrets/robot");
  await cluster.close();
});
