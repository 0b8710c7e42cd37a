// What both api-servers and their clients know each other by.
import { writeFileSync } from "node:fs";
import { type Certificates, createCertificates } from "../store/certificates.js";

export const userName = "developer";

export interface Credentials extends Certificates {
  readonly tokenFile: string;
  /** Of an administrator. */
  readonly token: string;
  /** Of `userName`, who has only the permissions that RBAC grants. */
  readonly userToken: string;
}

/** Writes them into `folder`. */
export async function createCredentials(folder: string): Promise<Credentials> {
  const certificates = await createCertificates(folder);
  const [token, userToken] = [crypto.randomUUID(), crypto.randomUUID()];
  const tokenFile = `${folder}/tokens.csv`;
  writeFileSync(tokenFile, `${token},admin,admin,system:masters\n${userToken},${userName},${userName}\n`);
  return { ...certificates, tokenFile, token, userToken };
}
