import { readFile } from "node:fs/promises";
import type { ControllerManagerConfig } from "../config.js";

/** Certificate and key, in PEM, that sign CertificateSigningRequests. */
export async function readSigningAuthority(
  config: Pick<ControllerManagerConfig, "clusterSigningCertFile" | "clusterSigningKeyFile">,
): Promise<{ readonly cert: string; readonly key: string }> {
  const [cert, key] = await Promise.all([readFile(config.clusterSigningCertFile, "utf8"), readFile(config.clusterSigningKeyFile, "utf8")]);
  return { cert, key };
}
