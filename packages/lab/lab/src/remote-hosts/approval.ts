// Which certificates nodes of other machines get beside the one that makes them known, which the controller-manager approves. Pure.
//
// P1. A node gets a server's certificate for its own name and addresses only, and a client's for its proxy.
import type { SigningRequest } from "@lenj/component-base/pki";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { type RemoteHosts, remoteNodeAddress } from "./link.js";

type CSR = certificatesv1.CertificateSigningRequest;

export const proxyUser = "system:kube-proxy";

/** Undefined: nobody decided yet, and it is from a node of another machine. */
export function isRemoteNodeRequest({ spec, status }: CSR, machines: RemoteHosts): boolean {
  return (status?.conditions ?? []).length === 0 && nodeOf(spec) in machines && (spec.groups ?? []).includes("system:nodes");
}

const nodeOf = ({ username }: CSR["spec"]): string => /^system:node:(.+)$/.exec(username ?? "")?.[1] ?? "";

/** Why it may have what it asks for; undefined: people decide. */
export function approvalOfRemoteNode({ spec }: CSR, request: SigningRequest, machines: RemoteHosts): string | undefined {
  const name = nodeOf(spec);
  const machine = machines[name];
  if (machine === undefined || request.emailAddresses.length + request.uris.length > 0) return undefined;
  if (spec.signerName === "kubernetes.io/kubelet-serving") {
    const own = ["localhost", "127.0.0.1", name, remoteNodeAddress(machine.ordinal)];
    const isOwn = request.commonName === spec.username && [...request.dnsNames, ...request.ipAddresses].every((host) => own.includes(host));
    return isOwn ? "The request is for the node's own name and addresses." : undefined;
  }
  const isForProxy =
    spec.signerName === "kubernetes.io/kube-apiserver-client" &&
    request.commonName === proxyUser &&
    request.organizations.length + request.dnsNames.length + request.ipAddresses.length === 0;
  return isForProxy ? "The request is for the node's proxy." : undefined;
}
