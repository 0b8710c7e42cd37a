// Our store and api-server, with one program beside them that is measured: a scheduler or a controller-manager, ours or upstream's.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, openSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { findKind } from "@lenj/api";
import { silentLogger } from "@lenj/base";
import { v8FlagsOf } from "@lenj/base/programs";
import { type ApiClient, createApiClient, formatKubeconfig, type KubeObject, parseKubeconfig } from "@lenj/client";
import { createAuthority, createServiceAccountKey, issueCertificate } from "@lenj/component-base/pki";
import { createEtcdClient, type EtcdClient } from "@lenj/etcd-client";
import { freePort } from "@lenj/store/testing";
import { ownProgram } from "../own-programs.js";
import { pidsUnder, type Usage, usageOf } from "../store/usage.js";

const startMsMax = 120_000;
const putsAtOnce = 100;
const running = new Set<ControlPlane>();

export interface Program {
  readonly name: string;
  readonly path: string;
  readonly args: readonly string[];
}

export class ControlPlane {
  readonly #children = new Map<string, ChildProcess>();
  #client: ApiClient | undefined;
  #store: EtcdClient | undefined;

  private constructor(readonly folder: string) {}

  /** `folder` takes its data and logs. */
  static async start(folder: string): Promise<ControlPlane> {
    const plane = new ControlPlane(folder);
    running.add(plane);
    await plane.#start();
    return plane;
  }

  static async closeAll(): Promise<void> {
    await Promise.all([...running].map((plane) => plane.close()));
  }

  get client(): ApiClient {
    return this.#client as ApiClient;
  }

  /** Puts objects where the api-server finds them, past its admission: it learns of them by its watch, and needs no time for it. */
  async fill(kind: "Node" | "Pod" | "ConfigMap", objects: readonly KubeObject[]): Promise<void> {
    const declaration = findKind("", "v1", kind);
    const { prefix = declaration?.plural } = declaration?.storage ?? {};
    const created = new Date().toISOString().replace(/\.\d+Z$/, "Z");
    const puts = objects.map((object) => {
      const metadata = { uid: crypto.randomUUID(), creationTimestamp: created, generation: 1, ...object.metadata };
      const whole = { apiVersion: "v1", kind, ...object, metadata };
      declaration?.defaults?.(whole as never);
      const key = ["/registry", prefix, metadata.namespace, metadata.name].filter((part) => part !== undefined).join("/");
      return { request: { $case: "requestPut" as const, value: { key: Buffer.from(key), value: Buffer.from(JSON.stringify(whole)) } } };
    });
    for (let from = 0; from < puts.length; from += putsAtOnce) await this.#store?.txn({ success: puts.slice(from, from + putsAtOnce) });
  }

  /** Takes all pods of a namespace away in the same manner. */
  async removePods(namespace: string): Promise<void> {
    const prefix = `/registry/pods/${namespace}`;
    // "0" follows "/".
    await this.#store?.deleteRange({ key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) });
  }

  get kubeconfig(): string {
    return `${this.folder}/kubeconfig`;
  }

  usage(name: string): Usage {
    const child = this.#children.get(name);
    return usageOf(child === undefined ? [] : pidsUnder(child));
  }

  /** In a session of its own: Linux shares processors by session. A program that ends in .js is run by Node.js. */
  run(name: string, program: string, args: readonly string[]): void {
    const log = openSync(`${this.folder}/${name}.log`, "a");
    const command = program.endsWith(".js") ? [process.execPath, ...v8FlagsOf([name]), program] : [program];
    this.#children.set(name, spawn("setsid", ["--wait", ...command, ...args], { stdio: ["ignore", log, log], detached: true }));
  }

  async stop(name: string, signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    const child = this.#children.get(name);
    this.#children.delete(name);
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = once(child, "exit");
    for (const pid of pidsUnder(child)) process.kill(pid, signal);
    await gone;
  }

  async close(): Promise<void> {
    running.delete(this);
    await this.#client?.close();
    await this.#store?.close();
    await Promise.all([...this.#children.keys()].map((name) => this.stop(name, "SIGKILL")));
  }

  async #start(): Promise<void> {
    const { folder } = this;
    mkdirSync(folder, { recursive: true });
    const [client, peer, port, grpcPort] = [await freePort(), await freePort(), await freePort(), await freePort()];
    await this.#writeCredentials(port, grpcPort);
    this.run("store", ownProgram("store"), [
      ...["--name=s", `--data-dir=${folder}/store`, `--initial-cluster=s=http://127.0.0.1:${peer}`],
      ...[`--listen-client-urls=http://127.0.0.1:${client}`, `--advertise-client-urls=http://127.0.0.1:${client}`],
      ...[`--listen-peer-urls=http://127.0.0.1:${peer}`, `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`],
    ]);
    this.#store = createEtcdClient({ endpoints: [`http://127.0.0.1:${client}`], logger: silentLogger });
    this.run("apiserver", ownProgram("apiserver"), [
      `--etcd-servers=http://127.0.0.1:${client}`,
      ...["--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", `--secure-port=${port}`, `--grpc-port=${grpcPort}`],
      ...[`--cert-dir=${folder}`, `--client-ca-file=${folder}/ca.crt`, "--service-account-issuer=https://bench"],
      ...[`--service-account-key-file=${folder}/accounts.key`, `--service-account-signing-key-file=${folder}/accounts.key`],
      "--service-cluster-ip-range=10.96.0.0/16",
      // Nobody makes accounts for the pods here, nor says that the nodes are ready.
      "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
    ]);
    const deadlineMs = performance.now() + startMsMax;
    const isReady = () =>
      this.client.get({ group: "", version: "v1", resource: "namespaces" }, { name: "default" }).then(
        () => true,
        () => false,
      );
    while (!(await isReady())) {
      if (performance.now() > deadlineMs) throw new Error(`the api-server does not start; its log is ${folder}/apiserver.log`);
      await sleep(100);
    }
  }

  async #writeCredentials(port: number, grpcPort: number): Promise<void> {
    const { folder } = this;
    const life = { validDays: 1, nowMs: Date.now() };
    const authority = await createAuthority({ commonName: "bench", ...life });
    const serving = await issueCertificate(authority, { commonName: "server", ipAddresses: ["127.0.0.1"], usages: ["server"], ...life });
    const admin = await issueCertificate(authority, {
      commonName: "admin",
      organizations: ["system:masters"],
      usages: ["client"],
      ...life,
    });
    const kubeconfig = formatKubeconfig({
      cluster: "bench",
      user: "admin",
      server: `https://127.0.0.1:${port}`,
      grpcServer: `127.0.0.1:${grpcPort}`,
      ca: authority.cert,
      ...admin,
    });
    const files = { "ca.crt": authority.cert, "apiserver.crt": serving.cert, "apiserver.key": serving.key, kubeconfig };
    for (const [name, text] of Object.entries({ ...files, "accounts.key": createServiceAccountKey().privateKey }))
      writeFileSync(`${folder}/${name}`, text, { mode: 0o600 });
    this.#client = await createApiClient(await parseKubeconfig(kubeconfig, { folder, origin: "the benchmark" }));
  }
}
