// The api-server as a process with a real store, certificates and kubectl, all in a temporary folder. For tests.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { programOf } from "@lenj/base/programs";
import { freePort, type Need } from "@lenj/base/testing";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";

const run = promisify(execFile);
const main = programOf("apiserver");

export interface StoreKind {
  readonly name: string;
  readonly command: (flags: string[]) => readonly [string, string[]];
  readonly needs: readonly Need[];
  /** Default: one. */
  readonly members?: number;
}

interface MemberPorts {
  readonly store: number;
  readonly peer: number;
}

export interface ServerPorts {
  readonly rest: number;
  readonly grpc: number;
}

export const storeFlags = (folder: string, all: readonly MemberPorts[], position: number): string[] => {
  const { store, peer } = all[position] as MemberPorts;
  return [
    `--name=s${position}`,
    `--data-dir=${folder}/store-${position}`,
    `--listen-client-urls=http://127.0.0.1:${store}`,
    `--advertise-client-urls=http://127.0.0.1:${store}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
    `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
    `--initial-cluster=${all.map((member, other) => `s${other}=http://127.0.0.1:${member.peer}`).join()}`,
  ];
};

export const ownStore: StoreKind = {
  name: "lenj-store",
  needs: [],
  command: (flags) => [process.execPath, [programOf("store"), ...flags]],
};
export const stores: readonly StoreKind[] = [{ name: "etcd", needs: ["etcd"], command: (flags) => ["etcd", flags] }, ownStore];

