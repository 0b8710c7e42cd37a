// The lab's certificates and kubeconfigs: made at the first start, kept after that until they would run out.

import { type KeyObject, X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { getOrInsert } from "@lenj/base";
import { makeDirectory } from "@lenj/base/durable";
import { formatKubeconfig } from "@lenj/client";
import { formatKubeconfigKey } from "@lenj/component-base";
import type { CertificateRequest, KeyedCertificate } from "@lenj/component-base/pki";
import {
  addressPlan,
  apiserverAddress,
  apiserverPorts,
  chaosMeshAddress,
  clusterAddress,
  controllerManagerAddress,
  fakeNodeAddresses,
  groupNodeAddresses,
  groupNodesMax,
  nodeAddress,
  ordinals,
  provisionerAddress,
  schedulerAddress,
  storeAddress,
} from "../../topology/addresses.js";
import { runsUpstream } from "../../topology/component-settings.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { ingressAccount } from "../../topology/ingress-objects.js";
import { hasExternalBalancer, internalNameOf } from "../../topology/kind-cluster.js";
import { controlPlaneNodesOf, nodesOf } from "../../topology/nodes.js";
import { rangesOf } from "../../topology/ranges.js";
import { withOwnContext } from "../user-kubeconfig.js";
import { CredentialFiles } from "./credential-files.js";
import { contextNameOf } from "./known-labs.js";

const authorityDays = 3650;
const leafDays = 365;
/** A start renews what is valid for less: a lab may run for weeks. */
const renewalDays = 60;

/** A restart issues no certificate, and the supervisor seldom does. */
const loadPKI = (): Promise<typeof import("@lenj/component-base/pki")> => import("@lenj/component-base/pki");
const issueCertificate = async (authority: KeyedCertificate, request: CertificateRequest): Promise<KeyedCertificate> =>
  (await loadPKI()).issueCertificate(authority, request);

interface Leaf {
  readonly file: string;
  readonly authority: "cluster" | "etcd" | "frontProxy";
  readonly commonName: string;
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
  readonly usages: readonly ("server" | "client")[];
}

const local = { dnsNames: ["localhost"], ipAddresses: ["127.0.0.1"] };
const both = ["server", "client"] as const;
const client = (file: string, commonName: string, organization?: string): Leaf => ({
  file,
  authority: "cluster",
  commonName,
  ...(organization === undefined ? {} : { organizations: [organization] }),
  usages: ["client"],
});

/** Those of one node: its kubelet's, and its proxy's. */
const nodeLeaves = (name: string, address: string): Leaf[] => [
  {
    file: name,
    authority: "cluster",
    commonName: `system:node:${name}`,
    organizations: ["system:nodes"],
    dnsNames: [...local.dnsNames, name],
    ipAddresses: [...local.ipAddresses, address],
    usages: both,
  },
  client(`${name}-proxy`, "system:kube-proxy"),
];

function leaves(config: LabConfig): Leaf[] {
  const { kind } = config;
  const kindNames = kind ? [...controlPlaneNodesOf(config).flatMap(({ name, address }) => [name, address]), ...(kind.certSANs ?? [])] : [];
  return [
    ...ordinals(config.storeReplicas).map(
      (n): Leaf => ({
        file: `etcd/store-${n}`,
        authority: "etcd",
        commonName: `store-${n}`,
        dnsNames: [...local.dnsNames, `store-${n}`],
        ipAddresses: [...local.ipAddresses, storeAddress(n)],
        usages: both,
      }),
    ),
    { file: "etcd/apiserver-client", authority: "etcd", commonName: "kube-apiserver-etcd-client", usages: ["client"] },
    { file: "etcd/client", authority: "etcd", commonName: "lenj-etcdctl", usages: ["client"] },
    {
      file: "apiserver",
      authority: "cluster",
      commonName: "kube-apiserver",
      dnsNames: [
        ...local.dnsNames,
        "kubernetes",
        "kubernetes.default",
        "kubernetes.default.svc",
        `kubernetes.default.svc.${addressPlan.clusterDomain}`,
        "apiserver-1",
        ...kindNames.filter((name) => isIP(name) === 0),
        ...(hasExternalBalancer(config) ? [internalNameOf(config)] : []),
      ],
      // The addresses of all that serve, and the one under which they are found.
      ipAddresses: [
        ...local.ipAddresses,
        ...new Set([...ordinals(config.apiservers ?? 1).map(apiserverAddress), clusterAddress(config)]),
        rangesOf(config).kubernetes,
        ...kindNames.filter((name) => isIP(name) !== 0),
      ],
      usages: ["server"],
    },
    { file: "lab-api", authority: "cluster", commonName: "lenj-lab-api", ...local, usages: ["server"] },
    { file: "front-proxy-client", authority: "frontProxy", commonName: "front-proxy-client", usages: ["client"] },
    client("apiserver-kubelet-client", "kube-apiserver-kubelet-client", "system:masters"),
    client("admin", "kubernetes-admin", "system:masters"),
    { ...client("controller-manager", "system:kube-controller-manager"), ipAddresses: [controllerManagerAddress], usages: both },
    { ...client("scheduler", "system:kube-scheduler"), ipAddresses: [schedulerAddress], usages: both },
    client("dns", "system:serviceaccount:kube-system:coredns", "system:serviceaccounts"),
    client("ingress", `system:serviceaccount:${ingressAccount.namespace}:${ingressAccount.name}`, "system:serviceaccounts"),
    // Every authenticated user may read /readyz.
    ...((config.apiservers ?? 1) > 1 ? [client("balancer", "lenj:balancer")] : []),
    ...nodesOf(config).flatMap(({ name, address }) => nodeLeaves(name, address)),
  ];
}

/** Creates whatever certificate, key or kubeconfig is missing or damaged. Returns a line for the user about the damaged files. */
export async function ensureCredentials(config: LabConfig, paths: LabPaths, nowMs: number): Promise<string[]> {
  makeDirectory(`${paths.pki}/etcd`);
  makeDirectory(paths.kubeconfigs);
  const files = new CredentialFiles(paths.pki);
  // Until the first start has written this file, nothing depends on the keys.
  if (existsSync(`${paths.kubeconfigs}/admin-inside`)) files.checkIrreplaceable();
  const ensureAuthority = (name: string, commonName: string): Promise<KeyedCertificate> =>
    files.ensureKeyed(name, async () => (await loadPKI()).createAuthority({ commonName, validDays: authorityDays, nowMs }));
  const authorities = {
    cluster: await ensureAuthority("ca", "kubernetes"),
    etcd: await ensureAuthority("etcd/ca", "etcd-ca"),
    frontProxy: await ensureAuthority("front-proxy-ca", "front-proxy-ca"),
  };
  await files.ensureSigningKey(async () => (await loadPKI()).createServiceAccountKey());
  await Promise.all(
    leaves(config).map((leaf) => {
      const authority = authorities[leaf.authority];
      return files.ensureKeyed(
        leaf.file,
        () => issueCertificate(authority, { ...leaf, validDays: leafDays, nowMs }),
        (certificate) =>
          Date.parse(certificate.validTo) >= nowMs + renewalDays * 86_400_000 &&
          (leaf.ipAddresses ?? []).every((address) => certificate.checkIP(address) !== undefined) &&
          (leaf.dnsNames ?? []).every((name) => certificate.subjectAltName?.includes(`DNS:${name}`)) &&
          certificate.verify(publicKeyOf(authority)),
      );
    }),
  );
  const nodeUsers = nodesOf(config).flatMap(({ name }) => [name, `${name}-proxy`]);
  const users = ["controller-manager", "scheduler", "dns", "ingress", ...nodeUsers];
  // A fake node watches the whole cluster, and impersonates its node for everything else.
  if (config.backend === "process") users.push("admin");
  const fleets = [
    ["fake-nodes", fakeNodeAddresses(config.fakeNodes ?? 0)],
    ["node-autoscaler", groupNodeAddresses(groupNodesMax(config))],
    ["chaos-mesh", config.hasChaosMesh ? [chaosMeshAddress] : []],
    ["provisioner", runsUpstream(config, "controller-manager") ? [provisionerAddress] : []],
  ] as const;
  for (const [name, ipAddresses] of fleets) {
    if (ipAddresses.length === 0) continue;
    // Made anew at each start: there may be more of them. It serves all their addresses, and may act for each of them.
    const leaf = { commonName: `lenj:${name}`, organizations: ["system:masters"], ipAddresses, usages: both };
    files.setKeyed(name, await issueCertificate(authorities.cluster, { ...leaf, validDays: leafDays, nowMs }));
    users.push(name);
  }
  await files.commit();
  // As in kind, nodes reach the only API server at its node, so the faults and firewall rules of either node apply.
  const ofNodes = config.kind?.controlPlanes === 1 && (config.apiservers ?? 1) === 1 ? nodeUsers : [];
  for (const user of users) {
    const endpoint = ofNodes.includes(user)
      ? endpointOf(nodeAddress(1, config), false)
      : endpointOf(clusterAddress(config), servesGrpc(config));
    files.set(`${paths.kubeconfigs}/${user}`, kubeconfigOf(files, user, endpoint));
  }
  files.set(`${paths.kubeconfigs}/admin-inside`, kubeconfigOf(files, "admin", endpointOf(clusterAddress(config), false)));
  const file = `${paths.state}/kubeconfig`;
  const [server, grpcServer] = [`https://127.0.0.1:${config.ports.apiserver}`, `127.0.0.1:${config.ports.grpc}`];
  const text = kubeconfigOf(files, "admin", { server, ...(servesGrpc(config) && { grpcServer }) });
  if (!servesGrpc(config)) files.set(sdkKubeconfigOf(config, paths), kubeconfigOf(files, "admin", { server, grpcServer }));
  files.set(file, withOwnContext(text, contextNameOf(config.id, paths.state), existsSync(file) ? readFileSync(file, "utf8") : ""));
  await files.commit();
  return files.damaged.length === 0 ? [] : [`replaced damaged certificates and keys in ${paths.pki}: ${files.damaged.sort().join(", ")}`];
}

/** For a node that is not part of the plan and joins a cluster whose credentials are there. Made anew each time: its address may have changed. */
export async function issueNodeCredentials(
  paths: Pick<LabPaths, "pki" | "kubeconfigs">,
  node: { readonly name: string; readonly address: string },
  nowMs: number,
  apiserver: string = apiserverAddress(1),
): Promise<void> {
  const files = new CredentialFiles(paths.pki);
  for (const leaf of nodeLeaves(node.name, node.address)) {
    files.setKeyed(leaf.file, await issueCertificate(files.readKeyed("ca"), { ...leaf, validDays: leafDays, nowMs }));
    files.set(`${paths.kubeconfigs}/${leaf.file}`, kubeconfigOf(files, leaf.file, endpointOf(apiserver, true)));
  }
  await files.commit();
}

const publicKeys = new WeakMap<KeyedCertificate, KeyObject>();

function publicKeyOf(authority: KeyedCertificate): KeyObject {
  return getOrInsert(publicKeys, authority, () => new X509Certificate(authority.cert).publicKey);
}

/** Upstream's kube-apiserver serves only REST. */
export const servesGrpc = (config: LabConfig): boolean => !runsUpstream(config, "apiserver");

/** The administrator's kubeconfig for the SDKs, which need gRPC. Beside kube-apiserver, it names the lab's gateway. */
export const sdkKubeconfigOf = (config: LabConfig, paths: LabPaths): string =>
  servesGrpc(config) ? join(paths.state, "kubeconfig") : join(paths.kubeconfigs, "sdk");

interface Endpoint {
  readonly server: string;
  readonly grpcServer?: string;
}

/** `address`: where an api-server is found. */
const endpointOf = (address: string, hasGrpc: boolean): Endpoint => ({
  server: `https://${address}:${apiserverPorts.rest}`,
  ...(hasGrpc && { grpcServer: `${address}:${apiserverPorts.grpc}` }),
});

function kubeconfigOf(files: CredentialFiles, user: string, endpoint: Endpoint): string {
  const { cert, key } = files.readKeyed(user);
  return formatKubeconfig({ ...endpoint, cluster: "lenj", user, ca: files.readKeyed("ca").cert, cert, key: formatKubeconfigKey(key) });
}
