// The api-server as a process of a test, with certificates of its own, on a store that the test has.

import type { ChildProcess } from "node:child_process";
import { programOf } from "@lenj/base/programs";
import { spawnLogged, stop } from "@lenj/base/testing";
import { type ApiClient, createApiClient, formatKubeconfig } from "@lenj/client";
import { type TestCredentials, writeTestCredentials } from "@lenj/component-base/testing";
import { freePort } from "@lenj/store/testing";

export class APIProcess {
  #process: ChildProcess | undefined;

  private constructor(
    readonly folder: string,
    readonly port: number,
    readonly credentials: TestCredentials,
  ) {}

  /** `folder` takes its files. Nothing runs yet. */
  static async create(folder: string): Promise<APIProcess> {
    return new APIProcess(folder, await freePort(), await writeTestCredentials(folder));
  }

  async start(endpoints: readonly string[]): Promise<void> {
    this.#process = spawnLogged(`${this.folder}/apiserver.log`, [
      ...[process.execPath, programOf("apiserver"), ...this.credentials.serverFlags, `--etcd-servers=${endpoints.join(",")}`],
      ...[`--secure-port=${this.port}`, `--grpc-port=${await freePort()}`, "--disable-admission-plugins=ServiceAccount"],
    ]);
  }

  /** Without a word of farewell. */
  kill(): Promise<void> {
    return stop(this.#process);
  }

  /** The caller closes it. */
  connect(): Promise<ApiClient> {
    const { ca: caData, cert: clientCertificateData, key: clientKeyData } = this.credentials.admin;
    return createApiClient({ server: this.#url, caData, clientCertificateData, clientKeyData, namespace: "default" });
  }

  get kubeconfig(): string {
    return formatKubeconfig({ cluster: "test", user: "admin", server: this.#url, ...this.credentials.admin });
  }

  get #url(): string {
    return `https://127.0.0.1:${this.port}`;
  }
}
