// How a machine with a token finds out whom to trust: the ConfigMap cluster-info, signed with the token, as for `kubeadm join`. Pure.
// Source: k8s.io/cluster-bootstrap token/jws, cmd/kubeadm/app/discovery/token.
import { createHash, createHmac, timingSafeEqual, X509Certificate } from "node:crypto";
import type { corev1 } from "@lenj/proto/k8s";

export const clusterInfoKey = { namespace: "kube-public", name: "cluster-info" } as const;
/** In the kubeconfig that is signed. */
export const versionExtension = "lenj.dev/version";
const signaturePrefix = "jws-kubeconfig-";

export interface BootstrapToken {
  readonly id: string;
  readonly secret: string;
}

/** Undefined: it is none. */
export function parseToken(text: string): BootstrapToken | undefined {
  const [, id, secret] = /^([a-z0-9]{6})\.([a-z0-9]{16})$/.exec(text) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

export const formatToken = ({ id, secret }: BootstrapToken): string => `${id}.${secret}`;

export const isSigned = ({ data = {} }: corev1.ConfigMap, { id }: Pick<BootstrapToken, "id">): boolean => `${signaturePrefix}${id}` in data;

/** The authority's certificate, in PEM. Throws Error that says what is another one: the token, the authority, or the version. */
export function readClusterInfo(
  info: corev1.ConfigMap,
  token: BootstrapToken,
  own: { readonly version: string; readonly hashes: readonly string[] },
): string {
  const { hashes } = own;
  const { kubeconfig = "", [`${signaturePrefix}${token.id}`]: signature } = info.data ?? {};
  if (signature === undefined)
    throw new Error(`the lab has no token ${token.id}: it may have expired. Run \`lenj token create\` on the lab's host`);
  if (!isSignature(signature, kubeconfig, token.secret)) throw new Error(`the part of token ${token.id} after the dot is wrong`);
  const { clusters = [], extensions = [] } = JSON.parse(kubeconfig) as ClusterInfo;
  const ca = Buffer.from(clusters[0]?.cluster?.["certificate-authority-data"] ?? "", "base64").toString();
  const found = hashOfAuthority(ca);
  if (hashes.length > 0 && !hashes.includes(found))
    throw new Error(`the cluster's CA is ${found}, not ${hashes.join(" or ")}: this is another cluster, or it was recreated`);
  const version = extensions.find(({ name }) => name === versionExtension)?.extension?.version ?? "another version";
  if (minorOf(version) !== minorOf(own.version))
    throw new Error(`the lab runs Kubernetes ${version}, but this host has ${own.version}: install the same Lenj on both`);
  return ca;
}

interface ClusterInfo {
  readonly clusters?: { readonly cluster?: Readonly<Record<string, string>> }[];
  readonly extensions?: { readonly name?: string; readonly extension?: { readonly version?: string } }[];
}

const minorOf = (version: string): string => /^v\d+\.\d+/.exec(version)?.[0] ?? version;

/** `sha256:` and the digest of the certificate's public key, as `kubeadm` writes it. */
export function hashOfAuthority(ca: string): string {
  const key = new X509Certificate(ca).publicKey.export({ type: "spki", format: "der" });
  return `sha256:${createHash("sha256").update(key).digest("hex")}`;
}

/** Whether it is a JSON web signature for the content, which it does not repeat. */
function isSignature(signature: string, content: string, secret: string): boolean {
  const [header = "", , digest = ""] = signature.split(".");
  const wanted = createHmac("sha256", secret)
    .update(`${header}.${Buffer.from(content).toString("base64url")}`)
    .digest();
  const given = Buffer.from(digest, "base64url");
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}
