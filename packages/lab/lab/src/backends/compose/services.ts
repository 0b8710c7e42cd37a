// The services of a Compose project: one for each host of the topology, and those that do a supervisor's work. Pure.
import { hostAddressAt, labRanges } from "@lenj/base";
import { readinessPath } from "../../status/component-flags.js";
import { addressPlan, apiserverPorts, clusterAddress, dnsAddress, storePorts } from "../../topology/addresses.js";
import { hostAddress } from "../../topology/host-access.js";
import { allocatorEnvironmentOf, nodeFlagsOf } from "../../topology/node-flags.js";
import type { ProcessSpec } from "../../topology/spec.js";
import { gatewayPorts } from "./status.js";
import { type ComposeShape, composeNodeProcesses, mountPoints, nodeReadinessPort, planComposeTopology } from "./topology.js";

export type Service = Readonly<Record<string, unknown>>;
/** A number, or a variable that Compose replaces. */
type Port = number | string;

export interface ComposeSettings {
  readonly name: string;
  readonly shape: ComposeShape;
  readonly image: string;
  /** Fills the volume `credentials`, and exits. */
  readonly credentials: Service;
  /** The state directory on the host. */
  readonly state: string;
  /** On the host's loopback. */
  readonly ports: Readonly<Record<"apiserver" | "grpc" | "http" | "https" | "registry", Port> & { stores: readonly Port[] }>;
  /** The gateway's further ports, on the host and in its container. */
  readonly published: readonly (readonly [Port, Port])[];
  readonly nodePorts?: string;
  /** Values of the variables of the same names. */
  readonly variables: Readonly<Record<"LENJ_EGRESS" | "LENJ_REGISTRY_MIRRORS" | "LENJ_VOLATILE_VOLUMES", string>>;
}

export const deployProgram = "dist/programs/lab-deploy.js";
export const stateMountOf = (source: string): Service => ({ type: "bind", source, target: "/host", bind: { create_host_path: true } });

const credentials = `credentials:${mountPoints.credentials}`;
const claims = `claims:${mountPoints.claims}`;
const publish = (port: Port | undefined, target: Port): string => `127.0.0.1:${port ?? ""}:${target}`;
const at = (address: string): Service => ({ fabric: { ipv4_address: address } });
const after = (service: string): Service => ({ [service]: { condition: "service_completed_successfully" } });
const deploy = (...args: string[]): string[] => [...nodeFlagsOf(["helper"], false), deployProgram, ...args];

function commandOf({ kind, args }: ProcessSpec): string[] {
  return [...nodeFlagsOf([kind], false), `dist/programs/${kind === "balancer" ? "lab-balancer" : kind}.js`, ...args];
}

/** Each check starts a process, so the interval is long. */
const checkTimes = { interval: "10s", timeout: "20s", retries: 6, start_period: "120s" };
const check = (url: string): Service => ({ "<<": checkTimes, test: ["CMD", "node", "deploy/healthy.mjs", url] });

/** `shared`: the parts that several services refer to, by the names of their anchors. */
export function planServices(settings: ComposeSettings): { shared: Record<string, Service>; services: Record<string, Service> } {
  const { image, shape } = settings;
  const lenj = { image, pull_policy: "never", init: true, restart: "unless-stopped", labels: { "dev.lenj.api": clusterAddress(shape) } };
  const node = { "<<": lenj, ...planNode(settings) };
  const { hosts, processes } = planComposeTopology(shape);
  const ofHosts = hosts.map(({ name, address, kind }): [string, Service] => {
    const own = { hostname: name, networks: at(address) };
    if (kind === "node") return [name, { "<<": node, ...own, volumes: [`${credentials}:ro`, `${name}:${mountPoints.node}`, claims] }];
    const spec = processes.find(({ host }) => host === name) as ProcessSpec;
    return [serviceNameOf(name), { "<<": lenj, ...own, ...planComponent(spec, address, settings) }];
  });
  const helpers = Object.entries(planHelpers(settings)).map(([name, service]) => [name, { "<<": lenj, ...service }]);
  return {
    shared: { lenj, check: checkTimes, node },
    services: {
      credentials: { image, pull_policy: "never", network_mode: "none", ...settings.credentials },
      ...Object.fromEntries(ofHosts),
      node: { "<<": node, scale: 0, networks: ["fabric"], volumes: [credentials, mountPoints.node, claims] },
      ...Object.fromEntries(helpers),
    },
  };
}

/** "apiserver" for apiserver-1, as most labs have no other. */
const serviceNameOf = (host: string): string => (host.startsWith("store-") ? host : host.replace(/-1$/, ""));

