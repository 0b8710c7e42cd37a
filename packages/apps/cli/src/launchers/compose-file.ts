// Adapts deploy/docker-compose.yml to the configuration of `lenj up`. Pure.
import { apiserverPorts, gatewayPorts, nodeAddress, ordinals, storeAddress, storePorts } from "@lenj/lab";
import type { Lab } from "@lenj/lab/drivers";
import { parse, stringify } from "yaml";

interface Service {
  readonly command?: readonly string[];
  readonly volumes?: readonly unknown[];
  readonly [key: string]: unknown;
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly networks: unknown;
}

const publish = (port: number | undefined, target: number): string => `127.0.0.1:${port ?? ""}:${target}`;

/** The result needs no variables and no particular working directory. */
export function planComposeFile(template: string, { config, paths }: Lab, image: string, mirrors: readonly string[]): string {
  const { services, networks } = parse(template, { merge: true }) as ComposeFile;
  const { ports, published = [], evictionAfterSeconds } = config;
  const replicas = (kind: string, count: number, addressOf: (n: number) => string, more?: (n: number) => Service): [string, Service][] =>
    ordinals(count).map((n) => {
      const [hostname, first] = [`${kind}-${n}`, services[`${kind}-1`]];
      const volumes = first?.volumes?.map((volume) => String(volume).replace(`${kind}-1`, hostname)) ?? [];
      return [hostname, { ...first, hostname, volumes, networks: { fabric: { ipv4_address: addressOf(n) } }, ...more?.(n) }];
    });
  const members = ordinals(config.storeReplicas).map((n) => `store-${n}=https://${storeAddress(n)}:${storePorts.peer}`);
  const servers = ordinals(config.storeReplicas).map((n) => `https://${storeAddress(n)}:${storePorts.client}`);
  const outbound = { environment: { LENJ_EGRESS: config.hasEgress === true ? "" : "off", LENJ_REGISTRY_MIRRORS: mirrors.join() } };
  const stateful = [
    ...replicas("store", config.storeReplicas, storeAddress, (n) => ({
      environment: { LENJ_STORE_MEMBERS: members.join() },
      ports: [publish(ports.stores[n - 1], storePorts.client)],
    })),
    ...replicas("node", config.nodes, nodeAddress, () => ({
      environment: { ...outbound.environment, ...(config.hasVolatileVolumes && { LENJ_VOLATILE_VOLUMES: "true" }) },
    })),
  ];
  const taints = evictionAfterSeconds === undefined ? [] : ["not-ready", "unreachable"];
  const state = { type: "bind", source: paths.state.split("$").join("$$"), target: "/host" };
  const changes: Record<string, Service> = {
    credentials: {
      build: undefined,
      environment: undefined,
      command: ["dist/programs/lab-deploy.js", "import", "/host", "/credentials"],
      volumes: ["credentials:/credentials", state],
    },
    apiserver: {
      command: [
        ...(services["apiserver"]?.command ?? []).map((flag) => flag.replace(/(?<=^--etcd-servers=).*/, servers.join())),
        ...taints.map((taint) => `--default-${taint}-toleration-seconds=${evictionAfterSeconds}`),
      ],
      ports: [publish(ports.apiserver, apiserverPorts.rest), publish(ports.grpc, apiserverPorts.grpc)],
    },
    dns: outbound,
    registry: {
      command: (services["registry"]?.command ?? []).map((flag) => flag.replace(/(?<=^--host-port=).*/, String(ports.registry))),
      ports: [publish(ports.registry, 5001)],
      volumes: [state],
    },
    gateway: {
      command: ["dist/programs/lab-deploy.js", "gateway", "--state=/credentials"],
      ports: [
        publish(ports.ingress?.[0], gatewayPorts.http),
        publish(ports.ingress?.[1], gatewayPorts.https),
        publish(undefined, gatewayPorts.tunnel),
        ...published.map(({ port }, position) => publish(port, gatewayPorts.firstPublished + position)),
      ],
    },
  };
  const all = [...Object.entries(services).filter(([name]) => !/^(store|node)\b/.test(name)), ...stateful];
  const file = {
    services: Object.fromEntries(all.map(([name, service]) => [name, { ...service, ...changes[name], image }])),
    networks,
    volumes: Object.fromEntries(["credentials", "claims", ...stateful.map(([name]) => name)].map((name) => [name, {}])),
  };
  return stringify(file, { aliasDuplicateObjects: false, lineWidth: 0, version: "1.1" });
}
