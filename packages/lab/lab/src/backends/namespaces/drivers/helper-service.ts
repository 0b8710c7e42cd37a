// The internal methods for a lab's helpers: the one on the host, and the node autoscaler.
import type { PullRequestQueue, PullResult } from "@lenj/images";
import { untilAborted } from "../../../api/drivers/grpc-serving.js";
import type { SupervisorHandlers } from "../../../api/drivers/lab-server.js";
import type { EventLog } from "../../../events/drivers/event-log.js";
import type { LoadBalancerPorts } from "../network/drivers/load-balancer-ports.js";
import type { GroupNodes } from "../nodes/drivers/group-nodes.js";

export const pullHandlers = (pulls: PullRequestQueue): SupervisorHandlers => ({
  watchPulls: (_, send, signal) => {
    const detach = pulls.attach(send);
    return untilAborted(signal).then(detach);
  },
  reportPull: ({ id, resultJson }) => {
    pulls.resolve(id, JSON.parse(resultJson) as PullResult);
    return {};
  },
});

export const portHandlers = (ports: LoadBalancerPorts, events: EventLog): SupervisorHandlers => ({
  watchPorts: (_, send, signal) => {
    ports.attach(send);
    return untilAborted(signal);
  },
  reportListener: ({ name, address }) =>
    events.add({ code: "service-published", subject: `service/${name}`, text: `answers at ${address}` }),
});

export const groupNodeHandlers = (nodes: GroupNodes): SupervisorHandlers => ({
  listGroupNodes: () => ({ nodes: [...nodes.list()] }),
  addGroupNode: ({ name, group }) => nodes.add(name, group).then(() => ({})),
  removeGroupNode: ({ name }) => nodes.remove(name).then(() => ({})),
});