function planComponent(spec: ProcessSpec, address: string, { shape, ports, variables }: ComposeSettings): Service {
  const { name, kind, health } = spec;
  const apiPorts = [publish(ports.apiserver, apiserverPorts.rest), publish(ports.grpc, apiserverPorts.grpc)];
  const base = {
    // Clients that start before the API, their roles and the registry are there would back off.
    depends_on: after(["store", "apiserver", "balancer"].includes(kind) ? "credentials" : "addons"),
    command: commandOf(spec),
    environment: allocatorEnvironmentOf(kind),
    volumes: [`${credentials}:ro`],
    healthcheck: check(`https://${health || `${address}:${apiserverPorts.rest}`}${readinessPath}`),
  };
  switch (kind) {
    case "store":
      return {
        ...base,
        volumes: [...base.volumes, `${name}:${mountPoints.store}`],
        healthcheck: check(`http://${health}/health`),
        ports: [publish(ports.stores[Number(name.split("-")[1]) - 1], storePorts.client)],
      };
    case "apiserver": {
      // It calls webhooks and extension servers, which are pods.
      const routes = [labRanges.pods, labRanges.services].join(" ");
      return {
        ...base,
        environment: { ...base.environment, ROUTED_RANGES: routes, ROUTER: addressPlan.ingressAddress },
        cap_add: ["NET_ADMIN"],
        // API faults go to each server, past the load balancer.
        ports: (shape.apiservers ?? 1) === 1 ? apiPorts : [publish(undefined, apiserverPorts.rest)],
      };
    }
    case "balancer":
      // The only API server of the previous start must release the ports first.
      return { ...base, depends_on: { ...base.depends_on, apiserver: { condition: "service_started" } }, ports: apiPorts };
    case "controller-manager":
      return { ...base, volumes: [...base.volumes, claims] };
    case "dns":
      return {
        ...base,
        environment: { ...base.environment, LENJ_EGRESS: variables.LENJ_EGRESS },
        healthcheck: check(`http://${health}/healthz`),
      };
    default:
      return base;
  }
}

/** deploy/node.sh reads the variables, and fills in the node's name and address. */
function planNode({ shape, variables }: ComposeSettings): Service {
  const commands = composeNodeProcesses({ name: "{name}", address: "{address}" }, shape).map((spec) => [
    `${spec.kind.toUpperCase()}_COMMAND`,
    commandOf(spec).join("\n"),
  ]);
  return {
    entrypoint: ["/opt/lenj/deploy/node.sh"],
    depends_on: after("addons"),
    environment: {
      ...variables,
      ...allocatorEnvironmentOf("kubelet"),
      SERVICE_RANGE: labRanges.services,
      LAB_RANGES: [labRanges.hosts, labRanges.services, labRanges.pods].join(),
      CLUSTER_DNS: dnsAddress(1),
      ...Object.fromEntries(commands),
    },
    healthcheck: check(`http://127.0.0.1:${nodeReadinessPort}/readyz`),
    // /dev/fuse. Unlike `devices`, this does not fail on a host without it.
    device_cgroup_rules: ["c 10:229 rwm"],
    cap_add: ["SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE"],
    security_opt: ["seccomp=unconfined", "apparmor=unconfined"],
    sysctls: { "net.ipv4.ip_forward": 1 },
  };
}

function planHelpers({ state, ports, published, nodePorts }: ComposeSettings): Record<string, Service> {
  const { address, registryPort, registryPushPort, ingressAddress } = addressPlan;
  const [labState, mirror] = [`--state=${mountPoints.credentials}`, `http://${address}:${registryPort}/v2/`];
  const images = { depends_on: after("credentials"), volumes: [stateMountOf(state)] };
  const folder = ["--folder=/host/registry", "--owner-of=/host"];
  return {
    addons: {
      restart: "on-failure",
      networks: ["fabric"],
      depends_on: after("credentials"),
      command: deploy("addons", `--kubeconfig=${mountPoints.credentials}/kubeconfigs/admin-inside`, labState, `--wait-for=${mirror}`),
      volumes: [`${credentials}:ro`],
    },
    registry: {
      networks: at(address),
      ...images,
      command: deploy(
        "registry",
        ...folder,
        `--port=${registryPort}`,
        `--push-port=${registryPushPort}`,
        `--host-port=${ports.registry}`,
        "--lab-only",
      ),
      healthcheck: check(mirror),
    },
    "host-registry": {
      network_mode: "host",
      ...images,
      command: deploy("host-registry", ...folder, `--port=${ports.registry}`),
      healthcheck: check(`http://127.0.0.1:${ports.registry}/v2/`),
    },
    gateway: {
      hostname: "gateway",
      networks: at(ingressAddress),
      depends_on: after("addons"),
      command: deploy("gateway", labState, ...(nodePorts === undefined ? [] : [`--node-ports=${nodePorts}`])),
      volumes: [`${credentials}:ro`],
      healthcheck: check("http://127.0.0.1:10256/readyz"),
      cap_add: ["NET_ADMIN"],
      sysctls: { "net.ipv4.ip_forward": 1 },
      ports: [
        publish(ports.http, gatewayPorts.http),
        publish(ports.https, gatewayPorts.https),
        publish(undefined, gatewayPorts.tunnel),
        ...published.map(([port, target]) => publish(port, target)),
      ],
    },
  };
}

/** Docker's own addresses stay apart from those of the topology, and its gateway is the host. */
export const fabric = { ipam: { config: [{ subnet: labRanges.hosts, ip_range: `${hostAddressAt(2, 0)}/24`, gateway: hostAddress }] } };
