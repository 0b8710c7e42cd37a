// What a user waits for when a controller has to act: evictions within a budget, and a certificate that was asked for.
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { eventually } from "@lenj/base/testing";
import { describeLab, Lab, run } from "./lab.js";

describeLab("controllers", () => {
  let lab: Lab;
  const namespace = "controllers";
  const k = (...args: string[]): Promise<string> => lab.must(["-n", namespace, ...args]);

  beforeAll(async () => {
    lab = await Lab.shared();
    await lab.namespace(namespace);
  }, 180_000);

  afterAll(() => lab?.must(["delete", "namespace", namespace, "--wait=false"]), 60_000);

  it("drain a node as far as a disruption budget allows", async () => {
    await k("create", "deployment", "web", "--image=lenj.local/web:1", "--replicas=2");
    await k("create", "poddisruptionbudget", "web", "--selector=app=web", "--min-available=2");
    await k("rollout", "status", "deployment/web", "--timeout=60s");
    await k("wait", "--for=jsonpath={.status.currentHealthy}=2", "poddisruptionbudget/web", "--timeout=30s");
    const [pod] = (await lab.get<{ items: { spec: { nodeName: string } }[] }>("pods", "-n", namespace, "-l", "app=web")).items;
    const node = pod?.spec.nodeName ?? "";
    const drain = ["drain", node, "--pod-selector=app=web", "--ignore-daemonsets"];
    try {
      const refused = await lab.kubectl([...drain, "--timeout=2s"]);
      expect(refused.code).not.toBe(0);
      expect(refused.stderr).toContain("Cannot evict pod as it would violate the pod's disruption budget.");
      await k("patch", "poddisruptionbudget", "web", "--type=merge", "-p", '{"spec":{"minAvailable":1}}');
      expect(await lab.must([...drain, "--timeout=60s"])).toContain(`node/${node} drained`);
    } finally {
      await lab.must(["uncordon", node]);
    }
  }, 120_000);

  it("sign an approved certificate request, by which its owner is known", async () => {
    const folder = mkdtempSync(`${tmpdir()}/lenj-e2e-csr-`);
    // As the Kubernetes documentation tells users to.
    const openssl = `req -new -newkey rsa:2048 -nodes -subj /O=developers/CN=jane -keyout ${folder}/jane.key -out ${folder}/jane.csr`;
    expect(await run("openssl", openssl.split(" "))).toMatchObject({ code: 0 });
    const csr = {
      apiVersion: "certificates.k8s.io/v1",
      kind: "CertificateSigningRequest",
      metadata: { name: "jane" },
      spec: {
        request: readFileSync(`${folder}/jane.csr`).toString("base64"),
        signerName: "kubernetes.io/kube-apiserver-client",
        expirationSeconds: 3_600,
        usages: ["client auth"],
      },
    };
    try {
      await lab.apply(JSON.stringify(csr));
      await lab.must(["certificate", "approve", "jane"]);
      const certificate = await eventually("the certificate", async () => {
        const { status } = await lab.get<{ status?: { certificate?: string } }>("csr", "jane");
        return status?.certificate;
      });
      writeFileSync(`${folder}/jane.crt`, Buffer.from(certificate, "base64"));
      copyFileSync(lab.kubeconfig, `${folder}/kubeconfig`);
      const jane = { env: { KUBECONFIG: `${folder}/kubeconfig` } };
      const files = [`--client-certificate=${folder}/jane.crt`, `--client-key=${folder}/jane.key`];
      await lab.must(["config", "set-credentials", "jane", ...files], jane);
      await lab.must(["config", "set-context", "--current", "--user=jane"], jane);
      expect(await lab.must(["auth", "whoami"], jane)).toMatch(/Username\s+jane\nGroups\s+\[developers system:authenticated\]/);
    } finally {
      await lab.must(["delete", "csr", "jane", "--ignore-not-found"]);
      rmSync(folder, { recursive: true, force: true });
    }
  }, 60_000);
}, ["openssl"]);
