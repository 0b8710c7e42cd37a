import { encodeBase64 } from "@lenj/base/bytes";

/** The contents of a kubeconfig with one cluster and one client certificate. Certificates and the key are PEM. */
export interface KubeconfigParts {
  readonly cluster: string;
  readonly user: string;
  /** The default namespace of the context. */
  readonly namespace?: string;
  readonly server: string;
  /** host:port of lenj.api.v1; Lenj's clients then use gRPC. */
  readonly grpcServer?: string;
  /** Name to verify the server's certificate against instead of the host. */
  readonly tlsServerName?: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** The kubeconfig as YAML (in its JSON subset, which every YAML parser accepts). */
export function formatKubeconfig(parts: KubeconfigParts): string {
  const base64 = (text: string): string => encodeBase64(text);
  const extensions =
    parts.grpcServer === undefined ? {} : { extensions: [{ name: "lenj.dev/grpc", extension: { server: parts.grpcServer } }] };
  const serverName = parts.tlsServerName === undefined ? {} : { "tls-server-name": parts.tlsServerName };
  const cluster = { server: parts.server, "certificate-authority-data": base64(parts.ca), ...serverName, ...extensions };
  const document = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: parts.cluster, cluster }],
    users: [{ name: parts.user, user: { "client-certificate-data": base64(parts.cert), "client-key-data": base64(parts.key) } }],
    contexts: [{ name: parts.cluster, context: { cluster: parts.cluster, user: parts.user, namespace: parts.namespace } }],
    "current-context": parts.cluster,
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
