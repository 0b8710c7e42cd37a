// The topology of a process lab: the usual hosts, addresses and flags, with fake nodes in place of everything that needs Linux. Pure.

import type { LabConfig, LabPaths } from "../../topology/config.js";
import { type LabNode, nodesOf } from "../../topology/nodes.js";
import type { ProcessKind, ProcessSpec, Topology } from "../../topology/spec.js";
import { planTopology, withLabFlags } from "../../topology/topology.js";

/** Only containers need these. */
export const absentKinds: readonly ProcessKind[] = ["dns", "runtime", "kubelet", "proxy"];

export function planProcessTopology(config: LabConfig, paths: LabPaths): Topology {
  const usual = planTopology(config, paths);
  const processes = [
    ...usual.processes.filter(({ kind }) => !absentKinds.includes(kind)),
    ...withLabFlags(
      nodesOf(config).map((node) => fakeKubelet(node, config, paths)),
      config,
    ),
  ];
  return { hosts: usual.hosts.filter(({ name }) => processes.some(({ host }) => host === name)), processes };
}

/** Each node has its own process, so that it can fail alone. */
function fakeKubelet({ name, address }: LabNode, { nodeCPUs, nodeMemoryBytes, runsOnlyExamples }: LabConfig, paths: LabPaths): ProcessSpec {
  return {
    name: `${name}/kubelet`,
    kind: "fake-nodes",
    host: name,
    health: `${address}:10248`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/admin`,
      `--hostname-override=${name}`,
      `--node-ip=${address}`,
      `--node-capacity=cpu=${nodeCPUs ?? 4},memory=${nodeMemoryBytes ?? "8Gi"}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/${name}.crt`,
      `--tls-private-key-file=${paths.pki}/${name}.key`,
      `--healthz-bind-address=${address}`,
      ...(runsOnlyExamples ? ["--only-examples"] : []),
    ],
  };
}
