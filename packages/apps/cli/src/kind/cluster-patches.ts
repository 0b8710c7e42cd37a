// Converts the feature gates and kubeadm patches of a kind cluster to flags of its components. Pure.
//
// Source: kind's pkg/internal/patch, and pkg/cluster/internal/kubeadm/config.go.
import { parseUserFile } from "@lenj/apimachinery/yaml";
import { messageOf } from "@lenj/base";
import { type Bind, type Conversion, consume, consumeMatching, settingsPattern, sourceOf } from "../lab-file/conversion.js";
import { isScalar, type Mapping, mappingOf, mappingsOf, meaningOf, textOf } from "../lab-file/yaml-values.js";
import { addKubeletFlag, bindOf, type ClusterNode, convertStoreDirectory } from "./cluster-nodes.js";
import { convertKubeletFields } from "./kubelet-fields.js";
import { convertProxyMode, convertSubnets, isDomainName } from "./networking.js";

/** What patches set that is no flag. */
export interface PatchSettings {
  readonly certSANs: string[];
  storeMetricsPort?: number;
  dnsDomain?: string;
}

interface Scope {
  readonly lab: Conversion;
  readonly all: readonly ClusterNode[];
  /** Those that read the patch. */
  readonly nodes: readonly ClusterNode[];
  readonly isControlPlaneTainted: boolean;
  readonly onHost: (path: string) => string | undefined;
  /** `extraArgs` are a list from v1beta4 on. kind converts a mapping only in a patch without `apiVersion`. */
  readonly argForms: { readonly list: boolean; readonly mapping: boolean };
  /** Undefined for an ordinary lab, which has none of these. */
  readonly settings: PatchSettings | undefined;
}

/** What concerns only kubeadm's own run, diagnostics or speed, and values that a lab has anyway. */
const ofNodes = settingsPattern(
  "(timeouts.\\w+|nodeRegistration.(ignorePreflightErrors|imagePullPolicy|imagePullSerial))=.*",
  "skipPhases=preflight",
  "nodeRegistration.criSocket=(unix://)?(/var)?/run/containerd/containerd.sock",
);
const skipsProxy = settingsPattern("skipPhases=addon/kube-proxy");
const ofCluster = settingsPattern(
  "networking.dnsDomain=cluster.local",
  "apiServer.(timeoutForControlPlane=.*|certSANs=(localhost|127.0.0.1))",
  "imageRepository=registry.k8s.io",
  // Cluster DNS follows the CoreDNS of the supported Kubernetes versions, which is 1.12 or later.
  "dns.imageTag=v1.(1[2-9]|[2-9]\\d).\\d+",
  "certificatesDir=/etc/kubernetes/pki",
);
const ofProxy = settingsPattern(
  "conntrack.maxPerCore=0",
  // The ipvs settings apply only in that mode.
  "(logging..+|ipvs..+|clientConnection.(qps|burst)|(iptables|nftables).(minSyncPeriod|syncPeriod)|enableProfiling)=.*",
);
const controlPlaneTaint = "node-role.kubernetes.io/control-plane:NoSchedule";
/** A volume there changes a component without any flag. */
const implicitPaths = /^\/(etc\/(hosts|resolv\.conf|ssl|pki|ca-certificates)|usr\/(local\/)?share\/ca-certificates)(\/|$)/;

/** By kind of patch. kubeadm reads everything but a JoinConfiguration on the first node only. */
const converters: Readonly<Record<string, (patch: Mapping, scope: Scope) => void>> = {
  InitConfiguration: (patch, scope) => {
    if ([patch["skipPhases"]].flat().includes("addon/kube-proxy") && scope.lab.set("service-proxy", false))
      consumeMatching(patch, skipsProxy);
    convertRegistration(patch, scope);
  },
  JoinConfiguration: convertRegistration,
  ClusterConfiguration: convertControlPlane,
  KubeletConfiguration: (patch, { lab, onHost }) => {
    convertMap(patch, "featureGates", "feature-gates", ["kubelet"], lab);
    convertKubeletFields(patch, onHost, lab);
  },
  KubeProxyConfiguration: (patch, { lab }) => {
    const address = textOf(patch["metricsBindAddress"]).replace(/^[\d.]+$/, "$&:10249");
    consume(address === "" || lab.addFlag("proxy", "metrics-bind-address", address), patch, "metricsBindAddress");
    convertMap(patch, "featureGates", "feature-gates", ["proxy"], lab);
    consume(lab.setSubnet("pod-subnet", textOf(patch["clusterCIDR"])), patch, "clusterCIDR");
    convertProxyMode(patch, "mode", lab);
    consumeMatching(patch, ofProxy);
  },
};

/** Of the configuration that kind generates for this Kubernetes version. */
function apiVersionOf(kind: string, hasArgLists: boolean): string {
  if (kind === "KubeletConfiguration") return "kubelet.config.k8s.io/v1beta1";
  return kind === "KubeProxyConfiguration" ? "kubeproxy.config.k8s.io/v1alpha1" : `kubeadm.k8s.io/${hasArgLists ? "v1beta4" : "v1beta3"}`;
}

