// The servers under comparison: kube-apiserver and Lenj's api-server, on one etcd under different prefixes. All listen on loopback.
import { type ChildProcess, spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { programOf } from "@lenj/base/programs";
import { freePort } from "@lenj/store/testing";
import { makeCertificates } from "../testing/api-process.js";
import type { Send } from "./play.js";

const startMsMax = 300_000;
const responseMsMax = 120_000;

export class Servers {
  readonly #directory = mkdtempSync(join(tmpdir(), "lenj-differential-"));
  readonly #children: ChildProcess[] = [];
  #shared: Promise<{ flags: string[]; agent: Agent }> | undefined;

  startUpstream(binary: string): Promise<Send> {
    return this.#startAPIServer("kube-apiserver", [
      binary,
      ...["--allow-privileged", "--endpoint-reconciler-type=none", "--advertise-address=127.0.0.1"],
      ...["--feature-gates=StorageVersionMigrator=true", "--runtime-config=storagemigration.k8s.io/v1beta1=true"],
    ]);
  }

  startLenj(): Promise<Send> {
    return this.#startAPIServer("lenj", [process.execPath, programOf("apiserver"), "--advertise-address=127.0.0.1"]);
  }

  async close(): Promise<void> {
    const running = this.#children.filter(({ pid, exitCode, signalCode }) => pid !== undefined && exitCode === null && signalCode === null);
    const exits = running.map((child) => once(child, "exit"));
    for (const child of running) child.kill("SIGKILL");
    await Promise.all(exits);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #startShared(): Promise<{ flags: string[]; agent: Agent }> {
    const directory = this.#directory;
    const access = await makeCertificates(directory);
    const tokenKey = join(directory, "tokens.key");
    writeFileSync(tokenKey, generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ type: "pkcs1", format: "pem" }));
    const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    await this.#spawn("etcd", [
      ...["etcd", `--data-dir=${directory}/etcd`, `--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
      ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`, `--initial-cluster=default=${peer}`],
    ]);
    const flags = [
      ...[`--etcd-servers=${client}`, "--bind-address=127.0.0.1", "--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC"],
      ...[
        `--client-ca-file=${directory}/ca.crt`,
        `--tls-cert-file=${directory}/server.crt`,
        `--tls-private-key-file=${directory}/server.key`,
      ],
      ...[
        "--service-account-issuer=https://127.0.0.1",
        `--service-account-key-file=${tokenKey}`,
        `--service-account-signing-key-file=${tokenKey}`,
      ],
      // No controller creates default service accounts here.
      "--disable-admission-plugins=ServiceAccount",
    ];
    return { flags, agent: new Agent({ ...access, keepAlive: true }) };
  }

  async #startAPIServer(name: string, command: readonly string[]): Promise<Send> {
    const { flags, agent } = await (this.#shared ??= this.#startShared());
    const port = await freePort();
    const child = await this.#spawn(name, [...command, ...flags, `--secure-port=${port}`, `--etcd-prefix=/${name}`]);
    const send = connect(port, agent);
    for (const deadlineMs = Date.now() + startMsMax; child.exitCode === null && Date.now() < deadlineMs; await sleep(250)) {
      const response = await send({ method: "GET", url: "/readyz", contentType: "", body: "" }).catch(() => undefined);
      if (response?.code === 200) return send;
    }
    throw new Error(
      `${name} did not become ready. The end of its log:\n${readFileSync(join(this.#directory, `${name}.log`), "utf8").slice(-2_000)}`,
    );
  }

  async #spawn(name: string, [program = "", ...args]: readonly string[]): Promise<ChildProcess> {
    const log = openSync(join(this.#directory, `${name}.log`), "a");
    const child = spawn(program, args, { stdio: ["ignore", log, log] });
    this.#children.push(child);
    await once(child, "spawn").catch((cause: Error) => Promise.reject(new Error(`Cannot start ${name}: ${cause.message}`, { cause })));
    return child;
  }
}

function connect(port: number, agent: Agent): Send {
  return ({ method, url, contentType, body }) =>
    new Promise((resolve, reject) => {
      const headers = contentType === "" ? {} : { "content-type": contentType };
      const options = { host: "127.0.0.1", port, agent, method, path: url, headers, signal: AbortSignal.timeout(responseMsMax) };
      request(options, (response) => {
        const warnings = parseWarnings(response.headersDistinct["warning"]?.join(", "));
        text(response).then((content) => resolve({ code: response.statusCode ?? 0, warnings, body: content }), reject);
      })
        .on("error", reject)
        .end(body);
    });
}

/** The texts of Warning headers that were joined with commas. */
export function parseWarnings(header = ""): string[] {
  return [...header.matchAll(/299 - "((?:[^"\\]|\\.)*)"/g)].map(([, quoted = ""]) => quoted.replace(/\\(.)/g, "$1"));
}
