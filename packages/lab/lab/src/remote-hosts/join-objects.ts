// What has to be in the cluster for other machines to join: who may read what before they have a name, and the token itself. Pure.
// Names are those of `kubeadm init`. Source: cmd/kubeadm/app/phases/bootstraptoken.
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import { type BootstrapToken, clusterInfoKey, versionExtension } from "./discovery.js";

const rbac = { apiGroup: "rbac.authorization.k8s.io" } as const;
const joiners = { kind: "Group", ...rbac, name: "system:bootstrappers:kubeadm:default-node-token" };
const requests = "system:certificates.k8s.io:certificatesigningrequests";

type Entry = { readonly resource: GroupVersionResource; readonly object: KubeObject };

export function joinRules(): Entry[] {
  const infoRole = { name: "kubeadm:bootstrap-signer-clusterinfo", namespace: clusterInfoKey.namespace };
  const getNodes = { name: "kubeadm:get-nodes" };
  return [
    rule(resources.roles, "Role", infoRole, {
      rules: [{ apiGroups: [""], resources: ["configmaps"], resourceNames: [clusterInfoKey.name], verbs: ["get"] }],
    }),
    rule(resources.roleBindings, "RoleBinding", infoRole, {
      roleRef: { ...rbac, kind: "Role", name: infoRole.name },
      subjects: [{ kind: "User", ...rbac, name: "system:anonymous" }],
    }),
    rule(resources.clusterRoles, "ClusterRole", getNodes, { rules: [{ apiGroups: [""], resources: ["nodes"], verbs: ["get"] }] }),
    bind(getNodes.name, getNodes.name, joiners),
    bind("kubeadm:kubelet-bootstrap", "system:node-bootstrapper", joiners),
    bind("kubeadm:node-autoapprove-bootstrap", `${requests}:nodeclient`, joiners),
    bind("kubeadm:node-autoapprove-certificate-rotation", `${requests}:selfnodeclient`, { kind: "Group", ...rbac, name: "system:nodes" }),
  ];
}

function bind(name: string, role: string, subject: Readonly<Record<string, string>>): Entry {
  return rule(
    resources.clusterRoleBindings,
    "ClusterRoleBinding",
    { name },
    { roleRef: { ...rbac, kind: "ClusterRole", name: role }, subjects: [subject] },
  );
}

function rule(resource: GroupVersionResource, kind: string, metadata: NonNullable<KubeObject["metadata"]>, rest: object): Entry {
  return { resource, object: { apiVersion: "rbac.authorization.k8s.io/v1", kind, metadata, ...rest } };
}

/** `server`: where other machines find an api-server. `version`: of the lab's kubelets. */
export function clusterInfo({ server, ca, version }: Readonly<Record<"server" | "ca" | "version", string>>): KubeObject {
  const extensions = [{ name: versionExtension, extension: { version } }];
  const cluster = { server, "certificate-authority-data": Buffer.from(ca).toString("base64"), "tls-server-name": "kubernetes" };
  const kubeconfig = JSON.stringify({ apiVersion: "v1", kind: "Config", clusters: [{ name: "", cluster }], extensions });
  return object("v1", "ConfigMap", { ...clusterInfoKey }, { data: { kubeconfig } });
}

export function tokenSecret({ id, secret }: BootstrapToken, expiresAtMs: number): KubeObject {
  return object(
    "v1",
    "Secret",
    { name: `bootstrap-token-${id}`, namespace: "kube-system" },
    {
      type: "bootstrap.kubernetes.io/token",
      stringData: {
        "token-id": id,
        "token-secret": secret,
        expiration: new Date(expiresAtMs).toISOString().replace(/\.\d+/, ""),
        "usage-bootstrap-authentication": "true",
        "usage-bootstrap-signing": "true",
        "auth-extra-groups": joiners.name,
        description: "Lets a remote host join as a node",
      },
    },
  );
}

const object = (apiVersion: string, kind: string, metadata: NonNullable<KubeObject["metadata"]>, rest: object): KubeObject => ({
  apiVersion,
  kind,
  metadata,
  ...rest,
});
