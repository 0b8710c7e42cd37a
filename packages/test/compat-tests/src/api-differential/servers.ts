// The servers under comparison: kube-apiserver and Lenj's api-server, on one etcd under different prefixes. All listen on loopback.

import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pollUntil, SystemClock } from "@lenj/base";
import { programOf } from "@lenj/base/programs";
import { freeMemberAddress, memberFlags, spawnLogged, stop } from "@lenj/base/testing";
import { type TestCredentials, writeTestCredentials } from "@lenj/component-base/testing";
import { freePort } from "@lenj/store/testing";
import type { Send } from "./play.js";

const startMsMax = 300_000;
const responseMsMax = 120_000;
const migrationFlags = ["--feature-gates=StorageVersionMigrator=true", "--runtime-config=storagemigration.k8s.io/v1beta1=true"];

/** Child processes, with a temporary directory for their files and logs. */
export class Processes {
  readonly directory = mkdtempSync(join(tmpdir(), "lenj-differential-"));
  readonly #children: ChildProcess[] = [];
  #isClosed = false;

  async spawn(name: string, command: readonly string[]): Promise<ChildProcess> {
    if (this.#isClosed) throw new Error(`Cannot start ${name}: the run has ended.`);
    const child = spawnLogged(join(this.directory, `${name}.log`), command);
    this.#children.push(child);
    await once(child, "spawn").catch((cause: Error) => Promise.reject(new Error(`Cannot start ${name}: ${cause.message}`, { cause })));
    return child;
  }

  /** Resolves when the server is ready. */
  async startAPIServer(name: string, command: readonly string[], port: number, admin: TestCredentials["admin"]): Promise<Send> {
    const child = await this.spawn(name, [...command, `--secure-port=${port}`]);
    const send = connect(port, new Agent({ ...admin, keepAlive: true }));
    const isReady = async (): Promise<boolean> =>
      (await send({ method: "GET", url: "/readyz", contentType: "", body: "" }).catch(() => undefined))?.code === 200;
    const isDecided = await pollUntil(() => child.exitCode !== null || isReady(), {
      clock: new SystemClock(),
      intervalMs: 250,
      timeoutMs: startMsMax,
    });
    if (isDecided && child.exitCode === null) return send;
    throw new Error(
      `${name} did not become ready. The end of its log:\n${readFileSync(join(this.directory, `${name}.log`), "utf8").slice(-2_000)}`,
    );
  }

  /** Stops the process that was started last. Its data stays. */
  async stopLast(): Promise<void> {
    await stop(this.#children.pop() as ChildProcess);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#children.map((child) => stop(child)));
    rmSync(this.directory, { recursive: true, force: true });
  }
}

interface Shared {
  readonly flags: readonly string[];
  readonly admin: TestCredentials["admin"];
}

export class Servers extends Processes {
  #shared: Promise<Shared> | undefined;

  startUpstream(binary: string, flags: readonly string[] = migrationFlags): Promise<Send> {
    return this.#start("kube-apiserver", [
      binary,
      ...["--allow-privileged", "--endpoint-reconciler-type=none", "--advertise-address=127.0.0.1"],
      ...flags,
    ]);
  }

  startLenj(...flags: readonly string[]): Promise<Send> {
    return this.#start("lenj", [process.execPath, programOf("apiserver"), "--advertise-address=127.0.0.1", ...flags]);
  }

  async #startShared(): Promise<Shared> {
    const { admin, serverFlags, tokenFlags } = await writeTestCredentials(this.directory);
    const member = await freeMemberAddress("default");
    await this.spawn("etcd", ["etcd", ...memberFlags(member, `${this.directory}/etcd`)]);
    // No controller creates default service accounts here.
    const flags = [`--etcd-servers=${member.clientURL}`, "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount"];
    return { flags: [...serverFlags, ...tokenFlags, ...flags], admin };
  }

  async #start(name: string, command: readonly string[]): Promise<Send> {
    const { flags, admin } = await (this.#shared ??= this.#startShared());
    return this.startAPIServer(name, [...command, ...flags, `--etcd-prefix=/${name}`], await freePort(), admin);
  }
}

function connect(port: number, agent: Agent): Send {
  return ({ method, url, contentType, body, accept }) =>
    new Promise((resolve, reject) => {
      const headers = { ...(contentType !== "" && { "content-type": contentType }), ...(accept !== undefined && { accept }) };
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
