// The lab's certificates and kubeconfigs: made at the first start, kept after that until they would run out.

import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { formatKubeconfig } from "@lenj/client";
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
  ordinals,
  schedulerAddress,
  storeAddress,
} from "../../topology/addresses.js";
import { kindOfComponent } from "../../topology/component-settings.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { ingressAccount } from "../../topology/ingress-objects.js";
import { nodesOf } from "../../topology/nodes.js";
import { withOwnContext } from "../user-kubeconfig.js";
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
      ],
      // The addresses of all that serve, and the one under which they are found.
      ipAddresses: [
        ...local.ipAddresses,
        ...new Set([...ordinals(config.apiservers ?? 1).map(apiserverAddress), clusterAddress(config)]),
        addressPlan.kubernetesServiceIP,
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
    ...nodesOf(config).flatMap(({ name, address }) => nodeLeaves(name, address)),
  ];
}

/** Makes whatever certificate, key or kubeconfig is missing. */
export async function ensureCredentials(config: LabConfig, paths: LabPaths, nowMs: number): Promise<void> {
  mkdirSync(`${paths.pki}/etcd`, { recursive: true, mode: 0o700 });
  mkdirSync(paths.kubeconfigs, { recursive: true, mode: 0o700 });
  const ensureAuthority = (file: string, commonName: string): Promise<KeyedCertificate> =>
    ensureKeyed(`${paths.pki}/${file}`, async () => (await loadPKI()).createAuthority({ commonName, validDays: authorityDays, nowMs }));
  const authorities = {
    cluster: await ensureAuthority("ca", "kubernetes"),
    etcd: await ensureAuthority("etcd/ca", "etcd-ca"),
    frontProxy: await ensureAuthority("front-proxy-ca", "front-proxy-ca"),
  };
  await Promise.all(
    leaves(config).map((leaf) =>
      ensureKeyed(
        `${paths.pki}/${leaf.file}`,
        () => issueCertificate(authorities[leaf.authority], { ...leaf, validDays: leafDays, nowMs }),
        nowMs + renewalDays * 86_400_000,
        leaf.ipAddresses,
      ),
    ),
  );
  if (!existsSync(`${paths.pki}/sa.key`)) {
    const keys = (await loadPKI()).createServiceAccountKey();
    write(`${paths.pki}/sa.pub`, keys.publicKey, 0o644);
    write(`${paths.pki}/sa.key`, keys.privateKey);
  }
  const fleets = [
    ["pretend-nodes", fakeNodeAddresses(config.pretendNodes ?? 0)],
    ["node-autoscaler", groupNodeAddresses(groupNodesMax(config))],
    ["chaos-mesh", config.hasChaosMesh ? [chaosMeshAddress] : []],
  ] as const;
  for (const [name, ipAddresses] of fleets) {
    if (ipAddresses.length === 0) continue;
    // Made anew at each start: there may be more of them. It serves all their addresses, and may act for each of them.
    const leaf = { commonName: `lenj:${name}`, organizations: ["system:masters"], ipAddresses, usages: both };
    writeKeyed(`${paths.pki}/${name}`, await issueCertificate(authorities.cluster, { ...leaf, validDays: leafDays, nowMs }));
    writeKubeconfigOf(paths, name, clusterAddress(config), servesGrpc(config));
  }
  writeKubeconfigs(config, paths);
}

/** For a node that is not part of the plan and joins a cluster whose credentials are there. Made anew each time: its address may have changed. */
export async function issueNodeCredentials(
  paths: Pick<LabPaths, "pki" | "kubeconfigs">,
  node: { readonly name: string; readonly address: string },
  nowMs: number,
  apiserver: string = apiserverAddress(1),
): Promise<void> {
  const authority = readKeyed(`${paths.pki}/ca`);
  for (const leaf of nodeLeaves(node.name, node.address)) {
    writeKeyed(`${paths.pki}/${leaf.file}`, await issueCertificate(authority, { ...leaf, validDays: leafDays, nowMs }));
    writeKubeconfigOf(paths, leaf.file, apiserver);
  }
}