export interface PatchTarget {
  readonly version: string;
  /** These two are for a kind cluster. The first is the host's path of a node's /var/log. */
  readonly logDirectoryOf?: (node: string) => string;
  readonly settings?: PatchSettings;
}

export function convertClusterPatches(cluster: Mapping, all: readonly ClusterNode[], target: PatchTarget, lab: Conversion): void {
  convertMap(cluster, "featureGates", "feature-gates", ["apiserver", "controller-manager", "scheduler", "kubelet"], lab);
  convertMap(cluster, "runtimeConfig", "runtime-config", ["apiserver"], lab);
  const hasArgLists = Number(target.version.split(".")[1]) >= 36;
  const isControlPlaneTainted = target.settings !== undefined && all.length > 1;
  for (const [owner, some] of [[cluster, all] as const, ...all.map((node) => [node.fields, [node]] as const)]) {
    /** Empty for a patch that kind ignores too. */
    const readersOf = (kind: string, apiVersion: string): ClusterNode[] =>
      Object.hasOwn(converters, kind) && ["", apiVersionOf(kind, hasArgLists)].includes(apiVersion)
        ? some.filter(({ ordinal }) => (ordinal === 1) !== (kind === "JoinConfiguration"))
        : [];
    for (const patch of readPatches(owner, (kind, apiVersion) => readersOf(kind, apiVersion).length > 0)) {
      const kind = textOf(patch["kind"]);
      const apiVersion = textOf(patch["apiVersion"]);
      const nodes = readersOf(kind, apiVersion);
      const [first] = nodes;
      consume(true, patch, ...(first === undefined ? Object.keys(patch) : ["kind", "apiVersion", "metadata"]));
      if (first === undefined) continue;
      const logs = target.logDirectoryOf?.(first.name ?? "");
      const binds: Bind[] = [...first.binds, ...(logs === undefined ? [] : [[logs, "/var/log"] as const])];
      const argForms = { list: hasArgLists, mapping: !hasArgLists || apiVersion === "" };
      converters[kind]?.(patch, {
        lab,
        all,
        nodes,
        argForms,
        isControlPlaneTainted,
        settings: target.settings,
        onHost: (path) => sourceOf(path, binds),
      });
    }
  }
}

/** Replaces the texts in `owner` by their documents. Each operation of a JSON patch that only sets values becomes a merge patch. */
function readPatches(owner: Mapping, isRead: (kind: string, apiVersion: string) => boolean): Mapping[] {
  const merging = [owner["kubeadmConfigPatches"] ?? []].flat().map((text, index) => parsePatch(text, `kubeadmConfigPatches[${index}]`));
  owner["kubeadmConfigPatches"] = merging;
  const setting = mappingsOf(owner["kubeadmConfigPatchesJSON6902"]).flatMap((entry, index) => {
    const [kind, apiVersion] = [textOf(entry["kind"]), [entry["group"], entry["version"]].map(textOf).filter(Boolean).join("/")];
    const operations = mappingsOf(parsePatch(entry["patch"], `kubeadmConfigPatchesJSON6902[${index}]`));
    consume(true, entry, "group", "version", "kind");
    if (isRead(kind, apiVersion) && !operations.every(({ op }) => op === "add" || op === "replace")) return [];
    const patches = operations.map(({ path, value }) => {
      const keys = textOf(path).split("/").slice(1);
      const nested = keys.reduceRight<unknown>(
        (inner, key) => (/^(-|\d+)$/.test(key) ? [inner] : { [key.replaceAll("~1", "/").replaceAll("~0", "~")]: inner }),
        value,
      );
      return { kind, apiVersion, ...mappingOf(nested) };
    });
    entry["patch"] = patches;
    return patches;
  });
  return [...mappingsOf(merging.flat()), ...setting];
}

/** One text may hold several patches. */
function parsePatch(text: unknown, path: string): unknown {
  try {
    const values = parseUserFile(textOf(text), { asTyped: true }).map(({ value }) => value);
    return values.length === 1 ? values[0] : values;
  } catch (cause) {
    throw new Error(`${path}: ${messageOf(cause)}`, { cause });
  }
}

/** The components refuse the gates and APIs that Lenj lacks. */
function convertMap(from: Mapping, key: string, flag: string, components: readonly string[], lab: Conversion): void {
  const pairs = Object.entries(mappingOf(from[key])).map(([name, value]) => `${name}=${meaningOf(value)}`);
  if (pairs.length > 0)
    consume(
      components.every((component) => lab.addFlag(component, flag, pairs.join())),
      from,
      key,
    );
}

