// What a machine learns from a lab that it is to join, before it has a name there: that it is the right one, and of the right version.
import { SystemClock } from "@lenj/base";
import { type ClientConfig, createApiClient, isApiError, resources } from "@lenj/client";
import { kubeletVersion } from "@lenj/kubelet/identity";
import type { corev1 } from "@lenj/proto/k8s";
import { type BootstrapToken, clusterInfoKey, formatToken, readClusterInfo } from "../discovery.js";

const answerMsMax = 5_000;

/** How to talk to the lab with the token. Throws Error that names what is wrong: the address, the token, the cluster or its version. */
export async function discoverLab(
  address: string,
  token: BootstrapToken,
  hashes: readonly string[],
): Promise<ClientConfig & { readonly caData: string }> {
  const server = `https://${address}`;
  const info = await readInfo(server).catch((error: unknown) => {
    const words = isApiError(error) && error.code !== 0 ? `it responded: ${error.message}` : reasonOf(error as Error);
    throw new Error(`Cannot join ${address}: ${words}. Is this the address that \`lenj token create\` printed, and is the lab up?`, {
      cause: error,
    });
  });
  try {
    const caData = readClusterInfo(info, token, { hashes, version: kubeletVersion });
    return { server, namespace: "default", caData, tlsServerName: "kubernetes", token: formatToken(token) };
  } catch (error) {
    throw new Error(`Cannot join ${address}: ${(error as Error).message}`, { cause: error });
  }
}

/** Whom to trust is not known yet: the answer is signed with the token. */
async function readInfo(server: string): Promise<corev1.ConfigMap> {
  const client = await createApiClient({ server, namespace: "default", insecureSkipTLSVerify: true }, { clock: new SystemClock() });
  try {
    return await client.get<corev1.ConfigMap>(resources.configMaps, clusterInfoKey, { signal: AbortSignal.timeout(answerMsMax) });
  } finally {
    await client.close();
  }
}

const reasonOf = ({ name, message }: Error): string => (name === "TimeoutError" ? `no response in ${answerMsMax / 1_000} s` : message);
