// Cluster DNS and the ingress proxy run outside pods. Policies select them as the pods that have these jobs in other clusters. Pure.
import type { corev1 } from "@lenj/proto/k8s";

/** Addresses or CIDR ranges, of either IP family. */
export interface SystemAddresses {
  readonly dns: readonly string[];
  readonly ingress: readonly string[];
}

export interface SystemPeer {
  readonly pod: corev1.Pod;
  /** Labels that its namespace has for this peer, in addition to those of the Namespace object, which need not exist. */
  readonly namespaceLabels: Readonly<Record<string, string>>;
}

const ingressNginx = { "app.kubernetes.io/name": "ingress-nginx", "app.kubernetes.io/instance": "ingress-nginx" };

/** As kubeadm installs CoreDNS, and as the manifests of ingress-nginx install its controller. */
const identities = {
  dns: {
    namespace: "kube-system",
    namespaceLabels: {},
    labels: { "k8s-app": "kube-dns" },
    ports: [
      { name: "dns", containerPort: 53, protocol: "UDP" },
      { name: "dns-tcp", containerPort: 53, protocol: "TCP" },
      { name: "metrics", containerPort: 9153, protocol: "TCP" },
    ],
  },
  ingress: {
    namespace: "ingress-nginx",
    namespaceLabels: ingressNginx,
    labels: { ...ingressNginx, "app.kubernetes.io/component": "controller", "app.kubernetes.io/part-of": "ingress-nginx" },
    ports: [
      { name: "http", containerPort: 80, protocol: "TCP" },
      { name: "https", containerPort: 443, protocol: "TCP" },
    ],
  },
} as const;

export function systemPeersOf(addresses: SystemAddresses): SystemPeer[] {
  return (["dns", "ingress"] as const).flatMap((role) => {
    const { namespace, namespaceLabels, labels, ports } = identities[role];
    return addresses[role].map((podIP) => ({
      pod: { metadata: { namespace, labels }, spec: { containers: [{ name: role, ports: [...ports] }] }, status: { podIP } },
      namespaceLabels: { ...namespaceLabels, "kubernetes.io/metadata.name": namespace },
    }));
  });
}
