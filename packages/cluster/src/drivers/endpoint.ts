// Serves a cluster's API on a loopback port, for clients in other processes.
//
// Owns:  the listener; close() ends it.
import type { APIServer } from "@lenj/apiserver/assembly";
import { listenHTTPS } from "@lenj/apiserver/https-front";
import { formatKubeconfig } from "@lenj/client";

export interface Endpoint {
  /** "https://127.0.0.1:41234". */
  readonly url: string;
  /** A kubeconfig with administrator permissions, as YAML text. */
  readonly kubeconfig: string;
  close(): Promise<void>;
}

const address = "127.0.0.1";
const validDays = 30;

/** `reach` resolves when a request would arrive at the api-server, and rejects while that is down. */
export async function listen(
  reach: () => Promise<APIServer["rest"]>,
  port: number,
): Promise<Endpoint & { kubeconfigOf(user: string): Promise<string> }> {
  // Loading the X.509 library takes 100 ms, and most tests do not need it.
  const { createAuthority, issueCertificate } = await import("@lenj/component-base/pki");
  const nowMs = Date.now();
  const authority = await createAuthority({ commonName: "lenj-test", validDays, nowMs });
  const serving = await issueCertificate(authority, {
    commonName: "kube-apiserver",
    dnsNames: ["localhost"],
    ipAddresses: [address],
    validDays,
    nowMs,
    usages: ["server"],
  });
  const serve: APIServer["rest"]["serve"] = (exchange) =>
    reach().then(
      (rest) => rest.serve(exchange),
      (error: Error) => exchange.send(503, { "content-type": "text/plain" }, error.message),
    );
  const front = await listenHTTPS({ serve }, { address, port, tls: { ...serving, clientCA: authority.cert } });
  const url = `https://${address}:${front.port}`;
  const kubeconfigOf = async (user: string): Promise<string> => {
    const subject = { commonName: user, organizations: ["system:masters"] };
    const credentials = await issueCertificate(authority, { ...subject, usages: ["client"], validDays, nowMs });
    return formatKubeconfig({ cluster: "lenj-test", user, server: url, ca: authority.cert, ...credentials });
  };
  return { url, kubeconfig: await kubeconfigOf("admin"), kubeconfigOf, close: () => front.close() };
}
