// What both api-servers and their clients know each other by.
import { writeFileSync } from "node:fs";
import { createServiceAccountKey } from "@lenj/component-base/pki";
import { type Certificates, createCertificates } from "../store/certificates.js";

export const userName = "developer";

export interface Credentials extends Certificates {
  readonly tokenFile: string;
  readonly accountKeyFile: string;
  /** Of an administrator. */
  readonly token: string;
  /** Of `userName`, who has only the permissions that RBAC grants. */
  readonly userToken: string;
}

/** Writes them into `folder`. */
export async function createCredentials(folder: string): Promise<Credentials> {
  const certificates = await createCertificates(folder);
  const [token, userToken] = [crypto.randomUUID(), crypto.randomUUID()];
  const files = { tokenFile: `${folder}/tokens.csv`, accountKeyFile: `${folder}/accounts.key` };
  writeFileSync(files.tokenFile, `${token},admin,admin,system:masters\n${userToken},${userName},${userName}\n`);
  writeFileSync(files.accountKeyFile, createServiceAccountKey().privateKey);
  return { ...certificates, ...files, token, userToken };
}
