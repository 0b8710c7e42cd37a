import { execFileSync } from "node:child_process";
import { once } from "node:events";
import type { Server } from "node:https";
import { fileURLToPath } from "node:url";
import { describeNeeding, itNeeding, temporaryDirectory } from "@lenj/base/testing";
import { createApiClient, resources } from "@lenj/client";
import type { Check } from "../../check.js";
import { openSources } from "../../file/drivers/sources.js";
import { parseCheck } from "../../file/parse-check.js";
import type { Change, Testbed } from "../../testbed.js";
import { startTestbed } from "./start-testbed.js";

const project = new URL("../../../testdata/project/", import.meta.url);
const sites = { group: "check.example.com", version: "v1", resource: "sites" };
const shop = { namespace: "default", name: "shop" };
const timeoutMs = 120_000;
const text = `
command: [operator, $(WEBHOOK_PORT)]
setup: config/default
pods:
  - { selector: app=db, readyAfter: 20s, exitAfter: 1m, exec: [{ match: ^role, stdout: primary, exitCode: 3 }] }
steps:
  - { name: create, apply: config/samples }
  - { name: hold, patch: site/shop, merge: { metadata: { finalizers: [example.com/hold] } } }
  - { name: release, patch: sites.check.example.com/shop, json: [{ op: remove, path: /metadata/finalizers }] }
  - { name: delete, delete: config/samples/site.yaml }
  - { name: gone, wait: Site/shop, for: delete }
  - name: pod
    namespace: data
    apply: { apiVersion: v1, kind: Pod, metadata: { name: db, labels: { app: db } }, spec: { restartPolicy: Never, containers: [{ name: db, image: db }] } }
  - { name: ready, namespace: data, wait: po/db, for: condition=Ready }
  - { name: exec, namespace: data, run: kubectl exec db -- role >&2 }
  - { name: completed, namespace: data, wait: pod/db, for: object.status.phase == "Succeeded" }
`;

describeNeeding(["kubectl"], "the in-process testbed", () => {
  let check: Check;
  let testbed: Testbed;
  let changes: Change[];
  const servers: Server[] = [];

  const start = (given: Check): Promise<Testbed> =>
    startTestbed(given, { seed: 1, directory: temporaryDirectory(), onChange: (change) => changes.push(change) });
  const step = (name: string): Promise<boolean> =>
    testbed.executeStep(
      check.steps.findIndex(({ title }) => title === name),
      AbortSignal.timeout(timeoutMs),
    );

  async function startReplica(image: string): Promise<{ server: Server; port: number }> {
    const replica = await testbed.prepareReplica();
    const server: Server = (await import(`${project.href}webhooks.mjs`)).serveWebhooks(replica.env, image);
    servers.push(server);
    await once(server, "listening");
    expect(await replica.isReady()).toBe(true);
    return { server, port: Number(replica.env["WEBHOOK_PORT"]) };
  }

  beforeEach(async () => {
    changes = [];
    check ??= parseCheck("check.yaml", text, openSources(fileURLToPath(project)));
    testbed = await start(check);
  }, timeoutMs);
  afterEach(async () => {
    for (const server of servers.splice(0)) server.close();
    await testbed.close();
  });

  it(
    "sends webhook calls to the newest replica that listens, while virtual time runs",
    async () => {
      await expect(step("create")).rejects.toThrow("failed calling webhook");
      const { port } = await startReplica("old");
      const { server } = await startReplica("new");
      await Promise.all([step("create"), testbed.advance(120_000)]);
      server.close();
      expect(await testbed.client.get({ ...sites, version: "v1beta1" }, shop)).toMatchObject({ converted: true, spec: { image: "new" } });
      await expect(start({ ...check, webhooks: { services: [], port } })).rejects.toThrow(`Cannot use the webhook port ${port}`);
    },
    timeoutMs,
  );

  it(
    "starts clean, reports each write, and does not apply onto a terminating object",
    async () => {
      await startReplica("web");
      const results = [];
      for (const name of ["gone", "create", "hold", "delete", "gone", "create", "release", "gone"]) results.push(await step(name));
      expect(results).toEqual([true, true, true, true, false, false, true, true]);
      expect(changes.map(({ type, object }) => `${type} ${object.kind}`)).toEqual([
        "ADDED Site",
        "MODIFIED Site",
        "MODIFIED Site",
        "DELETED Site",
      ]);
      await expect(step("delete")).rejects.toThrow("Site/shop not found");
    },
    timeoutMs,
  );

  it(
    "runs pods as scripted, and none of the operator's Deployment",
    async () => {
      expect((await testbed.client.list(resources.pods)).items).toEqual([]);
      await step("pod");
      await testbed.advance(15_000);
      expect(await step("ready")).toBe(false);
      await testbed.advance(15_000);
      expect([await step("ready"), await step("completed")]).toEqual([true, false]);
      await expect(step("exec")).rejects.toThrow("exit code 3: primary");
      await testbed.advance(60_000);
      expect(await step("completed")).toBe(true);
    },
    timeoutMs,
  );

  it(
    "gives the operator only the permissions of its roles",
    async () => {
      const { url, ca, cert = "", key = "" } = testbed.upstream;
      const client = await createApiClient({ server: url, caData: ca, clientCertificateData: cert, clientKeyData: key, namespace: "" });
      expect((await client.list(sites)).items).toEqual([]);
      await expect(client.list(resources.pods)).rejects.toThrow('"system:serviceaccount:site-system:operator" cannot list resource "pods"');
      await client.close();
    },
    timeoutMs,
  );

  itNeeding(
    ["namespaces"],
    "provides the serving certificate and the namespace file at their paths in a pod",
    async () => {
      const [program = "", ...args] = (await testbed.prepareReplica()).commandPrefix;
      expect(String(execFileSync(program, [...args, "ls", "/tmp/k8s-webhook-server/serving-certs"]))).toContain("tls.key");
      expect(String(execFileSync(program, [...args, "cat", "/var/run/secrets/kubernetes.io/serviceaccount/namespace"]))).toBe(
        "site-system",
      );
    },
    timeoutMs,
  );
});
