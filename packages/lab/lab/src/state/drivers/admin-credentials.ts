// The administrator's certificate, for requests that go to one API server directly.
import { readFileSync } from "node:fs";
import type { LabPaths } from "../../topology/config.js";

export type AdminCredentials = Readonly<Record<"ca" | "cert" | "key", Buffer>>;

export function readAdminCredentials({ pki }: Pick<LabPaths, "pki">): AdminCredentials {
  return { ca: readFileSync(`${pki}/ca.crt`), cert: readFileSync(`${pki}/admin.crt`), key: readFileSync(`${pki}/admin.key`) };
}
