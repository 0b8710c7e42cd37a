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
import { writeTestCredentials } from "@lenj/component-base/testing";
import { freePort } from "@lenj/store/testing";
import type { Send } from "./play.js";

const startMsMax = 300_000;
const responseMsMax = 120_000;
const migrationFlags = ["--feature-gates=StorageVersionMigrator=true", "--runtime-config=storagemigration.k8s.io/v1beta1=true"];

export class Servers {
  readonly #directory = mkdtempSync(join(tmpdir(), "lenj-differential-"));
  readonly #children: ChildProcess[] = [];
  #shared: Promise<{ flags: string[]; agent: Agent }> | undefined;

  startUpstream(binary: string, flags: readonly string[] = migrationFlags): Promise<Send> {
    return this.#startAPIServer("kube-apiserver", [
      binary,
      ...["--allow-privileged", "--endpoint-reconciler-type=none", "--advertise-address=127.0.0.1"],
      ...flags,
    ]);
  }

  startLenj(...flags: readonly string[]): Promise<Send> {
    return this.#startAPIServer("lenj", [process.execPath, programOf("apiserver"), "--advertise-address=127.0.0.1", ...flags]);
  }

  /** Stops the server that was started last. Its data stays in etcd. */
  async stopLast(): Promise<void> {
    await stop(this.#children.pop() as ChildProcess);
  }

  async close(): Promise<void> {
    await Promise.all(this.#children.map((child) => stop(child)));
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #startShared(): Promise<{ flags: string[]; agent: Agent }> {
    const { admin, serverFlags, tokenFlags } = await writeTestCredentials(this.#directory);
    const member = await freeMemberAddress("default");
    await this.#spawn("etcd", ["etcd", ...memberFlags(member, `${this.#directory}/etcd`)]);
    // No controller creates default service accounts here.
    const flags = [`--etcd-servers=${member.clientURL}`, "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount"];
    return { flags: [...serverFlags, ...tokenFlags, ...flags], agent: new Agent({ ...admin, keepAlive: true }) };
  }

  async #startAPIServer(name: string, command: readonly string[]): Promise<Send> {
    const { flags, agent } = await (this.#shared ??= this.#startShared());
    const port = await freePort();
    const child = await this.#spawn(name, [...command, ...flags, `--secure-port=${port}`, `--etcd-prefix=/${name}`]);
    const send = connect(port, agent);
    const isReady = async (): Promise<boolean> =>
      (await send({ method: "GET", url: "/readyz", contentType: "", body: "" }).catch(() => undefined))?.code === 200;
    const isDecided = await pollUntil(() => child.exitCode !== null || isReady(), {
      clock: new SystemClock(),
      intervalMs: 250,
      timeoutMs: startMsMax,
    });
    if (isDecided && child.exitCode === null) return send;
    throw new Error(
      `${name} did not become ready. The end of its log:\n${readFileSync(join(this.#directory, `${name}.log`), "utf8").slice(-2_000)}`,
    );
  }

  async #spawn(name: string, command: readonly string[]): Promise<ChildProcess> {
    const child = spawnLogged(join(this.#directory, `${name}.log`), command);
    this.#children.push(child);
    await once(child, "spawn").catch((cause: Error) => Promise.reject(new Error(`Cannot start ${name}: ${cause.message}`, { cause })));
    return child;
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
