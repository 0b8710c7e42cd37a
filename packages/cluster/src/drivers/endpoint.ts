// A cluster's api-server on a port of this machine, for clients of other processes and languages.
//
// Owns:  the listener and the certificates; close() ends the one, and with it the use of the others.
import type { APIServer } from "@lenj/apiserver/assembly";
import { listenHTTPS } from "@lenj/apiserver/https-front";
import { formatKubeconfig } from "@lenj/client";

export interface Endpoint {
  /** "https://127.0.0.1:41234". */
  readonly url: string;
  /** An administrator's, as text. */
  readonly kubeconfig: string;
  close(): Promise<void>;
}

const address = "127.0.0.1";
const validDays = 30;

export async function listen(server: Pick<APIServer, "rest">, port: number): Promise<Endpoint> {
  // Its library costs a tenth of a second, which most tests never need.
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
  const front = await listenHTTPS(server.rest, { address, port, tls: { ...serving, clientCA: authority.cert } });
  const url = `https://${address}:${front.port}`;
  return {
    url,
    kubeconfig: formatKubeconfig({ cluster: "lenj-test", user: "admin", server: url, ca: authority.cert, ...admin }),
    close: () => front.close(),
  };
}
