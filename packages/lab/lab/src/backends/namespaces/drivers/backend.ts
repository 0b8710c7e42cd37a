// A lab of namespaces as a LabBackend, and the servers of its supervisor.

import { createServer } from "node:http";
import type { Socket } from "node:net";
import { listenPrivately } from "../../../api/drivers/lab-server.js";
import { openTunnel, originHeader } from "../../../api/drivers/tunnels.js";
import { tunnelSocketOf } from "../../../topology/config.js";
import { containerdSocket, runtimeSocket } from "../../../topology/nodes.js";
import { rangesOf } from "../../../topology/ranges.js";
import { faultHandlersOf } from "../../faults/nodes-and-components/drivers/handlers.js";
import { podFaultHandlers } from "../../faults/pods/drivers/injectors.js";
import { localPods } from "../../faults/pods/drivers/local-pods.js";
import { ownPeerGroupsOf } from "../../faults/pods/drivers/peers.js";
import type { PodHost } from "../../faults/pods/drivers/running-pod.js";
import { selectPods } from "../../faults/pods/drivers/select-pods.js";
import { type BackendParts, serveBackend } from "../../supervision/drivers/serve-backend.js";
import { NodeTunnels } from "./node-tunnels.js";
import type { Supervisor } from "./supervisor.js";

export interface SupervisorParts extends Omit<BackendParts, "name" | "freezer" | "faults"> {
  readonly supervisor: Supervisor;
}

/** Returns the function that stops the servers. */
export async function serveSupervisor(parts: SupervisorParts): Promise<() => void> {
  const { supervisor } = parts;
  const { paths, gateway } = supervisor;
  const empty = (): object => ({});
  const tunnels = new Set<Socket>();
  const onNodes = new NodeTunnels((node) => supervisor.initPidOf(node));
  const proxy = createServer().on("connect", (request, socket) => {
    const node = request.headers[originHeader];
    if (typeof node === "string") onNodes.open(node, request, socket as Socket);
    else openTunnel(request, socket, tunnels);
  });
  await listenPrivately(proxy, tunnelSocketOf(paths));
  const pods: PodHost = {
    client: parts.client,
    initPidOf: (node) => supervisor.initPidOf(node),
    peerGroups: () => new Map([...ownPeerGroupsOf(rangesOf(supervisor.config)), ...supervisor.peers.groups]),
    runtimeSocket: new URL(supervisor.config.containerRuntime === "containerd" ? containerdSocket : runtimeSocket).pathname,
    hostsDirectory: paths.hosts,
  };
  const close = await serveBackend({
    ...parts,
    name: "namespaces",
    freezer: supervisor.hardships,
    faults: faultHandlersOf(supervisor),
    podFaults: podFaultHandlers(pods),
    requestVolatileVolumes: (namespace) => supervisor.volumes.request(namespace),
    operations: {
      selectPods: (selection) => selectPods(localPods(pods), selection),
      openServiceProxy: async () => {
        await gateway.acquire();
        const release = onNodes.acquire();
        const close = (): Promise<void> => {
          release();
          return gateway.release();
        };
        return { server: { socketPath: tunnelSocketOf(paths) }, close };
      },
      ...parts.operations,
    },
    internal: {
      addRemoteHost: ({ link, ...host }) => supervisor.adoptMachine(host, link).then(empty),
      removeRemoteHost: ({ name }) => supervisor.forgetOutsider(name).then(empty),
      routePods: ({ podCidrs, address }) => supervisor.routePods(podCidrs, address).then(empty),
      ...supervisor.peers.handlers,
      ...parts.internal,
    },
  });
  return () => {
    close();
    for (const tunnel of tunnels) tunnel.destroy();
    onNodes.close();
    proxy.close();
  };
}
