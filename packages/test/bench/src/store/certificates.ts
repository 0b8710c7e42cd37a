// One authority and one certificate for every member of both clusters, so that TLS costs both the same.
import { type TestCredentials, writeTestCredentials } from "@lenj/component-base/testing";

export interface Certificates extends TestCredentials {
  /** Paths of PEM files. */
  readonly authorityFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  /** The authority's PEM, for clients. */
  readonly authority: string;
}

/** Writes them into `folder`. */
export async function createCertificates(folder: string): Promise<Certificates> {
  const written = await writeTestCredentials(folder);
  const files = { authorityFile: `${folder}/ca.crt`, certFile: `${folder}/server.crt`, keyFile: `${folder}/server.key` };
  return { ...written, ...files, authority: written.admin.ca };
}

/** Client faces prove themselves to clients; members prove themselves to each other. */
export function certificateFlags({ authorityFile, certFile, keyFile }: Certificates): string[] {
  return [
    ...[`--cert-file=${certFile}`, `--key-file=${keyFile}`],
    ...[`--peer-cert-file=${certFile}`, `--peer-key-file=${keyFile}`],
    ...[`--peer-trusted-ca-file=${authorityFile}`, "--peer-client-cert-auth"],
  ];
}
