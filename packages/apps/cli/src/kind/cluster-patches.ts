// Converts the feature gates and kubeadm patches of a kind cluster to flags of its components. Pure.
import type { KindCluster } from "@lenj/lab";
import { type Bind, type Conversion, consume } from "../lab-file/conversion.js";
import { bindOf, convertPatches, parsePatch } from "../lab-file/kubeadm-patches.js";
import { isScalar, type Mapping, mappingOf, mappingsOf, meaningOf, textOf } from "../lab-file/yaml-values.js";

export interface ClusterNode {
  /** Its entry in the file, and where that is. */
  readonly fields: Mapping;
  readonly path: string;
  readonly name: string;
  readonly ordinal: number;
  readonly isControlPlane: boolean;
}

const [signingKey, publicKey] = ["/etc/kubernetes/pki/sa.key", "/etc/kubernetes/pki/sa.pub"];
const serviceAccountKeys = [
  ["apiserver", "service-account-key-file", publicKey],
  ["apiserver", "service-account-signing-key-file", signingKey],
  ["controller-manager", "service-account-private-key-file", signingKey],
] as const;

/** Flags whose value a lab has anyway: its own keys, listeners that pods can reach at the node's address, and calls to endpoints. */
const sameAsLab: Readonly<Record<string, string>> = {
  "bind-address": "0.0.0.0",
  "enable-aggregator-routing": "true",
  ...Object.fromEntries(serviceAccountKeys.map(([, flag, path]) => [flag, path])),
  "root-ca-file": "/etc/kubernetes/pki/ca.crt",
  "client-ca-file": "/etc/kubernetes/pki/ca.crt",
  "cluster-signing-cert-file": "/etc/kubernetes/pki/ca.crt",
  "cluster-signing-key-file": "/etc/kubernetes/pki/ca.key",
};

/** What patches set that is no flag. */
type Settings = { certSANs: string[] } & Pick<KindCluster, "storeMetricsPort">;

/** kubeadm uses a key pair that it finds on the first node. Returns the paths of the mounts that have this effect. */
export function convertServiceAccountKeys(node: Mapping, lab: Conversion): string[] {
  const binds = mappingsOf(node["extraMounts"]).map((mount) => bindOf(mount, "containerPath"));
  const onHost = (path: string): string | undefined => binds.find(([, target]) => target === path)?.[0];
  if (onHost(signingKey) === undefined || onHost(publicKey) === undefined) return [];
  for (const [component, flag, path] of serviceAccountKeys) lab.addFlag(component, flag, path, onHost);
  return [signingKey, publicKey];
}

/** `nodes` begin with the first control plane node. */
export function convertClusterPatches(
  cluster: Mapping,
  nodes: readonly ClusterNode[],
  lab: Conversion,
  logDirectoryOf: (node: string) => string,
): Settings {
  convertMap(cluster, "featureGates", "feature-gates", ["apiserver", "controller-manager", "scheduler", "kubelet"], lab);
  convertMap(cluster, "runtimeConfig", "runtime-config", ["apiserver"], lab);
  let settings: Settings = { certSANs: [] };
  for (const [owner, some] of [[cluster, nodes] as const, ...nodes.map((node) => [node.fields, [node]] as const)]) {
    const [first] = some;
    const isClusterWide = first?.ordinal === 1;
    const names = some.map(({ name }) => `${name}/kubelet`);
    const kubelets = { InitConfiguration: isClusterWide ? names.slice(0, 1) : [], JoinConfiguration: names.slice(isClusterWide ? 1 : 0) };
    const mounts: Bind[] = [
      ...mappingsOf(first?.fields["extraMounts"]).map((mount) => bindOf(mount, "containerPath")),
      [logDirectoryOf(first?.name ?? ""), "/var/log"],
    ];
    const convertOwn = (patch: Mapping): void => {
      const targets = Object.entries(kubelets).find(([kind]) => kind === patch["kind"])?.[1];
      // kind ignores these too.
      const isInert = /\/v1(alpha\d|beta[12])$/.test(textOf(patch["apiVersion"]).replace(/^(?!kubeadm).*/, ""));
      if (isInert || (targets === undefined ? !isClusterWide : targets.length === 0)) return consume(true, patch, ...Object.keys(patch));
      if (targets !== undefined) convertTaints(mappingOf(patch["nodeRegistration"]), targets, lab);
      if (patch["kind"] === "KubeProxyConfiguration") convertProxyFields(patch, lab);
      if (patch["kind"] === "ClusterConfiguration") settings = convertClusterFields(patch, settings);
    };
    adoptJSONPatches(owner);
    convertPatches(owner, { kubelets, mounts, isClusterWide, convertOwn }, lab);
  }
  return settings;
}

