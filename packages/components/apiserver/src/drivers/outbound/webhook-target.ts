import { loadKubeconfig } from "@lenj/client";
import type { WebhookTarget } from "../../core/webhook.js";

/** Where a kubeconfig leads, and what it shows there. */
export async function readTarget(file: string): Promise<WebhookTarget> {
  const { server, caData, clientCertificateData: cert, clientKeyData: key, token, insecureSkipTLSVerify } = await loadKubeconfig(file);
  return {
    url: server,
    allowsHTTP: true,
    ...(insecureSkipTLSVerify === true && { isInsecure: true }),
    ...(caData !== undefined && { caBundle: Buffer.from(caData).toString("base64") }),
    ...(cert !== undefined && key !== undefined && { clientCertificate: { cert, key } }),
    ...(token !== undefined && { bearerToken: token }),
  };
}
