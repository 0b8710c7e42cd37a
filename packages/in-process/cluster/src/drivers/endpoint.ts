// Serves a cluster's API on a loopback port, for clients in other processes.
//
// Owns:  the listener; close() ends it.
import type { APIServer } from "@lenj/apiserver/assembly";
import { listenHTTPS } from "@lenj/apiserver/https-front";
import { formatKubeconfig } from "@lenj/client";
import { formatKubeconfigKey } from "@lenj/component-base";
import type { KeyedCertificate } from "@lenj/component-base/pki";

export interface Endpoint {
  /** "https://127.0.0.1:41234". */
  readonly url: string;
  /** A kubeconfig with administrator permissions, as YAML text. */
  readonly kubeconfig: string;
  close(): Promise<void>;
}

const address = "127.0.0.1";
const validDays = 365;

interface PKI {
  readonly ca: string;
  readonly serving: KeyedCertificate;
  readonly credentialsOf: (user: string, groups: readonly string[]) => Promise<KeyedCertificate>;
}

/** The clusters of a process share it, because issuing certificates is a large part of a start. */
let pki: Promise<PKI> | undefined;

async function createPKI(): Promise<PKI> {
  // Loading the X.509 library takes 100 ms, and most tests do not need it.
  const { createAuthority, issueCertificate } = await import("@lenj/component-base/pki");
  const validity = { validDays, nowMs: Date.now() };
  const ca = await createAuthority({ commonName: "lenj-test", ...validity });
  const server = { commonName: "kube-apiserver", dnsNames: ["localhost"], ipAddresses: [address] };
  const issued = new Map<string, KeyedCertificate>();
  return {
    ca: ca.cert,
    serving: await issueCertificate(ca, { ...server, ...validity, usages: ["server"] }),
    credentialsOf: async (commonName, organizations) => {
      const key = JSON.stringify([commonName, organizations]);
      const credentials = issued.get(key) ?? (await issueCertificate(ca, { commonName, organizations, ...validity, usages: ["client"] }));
      issued.set(key, credentials);
      return credentials;
    },
  };
}

/** `reach` resolves when a request would arrive at the api-server, and rejects while that is down. */
export async function listen(
  reach: () => Promise<APIServer["rest"]>,
  port: number,
): Promise<Endpoint & { kubeconfigOf(user: string, groups: readonly string[]): Promise<string> }> {
  const { ca, serving, credentialsOf } = await (pki ??= createPKI());
  const serve: APIServer["rest"]["serve"] = (exchange) =>
    reach().then(
      (rest) => rest.serve(exchange),
      (error: Error) => exchange.send(503, { "content-type": "text/plain" }, error.message),
    );
  const front = await listenHTTPS({ serve }, { address, port, tls: { ...serving, clientCA: ca } });
  const url = `https://${address}:${front.port}`;
  const kubeconfigOf = async (user: string, groups: readonly string[]): Promise<string> => {
    const { cert, key } = await credentialsOf(user, groups);
    return formatKubeconfig({ cluster: "lenj-test", user, server: url, ca, cert, key: formatKubeconfigKey(key) });
  };
  return { url, kubeconfig: await kubeconfigOf("admin", ["system:masters"]), kubeconfigOf, close: () => front.close() };
}