/** A value replaces that of an earlier patch, and null removes it. */
function convertArgs(
  args: unknown,
  { argForms }: Scope,
  remove: (flag: string) => void,
  add: (flag: string, value: string) => boolean,
): void {
  const set = (flag: string, value: unknown): boolean => {
    remove(flag);
    return value === null || value === undefined || (isScalar(value) && add(flag, value));
  };
  for (const [flag, value] of Object.entries(mappingOf(args))) consume(argForms.mapping && set(flag, value), mappingOf(args), flag);
  for (const arg of mappingsOf(args))
    consume(argForms.list && isScalar(arg["name"]) && set(arg["name"], arg["value"]), arg, "name", "value");
}

const formatTaints = (taints: unknown): string =>
  mappingsOf(taints)
    .map(({ key, value, effect }) => `${textOf(key)}=${textOf(value)}:${textOf(effect)}`)
    .join();

function convertRegistration(patch: Mapping, scope: Scope): void {
  const { nodes, lab, onHost, isControlPlaneTainted } = scope;
  const registration = mappingOf(patch["nodeRegistration"]);
  const remove = (flag: string): void => {
    for (const { name } of nodes) lab.removeFlag(`${name}/kubelet`, flag);
  };
  const hasTaints = Array.isArray(registration["taints"]);
  if (hasTaints) {
    remove("register-with-taints");
    if (!addKubeletFlag(nodes, "register-with-taints", formatTaints(registration["taints"]), lab))
      lab.refuse(`nodeRegistration.taints of ${nodes[0]?.path}`, "in a lab with workers, the control plane is not a node");
    consume(true, registration, "taints");
  }
  convertArgs(registration["kubeletExtraArgs"], scope, remove, (flag, value) => {
    // kubeadm adds this taint through the API, so the flag does not replace it.
    if (flag === "register-with-taints" && isControlPlaneTainted && !hasTaints)
      for (const node of nodes) if (node.isControlPlane) addKubeletFlag([node], flag, controlPlaneTaint, lab);
    return addKubeletFlag(nodes, flag, value, lab, onHost);
  });
  consumeMatching(patch, ofNodes);
}

/** By the innermost of the `extraVolumes` that contain the path. */
function isReadOnly(path: string, volumes: readonly Mapping[]): boolean {
  const binds = volumes.map((volume) => [`${meaningOf(volume["readOnly"]) === true}:`, textOf(volume["mountPath"])] as const);
  return sourceOf(path, binds)?.startsWith("true:") === true;
}

/** Throws Error for a name that kubeadm refuses. */
function convertDomain(networking: Mapping, settings: PatchSettings): void {
  const domain = textOf(networking["dnsDomain"]);
  if (domain !== "" && !isDomainName(domain)) throw new Error(`networking.dnsDomain must be a domain name in lower case, but is ${domain}`);
  if (domain !== "") settings.dnsDomain = domain;
  consume(true, networking, "dnsDomain");
}

function convertControlPlane(patch: Mapping, scope: Scope): void {
  const { lab, onHost, settings } = scope;
  const [apiserver, store] = [mappingOf(patch["apiServer"]), mappingOf(mappingOf(patch["etcd"])["local"])];
  const sections = { apiserver, scheduler: patch["scheduler"], "controller-manager": patch["controllerManager"], store };
  for (const [component, section] of Object.entries(sections)) {
    const { extraArgs, extraVolumes } = mappingOf(section);
    const volumes = mappingsOf(extraVolumes).map((volume) => bindOf(volume, "mountPath"));
    const add = (flag: string, value: string): boolean => {
      // In kind, the component could not open the file.
      if (flag === "audit-log-path" && isReadOnly(value, mappingsOf(extraVolumes))) return false;
      const port = flag === "listen-metrics-urls" ? Number(/^http:\/\/0\.0\.0\.0:(\d+)$/.exec(value)?.[1]) : 0;
      if (settings === undefined || !(port > 0 && port <= 65_535))
        return lab.addFlag(component, flag, value, (path) => onHost(sourceOf(path, volumes) ?? path));
      settings.storeMetricsPort = port;
      return true;
    };
    convertArgs(extraArgs, scope, (flag) => lab.removeFlag(component, flag), add);
    for (const volume of mappingsOf(extraVolumes)) {
      consume(true, volume, "name", "hostPath", "readOnly", "pathType");
      consume(!implicitPaths.test(textOf(volume["mountPath"])), volume, "mountPath");
    }
  }
  if (textOf(store["dataDir"]) !== "") convertStoreDirectory(scope.all, textOf(store["dataDir"]), lab);
  consume(true, store, "dataDir");
  const names = [apiserver["certSANs"] ?? []].flat();
  settings?.certSANs.push(...names.filter(isScalar));
  consume(settings !== undefined && names.every(isScalar), apiserver, "certSANs");
  convertSubnets(mappingOf(patch["networking"]), lab);
  if (settings !== undefined) convertDomain(mappingOf(patch["networking"]), settings);
  const proxy = mappingOf(patch["proxy"]);
  consume(
    meaningOf(proxy["disabled"]) === false || (meaningOf(proxy["disabled"]) === true && lab.set("service-proxy", false)),
    proxy,
    "disabled",
  );
  consumeMatching(patch, ofCluster);
}
