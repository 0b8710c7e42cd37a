// The topology of a Compose lab: the usual hosts, addresses and flags, with the few values that containers change. Pure.
import { flagOf, overrideArgs } from "../../topology/component-settings.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { type LabNode, nodeProcesses } from "../../topology/nodes.js";
import type { ProcessKind, ProcessSpec, Topology } from "../../topology/spec.js";
import { planTopology } from "../../topology/topology.js";

/** What the user can choose for a Compose lab's topology. */
export type ComposeShape = Pick<LabConfig, "nodes" | "storeReplicas" | "apiservers" | "evictionAfterSeconds">;

/** Where containers mount their volumes. Stored objects and the runtime's files name these paths. */
export const mountPoints = { credentials: "/credentials", store: "/data", node: "/var/lib/lenj", claims: "/claims" } as const;

/** It is part of the store's cluster ID. */
export const clusterToken = "lenj-compose";

/** A node's agent serves its readiness there, on loopback. */
export const nodeReadinessPort = 10_352;

const state = mountPoints.credentials;
const paths: LabPaths = { state, pki: `${state}/pki`, kubeconfigs: `${state}/kubeconfigs`, logs: "", hosts: "", sockets: "" };

const differences: Readonly<Partial<Record<ProcessKind, { readonly args: readonly string[]; readonly without?: readonly string[] }>>> = {
  store: { args: [`--data-dir=${mountPoints.store}`] },
  // No supervisor passes the current faults.
  apiserver: { args: ["--api-faults={}"] },
  "controller-manager": { args: [`--volume-folder=${mountPoints.claims}`] },
  dns: { args: ["--forward=/etc/resolv.conf"] },
  // The registry pulls nothing for the nodes, and they share no directory of images or of CNI configurations.
  runtime: { args: [`--root=${mountPoints.node}/runtime`], without: ["registry-mirror-auth", "shared-image-root", "cni-conf-dir"] },
  kubelet: {
    args: [
      // Docker's resolver listens on the node's loopback interface, which pods cannot reach.
      "--resolv-conf=/run/lenj/resolv.conf",
      `--pod-manifest-path=${mountPoints.node}/manifests`,
    ],
  },
};

function inContainer(spec: ProcessSpec): ProcessSpec {
  const { args = [], without = [] } = differences[spec.kind] ?? {};
  return { ...spec, args: overrideArgs(spec.args, args).filter((arg) => !without.includes(flagOf(arg))) };
}

const configOf = ({ nodes, storeReplicas, apiservers = 1, evictionAfterSeconds }: ComposeShape): LabConfig => ({
  id: clusterToken,
  nodes,
  storeReplicas,
  apiservers,
  ...(evictionAfterSeconds !== undefined && { evictionAfterSeconds }),
  ports: { apiserver: 0, grpc: 0, stores: [] },
  containerRuntime: "embedded",
});

export function planComposeTopology(shape: ComposeShape): Topology {
  const { hosts, processes } = planTopology(configOf(shape), paths);
  return { hosts, processes: processes.map(inContainer) };
}

/** Also for a node that `--scale` adds, which the topology does not list. */
export const composeNodeProcesses = (node: LabNode, shape: ComposeShape): ProcessSpec[] =>
  nodeProcesses(node, configOf(shape), paths).map(inContainer);
