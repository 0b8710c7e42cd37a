// The local end of `kubectl port-forward`. The terminal's curl and wget run on node-1, so their localhost is that node's.
import type { ForwardPort } from "@lenj/kubectl/cli/invocation";
import type { VirtualLab } from "@lenj/virtual-lab/types";

/** The start of Linux's ip_local_port_range. */
const ephemeralPortMin = 32_768;

export const forwardPortIn =
  ({ nodes }: VirtualLab): ForwardPort =>
  ({ pod: { metadata, spec }, localPort, remotePort, signal, onConnection, onError }) => {
    const listeners = nodes.get("node-1")?.runtime.host.root.listeners;
    if (listeners === undefined) throw new Error("cannot listen: the terminal's node, node-1, does not exist");
    let port = localPort || ephemeralPortMin;
    while (localPort === 0 && listeners.has(port)) port++;
    if (listeners.has(port)) throw new Error(`unable to listen on port ${port}: address already in use`);
    listeners.set(port, async (request) => {
      if (request.from !== "127.0.0.1") throw new Error("the port is bound to loopback");
      onConnection();
      const running = nodes.get(spec?.nodeName ?? "")?.runtime.findPod(metadata?.namespace ?? "", metadata?.name ?? "");
      const network = running?.uid === metadata?.uid ? running?.network : undefined;
      // As in a cluster, the connection starts inside the pod, so no NetworkPolicy applies.
      const handler = network?.listeners.get(remotePort);
      // A pod on the host network of node-1 has the same listeners, so the handler may be this one.
      if (handler !== undefined && handler !== listeners.get(port)) return await handler(request);
      const reason = network === undefined ? "the pod is no longer running" : "connection refused";
      onError(reason);
      throw new Error(reason);
    });
    signal.addEventListener("abort", () => listeners.delete(port), { once: true });
    return port;
  };
