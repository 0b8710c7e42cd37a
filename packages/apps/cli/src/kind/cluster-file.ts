// Converts a kind configuration (kind.x-k8s.io/v1alpha4) to the options of a lab that looks like the cluster kind would create. Pure.
//
// As in every conversion, what is honoured is deleted from the document, and the rest is refused.
import { isIP } from "node:net";
import { parseUserFile } from "@lenj/apimachinery/yaml";
import { defined, type KindCluster, kindNodeName } from "@lenj/lab";
import { readComponents } from "../lab-file/components.js";
import { Conversion, type ConversionHost, consume } from "../lab-file/conversion.js";
import { type Mapping, mappingOf, textOf } from "../lab-file/yaml-values.js";
import type { UpFlags } from "../up-options.js";
import { convertImages, convertNodes, readNodes } from "./cluster-nodes.js";
import { convertClusterPatches, type PatchSettings } from "./cluster-patches.js";
import { checkClusterShape } from "./cluster-shape.js";
import { convertContainerdPatches } from "./containerd-patches.js";
import { convertNetworking, convertPortMappings, type HostListener, isDomainName } from "./networking.js";

export interface ClusterRequest extends ConversionHost {
  /** These two override the file. */
  readonly name?: string | undefined;
  readonly image?: string | undefined;
  /** The host's path of a node's /var/log. */
  logDirectoryOf(cluster: string, node: string): string;
}

export interface ConvertedCluster {
  /** Paths may be relative. If `kind.endpoint` has the port 0, so has the last port mapping. */
  readonly flags: UpFlags & { readonly kind: KindCluster };
  /** Where the cluster will listen on the host. */
  readonly listeners: readonly HostListener[];
  /** The settings that Lenj cannot honour. If there are any, the cluster must not be created. */
  readonly refused: readonly string[];
}

const apiVersion = "kind.x-k8s.io/v1alpha4";
/** A node's name is also its host name. */
const nodeNameLengthMax = 63;

/** Undefined is kind's default configuration. Throws Error for what kind refuses. */
export function convertClusterFile(text: string | undefined, request: ClusterRequest): ConvertedCluster {
  const cluster = text === undefined ? {} : parseClusterFile(text);
  const name = request.name || textOf(cluster["name"]) || "kind";
  if (!/^[a-z0-9.-]+$/.test(name)) throw new Error(`'${name}' is not a valid cluster name, cluster names must match \`^[a-z0-9.-]+$\``);
  consume(true, cluster, "name");
  const nodes = readNodes(cluster, (ordinal, controlPlanes) => checkNodeName(kindNodeName(ordinal, { name, controlPlanes })));
  const controlPlanes = nodes.filter(({ isControlPlane }) => isControlPlane).length;
  const lab = new Conversion(request);
  const kubernetesVersion = convertImages(nodes, request.image, lab);
  convertNodes(nodes, lab);
  const settings: PatchSettings = { certSANs: [] };
  const logDirectoryOf = (node: string): string => request.logDirectoryOf(name, node);
  convertClusterPatches(cluster, nodes, { version: kubernetesVersion ?? request.defaultVersion, logDirectoryOf, settings }, lab);
  convertContainerdPatches(cluster);
  const mapped = nodes.flatMap((node) => convertPortMappings(node, "0.0.0.0"));
  const { isDualStack, api, dnsSearch } = convertNetworking(cluster, lab);
  const { listenAddress, hostPort } = api.mapping;
  const isOwnListener = listenAddress === "127.0.0.1";
  const kind: KindCluster = {
    name,
    controlPlanes,
    ...settings,
    ...defined({ dnsSearch }),
    portMappings: [...mapped, ...(isOwnListener ? [] : [api])].map(({ mapping }) => mapping),
    certSANs: [
      ...settings.certSANs,
      ...(settings.dnsDomain ? [`kubernetes.default.svc.${settings.dnsDomain}`] : []),
      ...(isOwnListener ? [] : [listenAddress]),
    ],
    ...(!isOwnListener && { endpoint: `${isIP(listenAddress) === 6 ? `[${listenAddress}]` : listenAddress}:${hostPort}` }),
  };
  const flags = {
    kind,
    nodes: nodes.length,
    apiservers: controlPlanes,
    storeReplicas: controlPlanes,
    port: isOwnListener ? hostPort : 0,
    mount: lab.mounts,
    components: readComponents(lab.options["components"]),
    ...(kubernetesVersion !== undefined && { kubernetesVersion }),
    ...defined({
      podSubnet: lab.options["pod-subnet"] as string | undefined,
      serviceSubnet: lab.options["service-subnet"] as string | undefined,
      podNetwork: lab.options["pod-network"] as boolean | undefined,
      serviceProxy: lab.options["service-proxy"] as boolean | undefined,
    }),
    ...(isDualStack && { ipFamilies: ["ipv4", "ipv6"] as const }),
  };
  return { flags, listeners: [...mapped, api], refused: lab.refusedIn(cluster) };
}

/** kind reads only the first document. */
function parseClusterFile(text: string): Mapping {
  const [first] = parseUserFile(text, { asTyped: true });
  const { apiVersion: version, kind, ...cluster } = mappingOf(first?.value);
  if (version !== apiVersion) throw new Error(`unknown apiVersion: ${textOf(version)} (must be ${apiVersion})`);
  if (kind !== "Cluster") throw new Error(`unknown kind ${textOf(kind)} for apiVersion: ${apiVersion}`);
  if (first?.duplicates[0] !== undefined) throw new Error(first.duplicates[0]);
  checkClusterShape(cluster);
  return cluster;
}

function checkNodeName(name: string): string {
  if (name.length <= nodeNameLengthMax && isDomainName(name)) return name;
  throw new Error(`the node name ${name} must be a host name of at most ${nodeNameLengthMax} characters. Choose another cluster name.`);
}