export async function until(check: () => Promise<boolean> | boolean, what: string): Promise<void> {
  const end = Date.now() + 60_000;
  while (Date.now() < end) {
    if (await Promise.resolve(check()).catch(() => false)) return;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  throw new Error(`Waited in vain: ${what}`);
}

/** One cluster: a store, an api-server, certificates, all in a temporary folder. */
export class ProcessCluster implements AsyncDisposable {
  readonly #processes: ChildProcess[] = [];
  readonly #logs: string[] = [];
  /** `store` is the first member's. */
  ports = { store: 0, rest: 0, grpc: 0 };
  #members: MemberPorts[] = [];
  pem = { ca: "", cert: "", key: "" };

  private constructor(
    readonly folder: string,
    readonly kind: StoreKind,
    readonly flags: (folder: string) => Promise<readonly string[]>,
  ) {}

  /** `flags` are the server's beside its own; files for them may be written to the folder. */
  static async start(kind: StoreKind, flags: (folder: string) => Promise<readonly string[]> = async () => []): Promise<ProcessCluster> {
    const cluster = new ProcessCluster(await mkdtemp(join(tmpdir(), "lenj-apiserver-")), kind, flags);
    try {
      await cluster.#makeCertificates();
      for (let count = kind.members ?? 1; count > 0; count -= 1) cluster.#members.push({ store: await freePort(), peer: await freePort() });
      cluster.ports = { store: cluster.#members[0]?.store ?? 0, rest: await freePort(), grpc: await freePort() };
      cluster.startStore();
      await cluster.startServer();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw new Error(`${(error as Error).message}\n${cluster.#logs.join("").slice(-4_000)}`, { cause: error });
    }
  }

  /** The first member of the store, which the server prefers. */
  store!: ChildProcess;
  server!: ChildProcess;

  /** All members of the store. */
  members: readonly ChildProcess[] = [];

  get storeEndpoints(): string[] {
    return this.#members.map(({ store }) => `http://127.0.0.1:${store}`);
  }

  /** The flags with which `lenj-store restore` creates the first member's data directory. */
  get restoreFlags(): string[] {
    return storeFlags(this.folder, this.#members, 0).filter((flag) => !/^--(listen|advertise)-/.test(flag));
  }

  /** What all processes have logged so far. */
  get log(): string {
    return this.#logs.join("");
  }

  startStore(): void {
    this.members = this.#members.map((_, position) => this.#spawn(...this.kind.command(storeFlags(this.folder, this.#members, position))));
    this.store = this.members[0] as ChildProcess;
  }

  async startServer(): Promise<void> {
    this.server = await this.#startServer(this.ports);
  }

  /** One more on the same store. */
  async addServer(): Promise<{ readonly process: ChildProcess; readonly ports: ServerPorts }> {
    const ports = { rest: await freePort(), grpc: await freePort() };
    return { process: await this.#startServer(ports), ports };
  }

  async #startServer(ports: ServerPorts): Promise<ChildProcess> {
    const { folder } = this;
    const server = this.#spawn(process.execPath, [
      main,
      `--etcd-servers=${this.storeEndpoints.join()}`,
      "--bind-address=127.0.0.1",
      `--secure-port=${ports.rest}`,
      `--grpc-port=${ports.grpc}`,
      `--client-ca-file=${folder}/ca.crt`,
      `--tls-cert-file=${folder}/server.crt`,
      `--tls-private-key-file=${folder}/server.key`,
      "--service-cluster-ip-range=10.96.0.0/16",
      "--disable-admission-plugins=ServiceAccount",
      "--log-format=text",
      ...(await this.flags(folder)),
    ]);
    await until(async () => (await this.fetch("/readyz", { port: ports.rest })).code === 200, "the server is ready");
    return server;
  }

  async kubectl(...args: string[]): Promise<string> {
    return (await this.kubectlWith("", ...args)).trim();
  }

  /** Feeds `input` to kubectl; its errors are thrown with what it printed. */
  async kubectlWith(input: string, ...args: string[]): Promise<string> {
    const done = run("kubectl", [`--kubeconfig=${this.folder}/kubeconfig`, `--cache-dir=${this.folder}/cache`, ...args], {
      env: { ...process.env, HOME: this.folder },
    });
    done.child.stdin?.end(input);
    const { stdout, stderr } = await done;
    return stdout + (stderr.includes("version difference") ? "" : stderr);
  }

  fetch(
    path: string,
    options: {
      method?: string;
      headers?: Record<string, string>;
      body?: string;
      anonymous?: boolean;
      port?: number;
      onOpen?: () => void;
    } = {},
  ): Promise<{ code: number; headers: Record<string, string | string[] | undefined>; body: string }> {
    return new Promise((resolve, reject) => {
      const { ca, cert, key } = this.pem;
      const sent = request(
        {
          host: "127.0.0.1",
          port: options.port ?? this.ports.rest,
          path,
          method: options.method ?? "GET",
          headers: options.headers ?? {},
          ca,
          agent: false,
          ...(options.anonymous !== true && { cert, key }),
        },
        (response) => {
          options.onOpen?.();
          const chunks: Buffer[] = [];
          response.on("data", (chunk: Buffer) => chunks.push(chunk));
          response.on("end", () =>
            resolve({ code: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks).toString("utf8") }),
          );
        },
      );
      sent.on("error", reject);
      sent.end(options.body);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.reverse().map((child) => ended(child, "SIGTERM")));
    await rm(this.folder, { recursive: true, force: true });
  }

  #spawn(program: string, args: readonly string[]): ChildProcess {
    const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => this.#logs.push(chunk.toString("utf8")));
    this.#processes.push(child);
    return child;
  }

  async #makeCertificates(): Promise<void> {
    const nowMs = Date.now();
    const authority = await createAuthority({ commonName: "lenj-test-ca", validDays: 1, nowMs });
    const server = await issueCertificate(authority, {
      commonName: "kube-apiserver",
      dnsNames: ["localhost"],
      ipAddresses: ["127.0.0.1"],
      usages: ["server"],
      validDays: 1,
      nowMs,
    });
    const admin = await issueCertificate(authority, {
      commonName: "admin",
      organizations: ["system:masters"],
      usages: ["client"],
      validDays: 1,
      nowMs,
    });
    this.pem = { ca: authority.cert, cert: admin.cert, key: admin.key };
    const files = {
      "ca.crt": authority.cert,
      "server.crt": server.cert,
      "server.key": server.key,
      "admin.crt": admin.cert,
      "admin.key": admin.key,
    };
    for (const [name, text] of Object.entries(files)) await writeFile(join(this.folder, name), text);
  }

  async writeKubeconfig(): Promise<void> {
    const { folder } = this;
    const config = {
      apiVersion: "v1",
      kind: "Config",
      "current-context": "c",
      clusters: [{ name: "c", cluster: { server: `https://127.0.0.1:${this.ports.rest}`, "certificate-authority": `${folder}/ca.crt` } }],
      users: [{ name: "c", user: { "client-certificate": `${folder}/admin.crt`, "client-key": `${folder}/admin.key` } }],
      contexts: [{ name: "c", context: { cluster: "c", user: "c" } }],
    };
    await writeFile(join(folder, "kubeconfig"), JSON.stringify(config));
  }
}

export async function ended(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  if (child.exitCode === null && child.signalCode === null) {
    const exit = new Promise((resolve) => child.once("exit", resolve));
    child.kill(signal);
    const timer = setTimeout(() => child.kill("SIGKILL"), 15_000);
    await exit;
    clearTimeout(timer);
  }
  return child.exitCode;
}
