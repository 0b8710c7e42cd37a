// The ClientConfig of a process in a pod. Upstream: client-go rest.InClusterConfig.
import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIPv6 } from "node:net";
import type { ClientConfig } from "../config/client-config.js";

const accountDirectory = "/var/run/secrets/kubernetes.io/serviceaccount";
const grpcHost = "lenj-api.kube-system.svc";

/**
 * Reads the pod's service account and namespace. The client uses gRPC if the pod can resolve the Service `kube-system/lenj-api`, and otherwise,
 * as in other clusters, only REST. Throws an Error outside a pod, or if the pod has no token.
 */
export async function loadInClusterConfig(): Promise<ClientConfig> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (!host || !port) throw new Error("Not in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be set");
  const read = (name: string): Promise<string> =>
    readFile(`${accountDirectory}/${name}`, "utf8").catch((cause: Error) => {
      throw new Error(`Cannot use the pod's service account: ${cause.message}. Check automountServiceAccountToken.`, { cause });
    });
  const config = {
    server: `https://${isIPv6(host) ? `[${host}]` : host}:${port}`,
    token: (await read("token")).trim(),
    tokenFile: `${accountDirectory}/token`,
    caData: await read("ca.crt"),
    namespace: (await read("namespace")).trim(),
  };
  return lookup(grpcHost).then(
    // The certificate of every api-server has this name.
    () => ({ ...config, grpcServer: `${grpcHost}:443`, tlsServerName: "kubernetes.default.svc" }),
    () => config,
  );
}
