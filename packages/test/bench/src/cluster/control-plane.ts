// Our store and api-server, with one program beside them that is measured: a scheduler or a controller-manager, ours or upstream's.

import { mkdirSync, writeFileSync } from "node:fs";
import { findKind } from "@lenj/api";
import { silentLogger } from "@lenj/base";
import { eventually, freeMemberAddress, memberFlags } from "@lenj/base/testing";
import { type ApiClient, createApiClient, formatKubeconfig, type KubeObject, loadKubeconfig, resources } from "@lenj/client";
import { writeTestCredentials } from "@lenj/component-base/testing";
import { createEtcdClient, type EtcdClient } from "@lenj/etcd-client";
import { freePort } from "@lenj/store/testing";
import { ownProgram } from "../programs.js";
import { Sessions } from "../sessions.js";
import { type Usage, usageOf } from "../store/usage.js";

const startMsMax = 120_000;
const putsAtOnce = 100;

export interface Program {
  readonly name: string;
  readonly path: string;
  readonly args: readonly string[];
}

export class ControlPlane {
  readonly #sessions = new Sessions(() => Promise.all([this.#client?.close(), this.#store?.close()]));
  #client: ApiClient | undefined;
  #store: EtcdClient | undefined;

  private constructor(readonly folder: string) {}

  /** `folder` takes its data and logs. */
  static async start(folder: string): Promise<ControlPlane> {
    const plane = new ControlPlane(folder);
    await plane.#start();
    return plane;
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
    return usageOf(this.#sessions.pids(name));
  }

  /** A program that ends in .js is run by Node.js. */
  run(name: string, program: string, args: readonly string[]): void {
    const command = program.endsWith(".js") ? [process.execPath, program] : [program];
    this.#sessions.start(name, [...command, ...args], `${this.folder}/${name}.log`);
  }

  stop(name: string, signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    return this.#sessions.stop(name, signal);
  }

  async close(): Promise<void> {
    await this.#sessions.close();
  }

  async #start(): Promise<void> {
    const { folder } = this;
    mkdirSync(folder, { recursive: true });
    const [member, port, grpcPort] = [await freeMemberAddress("s"), await freePort(), await freePort()];
    const { admin, serverFlags, tokenFlags } = await writeTestCredentials(folder);
    const servers = { server: `https://127.0.0.1:${port}`, grpcServer: `127.0.0.1:${grpcPort}` };
    writeFileSync(this.kubeconfig, formatKubeconfig({ cluster: "bench", user: "admin", ...servers, ...admin }), { mode: 0o600 });
    this.#client = await createApiClient(await loadKubeconfig(this.kubeconfig));
    this.run("store", ownProgram("store"), memberFlags(member, `${folder}/store`));
    this.#store = createEtcdClient({ endpoints: [member.clientURL], logger: silentLogger });
    this.run("apiserver", ownProgram("apiserver"), [
      ...[...serverFlags, ...tokenFlags, `--etcd-servers=${member.clientURL}`],
      ...["--advertise-address=127.0.0.1", `--secure-port=${port}`, `--grpc-port=${grpcPort}`],
      // Nobody makes accounts for the pods here, nor says that the nodes are ready.
      "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
    ]);
    const readDefault = (): Promise<unknown> => this.client.get(resources.namespaces, { name: "default" });
    await eventually(`the api-server, whose log is ${folder}/apiserver.log`, readDefault, startMsMax);
  }
}
