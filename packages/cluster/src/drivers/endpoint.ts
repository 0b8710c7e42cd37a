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
export async function listen(reach: () => Promise<APIServer["rest"]>, port: number): Promise<Endpoint> {
  // Loading the X.509 library takes 100 ms, and most tests do not need it.
  const { createAuthority, issueCertificate } = await import("@lenj/component-base/pki");
  const nowMs = Date.now();
  const authority = await createAuthority({ commonName: "lenj-test", validDays, nowMs });
  const [serving, admin] = await Promise.all([
    issueCertificate(authority, {
      commonName: "kube-apiserver",
      dnsNames: ["localhost"],
      ipAddresses: [address],
      validDays,
      nowMs,
      usages: ["server"],
    }),
    issueCertificate(authority, { commonName: "admin", organizations: ["system:masters"], usages: ["client"], validDays, nowMs }),
  ]);
  const serve: APIServer["rest"]["serve"] = (exchange) =>
    reach().then(
      (rest) => rest.serve(exchange),
      (error: Error) => exchange.send(503, { "content-type": "text/plain" }, error.message),
    );
  const front = await listenHTTPS({ serve }, { address, port, tls: { ...serving, clientCA: authority.cert } });
  const url = `https://${address}:${front.port}`;
  return {
    url,
    kubeconfig: formatKubeconfig({ cluster: "lenj-test", user: "admin", server: url, ca: authority.cert, ...admin }),
    close: () => front.close(),
  };
}
