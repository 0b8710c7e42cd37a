// Reads, checks and writes the files of a lab's keys, certificates and kubeconfigs. Changes are collected and synced together.
//
// C1. A certificate counts only with the key that belongs to it, so a crash between the two renames is repaired like a missing file.

import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { attempt, coded } from "@lenj/base";
import { type DurableFile, writeAllDurably } from "@lenj/base/durable";
import { formatPrivateKey } from "@lenj/component-base";
import type { KeyedCertificate } from "@lenj/component-base/pki";

export class CredentialFiles {
  /** The files that were found damaged and are replaced, relative to the directory. */
  readonly damaged: string[] = [];
  readonly #changed = new Map<string, DurableFile & { readonly content: string }>();

  constructor(private readonly directory: string) {}

  /** Throws Error if the cluster's CA or the service account key is damaged: a new one invalidates what users hold. */
  checkIrreplaceable(): void {
    const hasBadKey = existsSync(`${this.directory}/sa.key`) && this.#privateKey("sa") === undefined;
    const bad = [...this.#inspect("ca").bad, ...(hasBadKey ? ["sa.key"] : [])].map((name) => `${this.directory}/${name}`);
    if (bad.length === 0) return;
    const toDelete = [...(bad.length > (hasBadKey ? 1 : 0) ? ["ca.crt", "ca.key"] : []), ...(hasBadKey ? ["sa.key"] : [])];
    throw new Error(
      coded(
        "lab-file-damaged",
        `Cannot start the lab: ${bad.join(", ")} ${bad.length === 1 ? "is" : "are"} damaged or missing. Restore from a backup, or delete ` +
          `${toDelete.join(", ")} in that directory and run \`lenj up\` again. That keeps the lab's data and creates new keys, so ` +
          "copies of its kubeconfig, earlier tokens and nodes on other hosts may stop working. Pods get the new CA within two minutes.",
      ),
    );
  }

  /** The pair NAME.crt and NAME.key if it is intact and `isGood`; otherwise what `create` returns. */
  async ensureKeyed(
    name: string,
    create: () => Promise<KeyedCertificate>,
    isGood: (certificate: X509Certificate) => boolean = () => true,
  ): Promise<KeyedCertificate> {
    const { certificate, bad } = this.#inspect(name);
    this.damaged.push(...bad);
    if (certificate === undefined || !isGood(certificate)) return this.setKeyed(name, await create());
    const found = this.readKeyed(name);
    if (found.key.includes("BEGIN PRIVATE KEY")) return found;
    // Older labs have SEC 1 keys.
    return this.setKeyed(name, { ...found, key: formatPrivateKey(createPrivateKey(found.key)) });
  }

  /** sa.key signs service account tokens, and sa.pub follows from it. */
  async ensureSigningKey(create: () => Promise<{ readonly publicKey: string; readonly privateKey: string }>): Promise<void> {
    const [key, publicFile] = [this.#privateKey("sa"), `${this.directory}/sa.pub`];
    if (key === undefined) {
      const { publicKey, privateKey } = await create();
      this.set(publicFile, publicKey, 0o644);
      return this.set(`${this.directory}/sa.key`, privateKey);
    }
    const publicKey = createPublicKey(key);
    if (attempt(() => createPublicKey(this.#read(publicFile)))?.equals(publicKey) === true) return;
    this.damaged.push("sa.pub");
    this.set(publicFile, publicKey.export({ type: "spki", format: "pem" }).toString(), 0o644);
  }

  readKeyed(name: string): KeyedCertificate {
    return { cert: this.#read(`${this.directory}/${name}.crt`), key: this.#read(`${this.directory}/${name}.key`) };
  }

  setKeyed(name: string, keyed: KeyedCertificate): KeyedCertificate {
    this.set(`${this.directory}/${name}.key`, keyed.key);
    this.set(`${this.directory}/${name}.crt`, keyed.cert, 0o644);
    return keyed;
  }

  set(path: string, content: string, mode = 0o600): void {
    if (!existsSync(path) || this.#read(path) !== content) this.#changed.set(path, { path, content, mode });
  }

  async commit(): Promise<void> {
    await writeAllDurably([...this.#changed.values()]);
    this.#changed.clear();
  }

  #read(path: string): string {
    return this.#changed.get(path)?.content ?? readFileSync(path, "utf8");
  }

  #privateKey(name: string): KeyObject | undefined {
    const text = this.#readIfPresent(`${name}.key`);
    return attempt(() => createPrivateKey(text ?? ""));
  }

  #readIfPresent(file: string): string | undefined {
    return existsSync(`${this.directory}/${file}`) ? this.#read(`${this.directory}/${file}`) : undefined;
  }

  /** C1. Neither result if both files are absent. */
  #inspect(name: string): { certificate?: X509Certificate; bad: string[] } {
    const text = this.#readIfPresent(`${name}.crt`);
    if (text === undefined && !existsSync(`${this.directory}/${name}.key`)) return { bad: [] };
    const [certificate, key] = [attempt(() => new X509Certificate(text ?? "")), this.#privateKey(name)];
    if (certificate !== undefined && key !== undefined)
      return certificate.checkPrivateKey(key) ? { certificate, bad: [] } : { bad: [`${name}.key`] };
    return { bad: [...(certificate === undefined ? [`${name}.crt`] : []), ...(key === undefined ? [`${name}.key`] : [])] };
  }
}
