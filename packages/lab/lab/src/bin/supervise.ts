// Entry of the supervisor process, inside the lab's namespaces. `lenj up` starts it and hands it its listeners.
// An uncaught error ends it, and with it the lab: Node.js writes the stack to supervisor.log.

import type { Server } from "node:net";
import { messageOf, plural, SystemRandom } from "@lenj/base";
import { allowConcurrentWaits } from "@lenj/base/listeners";
import { PullRequestQueue } from "@lenj/images";
import type { SupervisorStart } from "../api/control.js";
import { LabError } from "../api/errors.js";
import { Throttles } from "../backends/faults/nodes-and-components/drivers/throttle.js";
import { serveSupervisor } from "../backends/namespaces/drivers/backend.js";
import { bringUp } from "../backends/namespaces/drivers/bring-up.js";
import { groupNodeHandlers, portHandlers, pullHandlers } from "../backends/namespaces/drivers/helper-service.js";
import { serveRegistries } from "../backends/namespaces/drivers/registries.js";
import { snapshotOperations } from "../backends/namespaces/drivers/snapshot-operations.js";
import { Supervisor } from "../backends/namespaces/drivers/supervisor.js";
import { IngressOnDemand } from "../backends/namespaces/network/drivers/ingress.js";
import { LoadBalancerPorts } from "../backends/namespaces/network/drivers/load-balancer-ports.js";
import { relayMapping } from "../backends/namespaces/network/drivers/port-mappings.js";
import { publishedAddress } from "../backends/namespaces/network/drivers/published-services.js";
import { relayConnections } from "../backends/namespaces/network/drivers/relay.js";
import { GroupNodes } from "../backends/namespaces/nodes/drivers/group-nodes.js";
import { scaleOperation } from "../backends/namespaces/nodes/drivers/scale-nodes.js";
import { receiveStart } from "../backends/supervision/drivers/hand-over.js";
import { keepPodRoutes } from "../backends/supervision/drivers/pod-routes.js";
import { recordAnswers } from "../events/drivers/record-reactions.js";
import { entrancesOf } from "../shared-network/drivers/entrances.js";
import { readLab } from "../state/drivers/lab-state.js";
import { servesGrpc } from "../state/drivers/pki.js";
import { mappingListener } from "../topology/kind-cluster.js";
import { nodesMax, nodesOf } from "../topology/nodes.js";
import { formatPublishedPort, publishedListener } from "../topology/published-port.js";
import { superviseMember } from "./supervise-member.js";
import { logger, Supervision } from "./supervision.js";

async function main(start: SupervisorStart, listeners: readonly Server[]): Promise<void> {
  // The command may ask from here on.
  const onListening = (): void => void process.send?.({ type: "received" }, () => process.connected && process.disconnect());
  const lab = readLab(start.state);
  const { config, paths } = lab;
  if (config.member !== undefined) return superviseMember(lab, onListening);
  const supervision = new Supervision(lab);
  const { clock, events, progress } = supervision;
  const supervisor = new Supervisor(config, paths, events);
  const parts = await supervision.connect(supervisor, "admin-inside");
  const { client, observer } = parts;

  const throttles = new Throttles(client);
  const pullRequests = new PullRequestQueue();
  const ports = new LoadBalancerPorts(supervisor.gateway, { client, clock, random: new SystemRandom() });
  supervisor.addCloser(() => ports.close());
  const watchEntrances = entrancesOf(supervisor, () => ports.services);
  const groupNodes = new GroupNodes({ supervisor, client, clock, signal: parts.signal });
  const scaleNodes = scaleOperation(parts);
  const scale: typeof scaleNodes = async (nodes, options) => {
    if (nodes < 1 || nodes > nodesMax) throw new LabError("INVALID_ARGUMENT", `The number of nodes must be from 1 to ${nodesMax}`);
    if (progress.phase !== "ready") throw new Error("The lab is not ready yet: `lenj status` says what is missing");
    return await scaleNodes(nodes, options);
  };
  const closeControl = await serveSupervisor({
    ...parts,
    throttles,
    operations: { scale, ...snapshotOperations(paths, client, observer.summary, () => supervisor.volumes.drain()) },
    internal: {
      ...pullHandlers(pullRequests),
      ...portHandlers(ports, events),
      ...groupNodeHandlers(groupNodes),
      watchEntrances: (_, send, signal) => watchEntrances((routes) => send({ routes: Object.fromEntries(routes) }), signal),
    },
    listener: listeners[start.listeners.indexOf("lab-api")],
  });
  onListening();
  supervision.endInOrder(parts, closeControl);

  await supervision.start("Lab", async () => {
    await supervisor.buildWorld();
    supervisor.addCloser(await serveRegistries(lab, pullRequests, listeners[start.listeners.indexOf("registry")]));
    const published = config.published ?? [];
    const ingress = new IngressOnDemand(supervisor.ingress, { client, clock, random: new SystemRandom(), logger });
    supervisor.addCloser(() => ingress.close());
    const gateway = servesGrpc(config) ? undefined : await import("../grpc-gateway/drivers/server.js");
    start.listeners.forEach((name, position) => {
      const server = listeners[position] as Server;
      if (name === "lab-api" || name === "registry") return;
      if (name === "grpc" && gateway !== undefined) return supervisor.addCloser(gateway.serveGrpcGateway(server, lab));
      if (name === "ingress-http" || name === "ingress-https")
        return supervisor.addCloser(
          relayConnections(server, (connection) => ingress.locate(name === "ingress-http" ? 80 : 443, connection)),
        );
      const mapping = config.kind?.portMappings?.find((_, index) => mappingListener(index) === name);
      if (mapping !== undefined) return supervisor.addCloser(relayMapping(server, mapping, config));
      const target = published.find(({ port }) => publishedListener(port) === name)?.target;
      if (target === undefined) supervisor.addRelay(name, server);
      else supervisor.addCloser(relayConnections(server, () => publishedAddress(client, target)));
    });
    progress.step(`created the network and ${plural(nodesOf(config).length, "node")}${supervisor.hasCgroups ? "" : " (without cgroups)"}`);
    supervisor.startAll();
    await Promise.all([bringUp(parts), throttles.clear(parts.signal)]);
    await supervisor.systemPods?.onLabReady(client);
    if (published.length > 0) {
      await supervisor.gateway.acquire();
      progress.step(`published on 127.0.0.1: ${published.map(formatPublishedPort).join(", ")}`);
    }
    supervisor.addCloser(
      recordAnswers({ readStores: observer.readStores, readLinks: observer.readLinks, client, clock, events, logs: paths.logs }),
    );
    supervisor.addCloser(keepPodRoutes(supervisor, watchEntrances, client, clock, logger));
    groupNodes.start();
    ingress.watch();
    ports.watch();
    logger.info("Lab ready");
  });
}

allowConcurrentWaits();
receiveStart()
  .then((start) => main(...start))
  .catch((error: unknown) => {
    // Its listeners would keep it alive, and `lenj up` waiting.
    process.stderr.write(`Cannot start the supervisor: ${messageOf(error)}\n`, () => process.exit(1));
  });
