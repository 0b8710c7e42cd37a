import { randomUUID } from "node:crypto";
import { closeSync, openSync, readSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { getOrInsert } from "@lenj/base";
import type { Fields, Request } from "./scenario.js";

export const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  // The last rule is for requests that fail before their user is known.
  rules: [
    { level: "Request", users: ["admin"] },
    { level: "None", userGroups: ["system:authenticated", "system:unauthenticated", "system:masters"] },
    { level: "Request" },
  ],
};

const lostPrefix = "lost-";
/** For a request without a response. */
export const unauditedID = "none";

/** Upstream cannot write an event whose request object is not JSON. Such a request brings an ID by which `take` knows not to wait for it. */
export const auditHeadersOf = ({ method, body }: Request): Record<string, string> =>
  method === "PATCH" && body === undefined ? { "audit-id": lostPrefix + randomUUID() } : {};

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
    if (auditID === unauditedID) return [];
    for (let size: number; (size = readSync(this.#file, this.#buffer)) > 0;) {
      const lines = (this.#rest + this.#decoder.write(this.#buffer.subarray(0, size))).split("\n");
      this.#rest = lines.pop() ?? "";
      for (const entry of lines.map((line) => JSON.parse(line) as Fields))
        getOrInsert(this.#entries, String(entry["auditID"]), () => []).push(entry);
    }
    const entries = this.#entries.get(auditID);
    const [first, last] = [entries?.[0]?.["stage"], entries?.at(-1)?.["stage"]];
    if (first === undefined || (first === "RequestReceived" && last !== "ResponseComplete" && !auditID.startsWith(lostPrefix)))
      return undefined;
    this.#entries.delete(auditID);
    return auditID.startsWith(lostPrefix) ? entries?.slice(0, 1) : entries;
  }

  close(): void {
    closeSync(this.#file);
  }
}