/** The first component must have the flag. It refuses what Lenj lacks. */
function convertMap(cluster: Mapping, key: string, flag: string, components: readonly string[], lab: Conversion): void {
  const pairs = Object.entries(mappingOf(cluster[key])).map(([name, value]) => `${name}=${meaningOf(value)}`);
  if (pairs.length > 0) consume(components.map((component) => lab.addFlag(component, flag, pairs.join()))[0] === true, cluster, key);
}

function convertTaints(registration: Mapping, kubelets: readonly string[], lab: Conversion): void {
  if (!Array.isArray(registration["taints"])) return;
  const taints = mappingsOf(registration["taints"]).map(({ key, value, effect }) => `${textOf(key)}=${textOf(value)}:${textOf(effect)}`);
  for (const kubelet of kubelets) lab.removeFlag(kubelet, "register-with-taints");
  consume(
    kubelets.every((kubelet) => lab.addFlag(kubelet, "register-with-taints", taints.join())),
    registration,
    "taints",
  );
}

function convertProxyFields(patch: Mapping, lab: Conversion): void {
  const address = textOf(patch["metricsBindAddress"]).replace(/^[\d.]+$/, "$&:10249");
  consume(address !== "" && lab.addFlag("proxy", "metrics-bind-address", address), patch, "metricsBindAddress");
  consume(["iptables", "nftables"].includes(textOf(patch["mode"])), patch, "mode");
}

function convertClusterFields(patch: Mapping, earlier: Settings): Settings {
  const settings = { ...earlier };
  const isConverted = (flag: string, value: unknown): boolean => {
    const port = flag === "listen-metrics-urls" ? Number(/^http:\/\/0\.0\.0\.0:(\d+)$/.exec(textOf(value))?.[1]) : 0;
    if (!(port > 0 && port <= 65_535)) return value === sameAsLab[flag];
    settings.storeMetricsPort = port;
    return true;
  };
  const { apiServer, controllerManager, scheduler, etcd } = patch;
  for (const { extraArgs } of [apiServer, controllerManager, scheduler, mappingOf(etcd)["local"]].map(mappingOf)) {
    for (const [flag, value] of Object.entries(mappingOf(extraArgs))) consume(isConverted(flag, value), mappingOf(extraArgs), flag);
    for (const arg of mappingsOf(extraArgs)) consume(isConverted(textOf(arg["name"]), arg["value"]), arg, "name", "value");
  }
  const names = [mappingOf(apiServer)["certSANs"] ?? []].flat();
  consume(names.every(isScalar), mappingOf(apiServer), "certSANs");
  return { ...settings, certSANs: [...settings.certSANs, ...names.filter(isScalar)] };
}

/** Appends each operation of a JSON patch that sets a value to the merge patches. */
function adoptJSONPatches(owner: Mapping): void {
  for (const [index, entry] of mappingsOf(owner["kubeadmConfigPatchesJSON6902"]).entries()) {
    const operations = mappingsOf(parsePatch(entry["patch"], index));
    if (!operations.every(({ op }) => op === "add" || op === "replace")) continue;
    const patches = operations.map(({ path, value }) => {
      const keys = textOf(path).split("/").slice(1);
      const nested = keys.reduceRight<unknown>(
        (inner, key) => (/^(-|\d+)$/.test(key) ? [inner] : { [key.replaceAll("~1", "/").replaceAll("~0", "~")]: inner }),
        value,
      );
      return { kind: entry["kind"], apiVersion: `${textOf(entry["group"])}/${textOf(entry["version"])}`, ...mappingOf(nested) };
    });
    owner["kubeadmConfigPatches"] = [...[owner["kubeadmConfigPatches"] ?? []].flat(), ...patches];
    consume(true, entry, "group", "version", "kind", "patch");
  }
}
