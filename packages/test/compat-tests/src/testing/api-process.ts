// The api-server as a process of a test, with certificates of its own, on a store that the test has.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { programOf } from "@lenj/base/programs";
import { type ApiClient, createApiClient, formatKubeconfig } from "@lenj/client";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import { freePort } from "@lenj/store/testing";

interface Access {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export class APIProcess {
  #process: ChildProcess | undefined;

  private constructor(
    readonly folder: string,
    readonly port: number,
    readonly access: Access,
  ) {}

  /** `folder` takes its files. Nothing runs yet. */
  static async create(folder: string): Promise<APIProcess> {
    return new APIProcess(folder, await freePort(), await makeCertificates(folder));
  }

  async start(endpoints: readonly string[]): Promise<void> {
    const { folder, port } = this;
    const log = openSync(join(folder, "apiserver.log"), "a");
    const flags = [
      `--etcd-servers=${endpoints.join(",")}`,
      ...["--bind-address=127.0.0.1", `--secure-port=${port}`, `--grpc-port=${await freePort()}`],
      ...[`--client-ca-file=${folder}/ca.crt`, `--tls-cert-file=${folder}/server.crt`, `--tls-private-key-file=${folder}/server.key`],
      ...["--service-cluster-ip-range=10.96.0.0/16", "--disable-admission-plugins=ServiceAccount"],
    ];
    this.#process = spawn(process.execPath, [programOf("apiserver"), ...flags], { stdio: ["ignore", log, log] });
  }

  /** Without a word of farewell. */
  async kill(): Promise<void> {
    const running = this.#process;
    if (running === undefined || running.exitCode !== null || running.signalCode !== null) return;
    running.kill("SIGKILL");
    await once(running, "exit");
  }

  /** The caller closes it. */
  connect(): Promise<ApiClient> {
    const { ca: caData, cert: clientCertificateData, key: clientKeyData } = this.access;
    return createApiClient({ server: this.#url, caData, clientCertificateData, clientKeyData, namespace: "default" });
  }

  get kubeconfig(): string {
    return formatKubeconfig({ cluster: "test", user: "admin", server: this.#url, ...this.access });
  }

  get #url(): string {
    return `https://127.0.0.1:${this.port}`;
  }
}

/** Writes ca.crt, server.crt and server.key, and returns an administrator's credentials. */
export async function makeCertificates(folder: string): Promise<Access> {
  const validity = { validDays: 1, nowMs: Date.now() };
  const authority = await createAuthority({ commonName: "lenj-test-ca", ...validity });
  const server = await issueCertificate(authority, {
    commonName: "kube-apiserver",
    ipAddresses: ["127.0.0.1"],
    usages: ["server"],
    ...validity,
  });
  const admin = await issueCertificate(authority, {
    commonName: "admin",
    organizations: ["system:masters"],
    usages: ["client"],
    ...validity,
  });
  for (const [name, text] of Object.entries({ "ca.crt": authority.cert, "server.crt": server.cert, "server.key": server.key }))
    writeFileSync(join(folder, name), text);
  return { ca: authority.cert, cert: admin.cert, key: admin.key };
}
