// What stands between a request and the store, on a real process: policies from files, webhooks over HTTPS, kubectl in front.

import { readFile, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describeNeeding } from "@lenj/base/testing";
import { createSelfSigned } from "@lenj/component-base/pki";
import { createEtcdClient } from "@lenj/etcd-client";
import { ownStore, ProcessCluster, until } from "./testing/process-cluster.js";

jest.setTimeout(120_000);

interface Review {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request: { readonly uid: string; readonly object: { readonly data?: Record<string, string> } };
}

/** Labels what it sees, and refuses what says so. */
function review({ apiVersion, kind, request }: Review): object {
  const patch = Buffer.from(JSON.stringify([{ op: "add", path: "/metadata/labels", value: { seen: "yes" } }])).toString("base64");
  const allowed = request.object.data?.["refuse"] === undefined;
  const answer = allowed ? { allowed, patch, patchType: "JSONPatch" } : { allowed, status: { message: "as you wish" } };
  return { apiVersion, kind, response: { uid: request.uid, ...answer } };
}

interface ImageReview {
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
}

const imageVerdict = ({ spec }: ImageReview): object => ({
  status: spec.containers.some(({ image }) => image === "bad") ? { allowed: false, reason: "bad is bad" } : { allowed: true },
});

async function startWebhook<T>(answer: (asked: T) => object | undefined): Promise<{ server: Server; url: string; caBundle: string }> {
  const { cert, key } = await createSelfSigned({ organization: "lenj-test", hosts: ["127.0.0.1"], validDays: 1, nowMs: Date.now() });
  const server = createServer({ cert, key }, (request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify(answer(JSON.parse(Buffer.concat(chunks).toString("utf8")) as T)));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/mutate`;
  return { server, url, caBundle: Buffer.from(cert).toString("base64") };
}

const auditPolicy = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - { level: Request, verbs: [create], resources: [{ resources: [secrets] }] }
`;
const encryption = `
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers: [{ aescbc: { keys: [{ name: k1, secret: "${Buffer.alloc(32, 7).toString("base64")}" }] } }, { identity: {} }]
`;

describeNeeding(["kubectl"], "the gates of an api-server", () => {
  let cluster: ProcessCluster;
  let listener: Server;
  const heard: { readonly auditID: string }[] = [];
  beforeAll(async () => {
    const { server, url, caBundle } = await startWebhook<{ items: typeof heard } | ImageReview>((asked) =>
      "items" in asked ? void heard.push(...asked.items) : imageVerdict(asked),
    );
    listener = server;
    const clusters = [{ name: "a", cluster: { server: url, "certificate-authority-data": caBundle } }];
    const kubeconfig = { clusters, contexts: [{ name: "a", context: { cluster: "a" } }], "current-context": "a" };
    cluster = await ProcessCluster.start(ownStore, async (folder) => {
      await writeFile(join(folder, "audit.yaml"), auditPolicy);
      await writeFile(join(folder, "encryption.yaml"), encryption);
      await writeFile(join(folder, "listener.json"), JSON.stringify(kubeconfig));
      const plugins = [{ name: "ImagePolicyWebhook", configuration: { imagePolicy: { kubeConfigFile: "listener.json" } } }];
      await writeFile(join(folder, "admission.json"), JSON.stringify({ kind: "AdmissionConfiguration", plugins }));
      return [
        `--audit-policy-file=${folder}/audit.yaml`,
        `--audit-log-path=${folder}/audit.log`,
        `--audit-webhook-config-file=${folder}/listener.json`,
        "--audit-webhook-batch-max-wait=100ms",
        `--encryption-provider-config=${folder}/encryption.yaml`,
        "--enable-admission-plugins=ImagePolicyWebhook",
        `--admission-control-config-file=${folder}/admission.json`,
      ];
    });
    await cluster.writeKubeconfig();
  });
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    listener.closeAllConnections();
    await new Promise((resolve) => listener.close(resolve));
  });

  const refusal = (...args: string[]): Promise<string> =>
    cluster.kubectl(...args).then(
      (text) => `not refused: ${text}`,
      (error: Error) => error.message,
    );

  it("write secrets down as the audit policy says, and encrypt them in the store", async () => {
    await cluster.kubectl("create", "secret", "generic", "s", "--from-literal=password=hunter2");
    expect(await cluster.kubectl("get", "secret", "s", "-o", "jsonpath={.data.password}")).toBe(Buffer.from("hunter2").toString("base64"));
    const client = createEtcdClient({ endpoints: [`http://127.0.0.1:${cluster.ports.store}`] });
    const { kvs } = await client.range({ key: Buffer.from("/registry/secrets/default/s") });
    await client.close();
    expect(Buffer.from(kvs[0]?.value ?? []).toString("latin1")).toMatch(/^k8s:enc:aescbc:v1:k1:/);
    const events = (await readFile(join(cluster.folder, "audit.log"), "utf8")).trim().split("\n");
    await until(async () => heard.length > 0, "the audit webhook hears of it");
    expect(heard).toEqual(events.map((line) => JSON.parse(line) as object));
    expect(heard).toEqual([
      expect.objectContaining({
        stage: "ResponseComplete",
        verb: "create",
        level: "Request",
        objectRef: { resource: "secrets", namespace: "default", name: "s", apiVersion: "v1" },
        user: expect.objectContaining({ username: "admin", groups: ["system:masters", "system:authenticated"] }),
      }),
    ]);
  });

  it("ask webhooks, which change objects and refuse them", async () => {
    const { server, url, caBundle } = await startWebhook(review);
    const configuration = {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "MutatingWebhookConfiguration",
      metadata: { name: "test" },
      webhooks: [
        {
          name: "test.example.com",
          clientConfig: { url, caBundle },
          rules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE"] }],
          sideEffects: "None",
          admissionReviewVersions: ["v1"],
        },
      ],
    };
    await cluster.kubectlWith(JSON.stringify(configuration), "create", "-f", "-");
    await until(async () => {
      await cluster.kubectl("create", "configmap", "--dry-run=server", "probe");
      return (
        (await cluster.kubectl("create", "configmap", "--dry-run=server", "-o", "jsonpath={.metadata.labels.seen}", "probe")) === "yes"
      );
    }, "the webhook is asked");
    expect(await refusal("create", "configmap", "a", "--from-literal=refuse=me")).toContain(
      'admission webhook "test.example.com" denied the request: as you wish',
    );
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    expect(await refusal("create", "configmap", "b")).toMatch(
      /failed calling webhook "test.example.com": failed to call webhook: Post "https:.*: dial tcp .*: connect: connection refused/,
    );
    await cluster.kubectl("delete", "mutatingwebhookconfiguration", "test");
  });

  it("let no pod in whose image somebody else refuses", async () => {
    expect(await refusal("run", "p", "--image=bad", "--dry-run=server")).toContain(
      'pods "p" is forbidden: image policy webhook backend denied one or more images: bad is bad',
    );
    expect(await cluster.kubectl("run", "p", "--image=good", "--dry-run=server")).toContain("pod/p created");
  });

  it("hold pods to their namespace's standard", async () => {
    await cluster.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline");
    await until(
      async () => (await refusal("run", "p", "--image=x", "--privileged", "--dry-run=server")).includes("violates PodSecurity"),
      "the label counts",
    );
    expect(await refusal("run", "p", "--image=x", "--privileged")).toContain(
      'pods "p" is forbidden: violates PodSecurity "baseline:latest": privileged (container "p" must not set securityContext.privileged=true)',
    );
  });
});
