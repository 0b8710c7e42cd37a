import { closeSync, openSync, readSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { getOrInsert } from "@lenj/base";
import type { Fields } from "./scenario.js";

export const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  rules: [{ level: "Request", users: ["admin"] }],
};

/** Follows an API server's audit log. */
export class AuditLog {
  readonly #file: number;
  readonly #buffer = Buffer.alloc(1 << 18);
  readonly #decoder = new StringDecoder();
  readonly #entries = new Map<string, Fields[]>();
  #rest = "";

  constructor(path: string) {
    this.#file = openSync(path, "r");
  }

  /** The entries of one request, once its last one is written. */
  take(auditID: string): Fields[] | undefined {
    for (let size: number; (size = readSync(this.#file, this.#buffer)) > 0;) {
      const lines = (this.#rest + this.#decoder.write(this.#buffer.subarray(0, size))).split("\n");
      this.#rest = lines.pop() ?? "";
      for (const entry of lines.map((line) => JSON.parse(line) as Fields))
        getOrInsert(this.#entries, String(entry["auditID"]), () => []).push(entry);
    }
    const entries = this.#entries.get(auditID);
    if (entries?.at(-1)?.["stage"] !== "ResponseComplete") return undefined;
    this.#entries.delete(auditID);
    return entries;
  }

  close(): void {
    closeSync(this.#file);
  }
}
