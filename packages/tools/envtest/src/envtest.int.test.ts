// The commands that controller-runtime's envtest finds in KUBEBUILDER_ASSETS, started with the flags that it gives them.
// Source: sigs.k8s.io/controller-runtime 0.24, pkg/internal/testing/controlplane.

import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { lenjPath } from "@lenj/base/installation";
import { eventually, freePort } from "@lenj/base/testing";
import { type ApiClient, createApiClient, formatKubeconfig, parseKubeconfig, resources } from "@lenj/client";
import { createAuthority, createServiceAccountKey, issueCertificate } from "@lenj/component-base/pki";

const lenj = lenjPath("dist/programs/cli.js");
const days = { validDays: 1, nowMs: Date.now() };

/** Asks until the answer is 200, as envtest does. */
async function healthy(url: string, process: ChildProcess): Promise<void> {
  while (process.exitCode === null) {
    const { status } = await fetch(url).catch(() => ({ status: 0 }));
    if (status === 200) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`The process of ${url} ended with ${process.exitCode}`);
}

describe("lenj envtest", () => {
  const assets = execFileSync(process.execPath, [lenj, "envtest", "path"], { encoding: "utf8" }).trim();
  const folder = mkdtempSync(`${tmpdir()}/lenj-envtest-`);
  const running: ChildProcess[] = [];
  const start = (name: string, args: readonly string[]): ChildProcess => {
    const env = { ...process.env, LENJ_ENVTEST_CONTROLLERS: "true" };
    const child = spawn(`${assets}/${name}`, args, { stdio: ["ignore", "ignore", "pipe"], env });
    running.push(child);
    return child;
  };
  const end = (child: ChildProcess): Promise<number | null> =>
    new Promise((resolve) => {
      if (child.exitCode !== null) return resolve(child.exitCode);
      child.once("exit", resolve);
      child.kill("SIGTERM");
    });

  afterAll(async () => {
    await Promise.all(running.map(end));
    rmSync(folder, { recursive: true, force: true });
  });

  it("answers --help with the flags that envtest looks for", () => {
    expect(execFileSync(`${assets}/etcd`, ["--help"], { encoding: "utf8" })).toMatch(/^\s*--unsafe-no-fsync\b/m);
    expect(execFileSync(`${assets}/kube-apiserver`, ["--help"], { encoding: "utf8" })).not.toMatch(/^\s*--insecure-port\b/m);
  });

  it.each([
    ["--feature-gates=SomethingNew=true", "SomethingNew"],
    ["--runtime-config=api/all=true", "api/all=true"],
    ["--etcd-servers-overrides=x", "--etcd-servers-overrides"],
  ])(
    "refuses %s by name",
    (flag, name) => {
      const args = ["--etcd-servers=http://127.0.0.1:1", `--cert-dir=${folder}`, flag];
      const { status, stderr } = spawnSync(`${assets}/kube-apiserver`, args, { encoding: "utf8", timeout: 60_000 });
      expect([Boolean(status), stderr]).toEqual([true, expect.stringContaining(name)]);
    },
    90_000,
  );

  it("brings up an api-server for envtest's users, and ends on SIGTERM", async () => {
    const [etcdPort, peerPort, port] = [await freePort(), await freePort(), await freePort()];
    const authority = await createAuthority({ commonName: "envtest", ...days });
    const serving = await issueCertificate(authority, {
      commonName: "localhost",
      dnsNames: ["localhost"],
      ipAddresses: ["127.0.0.1"],
      ...days,
      usages: ["server"],
    });
    const admin = await issueCertificate(authority, {
      commonName: "admin",
      organizations: ["system:masters"],
      ...days,
      usages: ["client"],
    });
    const signer = createServiceAccountKey();
    const files = { "apiserver.crt": serving.cert, "apiserver.key": serving.key, "client-cert-auth-ca.crt": authority.cert };
    const keys = { "sa-signer.crt": signer.publicKey, "sa-signer.key": signer.privateKey };
    for (const [name, text] of Object.entries({ ...files, ...keys })) writeFileSync(`${folder}/${name}`, text);

    const etcdURL = `http://127.0.0.1:${etcdPort}`;
    const etcd = start("etcd", [
      `--advertise-client-urls=${etcdURL}`,
      `--data-dir=${folder}/etcd`,
      `--listen-client-urls=${etcdURL}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
      "--unsafe-no-fsync=true",
    ]);
    await healthy(`${etcdURL}/health`, etcd);
    const apiserver = start("kube-apiserver", [
      "--allow-privileged=true",
      "--authorization-mode=RBAC",
      "--bind-address=127.0.0.1",
      `--cert-dir=${folder}`,
      `--client-ca-file=${folder}/client-cert-auth-ca.crt`,
      "--disable-admission-plugins=ServiceAccount",
      `--etcd-servers=${etcdURL}`,
      "--profiling=false",
      "--runtime-config=batch/v1=false",
      `--secure-port=${port}`,
      `--service-account-issuer=https://127.0.0.1:${port}/`,
      `--service-account-key-file=${folder}/sa-signer.crt`,
      `--service-account-signing-key-file=${folder}/sa-signer.key`,
      "--service-cluster-ip-range=10.0.0.0/24",
    ]);
    apiserver.stderr?.resume();
    const server = `https://127.0.0.1:${port}`;
    const kubeconfig = formatKubeconfig({ cluster: "envtest", user: "admin", server, ca: authority.cert, ...admin });
    const client: ApiClient = await createApiClient(await parseKubeconfig(kubeconfig, { folder, origin: "the test" }));
    while (apiserver.exitCode === null) {
      const found = await client.get(resources.namespaces, { name: "default" }).catch(() => undefined);
      if (found !== undefined) break;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    await expect(client.list(resources.jobs)).rejects.toMatchObject({ code: 404 });
    // No service account is there, and none is asked for.
    await client.create(resources.pods, {
      metadata: { name: "a", namespace: "default" },
      spec: { containers: [{ name: "a", image: "a" }] },
    } as object);
    expect((await client.list(resources.pods)).items).toHaveLength(1);
    // Asked for by the variable above.
    await client.create(resources.namespaces, { metadata: { name: "made-later" } });
    await eventually(
      "the account",
      async () => (await client.list(resources.serviceAccounts, { namespace: "made-later" })).items.length > 0,
    );
    await client.close();
    expect([await end(apiserver), await end(etcd)]).toEqual([0, 0]);
  }, 300_000);
});
