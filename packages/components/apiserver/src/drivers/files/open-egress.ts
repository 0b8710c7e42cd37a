// How the server reaches each network, from an EgressSelectorConfiguration. Source: k8s.io/apiserver pkg/server/egressselector.
import { connect, isIP } from "node:net";
import { connect as connectTLS, createSecureContext } from "node:tls";
import type { Known } from "../../auth/known-fields.js";
import { checkAlternativeNames } from "../outbound/server-identity.js";
import { type Tunnel, tunnelVia } from "../outbound/tunnel.js";
import { readConfiguration, readTextFile } from "./text-file.js";

const networks = ["cluster", "controlplane", "etcd"] as const;

/** A network that is configured as direct has a key, but no tunnel. */
export type Egress = { readonly [network in (typeof networks)[number]]?: Tunnel | undefined };

interface Transport {
  readonly uds?: { readonly udsName?: string };
  readonly tcp?: { readonly url?: string; readonly tlsConfig?: Readonly<Record<string, string | undefined>> };
}

interface Selection {
  readonly name?: string;
  readonly connection?: { readonly proxyProtocol?: string; readonly transport?: Transport | null };
}

const tlsConfig: Known = { caBundle: true, clientKey: true, clientCert: true, tlsServerName: true };
const transport: Known = { uds: { udsName: true }, tcp: { url: true, tlsConfig } };
const fields = { egressSelections: [{ name: true, connection: { proxyProtocol: true, transport } }] } as const;

export function readEgress(file: string): Egress {
  const egress: Record<string, Tunnel | undefined> = {};
  readConfiguration(file, "EgressSelectorConfiguration", fields, (value: { egressSelections?: Selection[] }) => {
    for (const { name = "", connection: { proxyProtocol = "", transport } = {} } of value.egressSelections ?? []) {
      const network = networks.find((one) => one === name.toLowerCase());
      if (network === undefined) throw new Error(`name must be one of ${networks.join(", ")}, not ${JSON.stringify(name)}`);
      if (network in egress) throw new Error(`${network} is configured twice`);
      if (proxyProtocol === "GRPC")
        throw new Error(`${name}: Lenj lacks the protocol GRPC; use HTTPConnect, with Konnectivity's --mode=http-connect`);
      if (proxyProtocol !== "Direct" && proxyProtocol !== "HTTPConnect")
        throw new Error(`${name}: proxyProtocol must be Direct or HTTPConnect`);
      if ((proxyProtocol === "Direct") !== !transport) throw new Error(`${name}: HTTPConnect needs a transport, and Direct takes none`);
      if (transport && network === "etcd") throw new Error("etcd: Lenj reaches its store directly; use Direct");
      egress[network] = transport ? tunnelOf(transport) : undefined;
    }
  });
  return egress;
}

function tunnelOf({ uds, tcp }: Transport): Tunnel {
  const path = uds?.udsName;
  if (path && !tcp) return tunnelVia(path, () => connect({ path }));
  if (uds || !tcp) throw new Error("a transport needs either uds.udsName or tcp");
  const { clientCert, clientKey, caBundle, tlsServerName } = tcp.tlsConfig ?? {};
  if (!tcp.url?.startsWith("https://") || !clientCert || !clientKey)
    throw new Error("tcp needs an https:// url, and a tlsConfig with clientCert and clientKey");
  const secureContext = createSecureContext({
    cert: readTextFile(clientCert),
    key: readTextFile(clientKey),
    ca: readTextFile(caBundle ?? ""),
  });
  const url = new URL(tcp.url);
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const servername = tlsServerName || (isIP(host) === 0 ? host : "");
  return tunnelVia(url.host, () =>
    connectTLS({ host, port: Number(url.port || 443), servername, secureContext, checkServerIdentity: checkAlternativeNames }),
  );
}