/** Upstream's kube-apiserver serves only REST. */
const servesGrpc = ({ components = {} }: LabConfig): boolean =>
  !Object.entries(components).some(([name, { binary }]) => kindOfComponent(name) === "apiserver" && binary !== undefined);

const serverOf = (address: string): string => `https://${address}:${apiserverPorts.rest}`;

/** `address`: where an api-server is found. */
function writeKubeconfigOf(paths: Pick<LabPaths, "pki" | "kubeconfigs">, user: string, address: string, hasGrpc = true): void {
  const endpoint = { server: serverOf(address), ...(hasGrpc && { grpcServer: `${address}:${apiserverPorts.grpc}` }) };
  write(`${paths.kubeconfigs}/${user}`, kubeconfigOf(paths, user, endpoint));
}

function writeKubeconfigs(config: LabConfig, paths: LabPaths): void {
  const users = ["controller-manager", "scheduler", "dns", "ingress", ...nodesOf(config).flatMap(({ name }) => [name, `${name}-proxy`])];
  // A fake node watches the whole cluster, and impersonates its node for everything else.
  if (config.backend === "process") users.push("admin");
  for (const user of users) writeKubeconfigOf(paths, user, clusterAddress(config), servesGrpc(config));
  write(`${paths.kubeconfigs}/admin-inside`, kubeconfigOf(paths, "admin", { server: serverOf(clusterAddress(config)) }));
  const file = `${paths.state}/kubeconfig`;
  const text = kubeconfigOf(paths, "admin", {
    server: `https://127.0.0.1:${config.ports.apiserver}`,
    ...(servesGrpc(config) && { grpcServer: `127.0.0.1:${config.ports.grpc}` }),
  });
  write(file, withOwnContext(text, contextNameOf(config.id, paths.state), existsSync(file) ? readFileSync(file, "utf8") : ""));
}

function kubeconfigOf(paths: Pick<LabPaths, "pki">, user: string, endpoint: { server: string; grpcServer?: string }): string {
  const { cert, key } = readKeyed(`${paths.pki}/${user}`);
  return formatKubeconfig({ ...endpoint, cluster: "lenj", user, ca: readFileSync(`${paths.pki}/ca.crt`, "utf8"), cert, key });
}

/** Atomic: a crash or a full disk must not leave a truncated certificate or kubeconfig. */
function write(file: string, text: string, mode = 0o600): void {
  writeFileSync(`${file}.tmp`, text, { mode });
  renameSync(`${file}.tmp`, file);
}

/** What is there, if it is valid until `validUntilMs` and for these addresses; else what `make` makes. */
async function ensureKeyed(
  base: string,
  make: () => Promise<KeyedCertificate>,
  validUntilMs = 0,
  addresses: readonly string[] = [],
): Promise<KeyedCertificate> {
  const found = existsSync(`${base}.crt`) && existsSync(`${base}.key`) ? readKeyed(base) : undefined;
  const certificate = found === undefined ? undefined : new X509Certificate(found.cert);
  const isGood =
    certificate !== undefined &&
    Date.parse(certificate.validTo) >= validUntilMs &&
    addresses.every((address) => certificate.checkIP(address) !== undefined);
  if (found !== undefined && isGood) {
    const key = found.key.includes("BEGIN EC PRIVATE KEY") ? found.key : (await loadPKI()).withKeyKind(found.key);
    if (key === found.key) return found;
    // Not every client reads the form of older labs.
    write(`${base}.key`, key);
    return { ...found, key };
  }
  const made = await make();
  writeKeyed(base, made);
  return made;
}

/** The key first: a certificate without its key is what a crash must not leave. */
function writeKeyed(base: string, { cert, key }: KeyedCertificate): void {
  write(`${base}.key`, key);
  write(`${base}.crt`, cert, 0o644);
}

function readKeyed(base: string): KeyedCertificate {
  return { cert: readFileSync(`${base}.crt`, "utf8"), key: readFileSync(`${base}.key`, "utf8") };
}
