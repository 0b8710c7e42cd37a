// The faults that only a namespaces lab has.
import type { FaultHandlers } from "../../../backend.js";
import type { Supervisor } from "../../../namespaces/drivers/supervisor.js";

export function faultHandlersOf(supervisor: Supervisor): FaultHandlers {
  const { hardships } = supervisor;
  const processes = (): string[] => supervisor.processNames;
  const nodes = (): string[] => supervisor.hosts.flatMap(({ name, kind }) => (kind === "node" ? [name] : []));
  return {
    stress: {
      targets: nodes,
      check: ({ target, diskBytes }) => {
        supervisor.node(target);
        if (diskBytes !== undefined && supervisor.config.nodeDiskBytes === undefined)
          throw new Error(`${target} uses the host's own disk. To fill a node's disk, create the lab with \`lenj up --node-disk 1Gi\`.`);
      },
      inject: (fault) => hardships.stress(fault.target, fault),
      clear: ({ target }) => hardships.stress(target, undefined),
    },
    "io-fault": {
      targets: processes,
      inject: (fault) => hardships.setDisk(fault.target, fault),
      clear: ({ target }) => hardships.setDisk(target, undefined),
      countHits: ({ target }) => ({ calls: hardships.diskHits.get(target) ?? 0 }),
    },
  };
}
