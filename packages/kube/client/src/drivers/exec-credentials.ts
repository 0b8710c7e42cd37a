// Credentials from a program that the kubeconfig names.
//
// Owns:  the credentials at hand, and the one run that fetches new ones.
// E1. The program runs when there are no credentials, when they expired, and after the server refused them; never twice at a time.
// Source: client-go plugin/pkg/client/auth/exec, client.authentication.k8s.io/v1.
import { spawn } from "node:child_process";
import type { Clock } from "@lenj/base";
import type { ExecConfig } from "../config/client-config.js";

export interface Credentials {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
}

interface ExecCredential {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly status?: Credentials & { readonly expirationTimestamp?: string };
}

/** More output than this is no credential. */
const outputBytesMax = 1024 * 1024;
/** A program that says nothing for so long will not. */
const runWithinMs = 60_000;

export class ExecCredentials {
  readonly #config: ExecConfig;
  readonly #clock: Clock;
  #current: { readonly credentials: Credentials; readonly expiresMs: number } | undefined;
  #running: Promise<Credentials> | undefined;

  constructor(config: ExecConfig, clock: Clock) {
    this.#config = config;
    this.#clock = clock;
  }

  /** Rejects with an Error that names the program and what went wrong. */
  get(): Promise<Credentials> {
    if (this.#current !== undefined && this.#clock.wallMs() < this.#current.expiresMs) return Promise.resolve(this.#current.credentials);
    this.#running ??= this.#refresh().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /** The server refused `credentials`: the next call gets others. */
  refuse(credentials: Credentials): void {
    if (this.#current?.credentials === credentials) this.#current = undefined;
  }

  async #refresh(): Promise<Credentials> {
    const { command, apiVersion } = this.#config;
    const refuse = (why: string): Error => new Error(`getting credentials: exec plugin ${command}: ${why}`);
    const output = await run(this.#config);
    let found: ExecCredential;
    try {
      found = JSON.parse(output) as ExecCredential;
    } catch (cause) {
      throw new Error(`getting credentials: exec plugin ${command}: decoding stdout: ${(cause as Error).message}`, { cause });
    }
    if (found.apiVersion !== apiVersion)
      throw refuse(`is configured to use API version ${apiVersion}, plugin returned version ${found.apiVersion ?? ""}`);
    const { status } = found;
    if (status === undefined || status === null) throw refuse("didn't return a status field");
    const { token = "", clientCertificateData = "", clientKeyData = "", expirationTimestamp } = status;
    if (token === "" && clientCertificateData === "" && clientKeyData === "") throw refuse("didn't return a token or cert/key pair");
    if ((clientCertificateData === "") !== (clientKeyData === "")) throw refuse("returned only certificate or key, not both");
    const expiresMs = expirationTimestamp === undefined ? Number.POSITIVE_INFINITY : Date.parse(expirationTimestamp);
    if (Number.isNaN(expiresMs)) throw refuse(`expirationTimestamp ${JSON.stringify(expirationTimestamp)} is not a time`);
    const credentials = { ...(token !== "" && { token }), ...(clientKeyData !== "" && { clientCertificateData, clientKeyData }) };
    this.#current = { credentials, expiresMs };
    return credentials;
  }
}

function run(config: ExecConfig): Promise<string> {
  const { command, args, env, apiVersion, interactiveMode, installHint, cluster } = config;
  const isInteractive = interactiveMode !== "Never" && process.stdin.isTTY === true;
  if (interactiveMode === "Always" && !isInteractive) {
    const why = "exec plugin cannot support interactive mode: standard input is unavailable";
    return Promise.reject(new Error(`getting credentials: ${why}`));
  }
  const spec = { interactive: isInteractive, ...(cluster !== undefined && { cluster }) };
  const about = JSON.stringify({ kind: "ExecCredential", apiVersion, spec });
  return new Promise((resolve, reject) => {
    const fail = (why: string): void => reject(new Error(`getting credentials: exec: ${why}`));
    const child = spawn(command, args, {
      env: { ...process.env, ...env, KUBERNETES_EXEC_INFO: about },
      // What it says to its user goes where this process writes, too.
      stdio: [isInteractive ? "inherit" : "ignore", "pipe", "inherit"],
      timeout: runWithinMs,
    });
    const chunks: Buffer[] = [];
    let bytes = 0;
    child.stdout?.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > outputBytesMax) child.kill();
      else chunks.push(chunk);
    });
    child.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") fail(error.message);
      else fail(`executable ${command} not found${installHint === undefined ? "" : `\n\n${installHint}`}`);
    });
    child.on("close", (code, signal) => {
      if (code === 0) resolve(Buffer.concat(chunks).toString("utf8"));
      else fail(`executable ${command} failed with ${code === null ? `signal ${signal}` : `exit code ${code}`}`);
    });
  });
}
