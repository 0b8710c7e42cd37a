// A lab of namespaces as a LabBackend, and the servers of its supervisor.
import { createServer } from "node:http";
import type { Server as Listener, Socket } from "node:net";
import type { Clock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import { untilAborted } from "../../../api/drivers/grpc-serving.js";
import { listenPrivately, type SupervisorHandlers, serveLab, serveLabWithTLS } from "../../../api/drivers/lab-server.js";
import { openTunnel } from "../../../api/drivers/tunnels.js";
import type { Change, LabOperations } from "../../../api/lab-client.js";
import { LabService } from "../../../api/lab-service.js";
import { tunnelSocketOf } from "../../../topology/config.js";
import type { BackendStatus, LabBackend } from "../../backend.js";
import { deleteObject } from "../../drivers/delete-object.js";
import { describeHeal } from "../../network-faults.js";
import { faultHandlersOf } from "../faults/drivers/handlers.js";
import type { Throttles } from "../faults/drivers/throttle.js";
import type { Progress } from "./bring-up.js";
import type { Supervisor } from "./supervisor.js";

export interface SupervisorParts {
  readonly supervisor: Supervisor;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly progress: Progress;
  readonly status: () => Promise<BackendStatus>;
  readonly stop: () => void;
  /** The rest is absent on a node that joined a lab on another host. */
  readonly throttles?: Throttles;
  readonly operations?: Partial<LabOperations>;
  readonly internal?: SupervisorHandlers;
  /** On the host's 127.0.0.1, for the lab API with TLS. */
  readonly listener?: Listener | undefined;
}

/** Returns the function that stops the servers. */
export async function serveSupervisor(parts: SupervisorParts): Promise<() => void> {
  const { supervisor, clock, listener } = parts;
  const { paths, events } = supervisor;
  const lab = new LabService(backendOf(parts), { clock, events });
  const secure = listener && serveLabWithTLS(paths, lab, listener);
  const tunnels = new Set<Socket>();
  const proxy = createServer().on("connect", (request, socket) => openTunnel(request.url ?? "", socket, tunnels));
  await listenPrivately(proxy, tunnelSocketOf(paths));
  const local = await serveLab(paths, lab, internalHandlersOf(parts));
  return () => {
    lab.close();
    for (const tunnel of tunnels) tunnel.destroy();
    for (const server of [proxy, secure, local]) server?.close();
  };
}

function backendOf({ supervisor, client, status, throttles, operations }: SupervisorParts): LabBackend {
  const { paths, gateway, hardships } = supervisor;
  const { labApi } = supervisor.config.ports;
  const change = (subject: string, text: string): Change => ({ subject, text });
  return {
    name: "namespaces",
    faults: faultHandlersOf(supervisor, throttles),
    status: async () => ({
      ...(await status()),
      hosts: supervisor.hosts.map(({ name }) => name),
      ...(labApi !== undefined && { labApi: `127.0.0.1:${labApi}` }),
    }),
    deleteObject: (object) => deleteObject(client, object),
    operations: {
      resume: async (target) => {
        if (supervisor.hosts.some(({ name, kind }) => name === target && kind === "node")) await hardships.thaw(target);
        else supervisor.process(target).resume();
        return change(target, "resumed");
      },
      start: async (target) => change(target, supervisor.process(target).start() ? "started by the user" : "runs already"),
      replace: async (target) => {
        await supervisor.replaceStore(target);
        return change(target, `is a new member, in sync with the others; what its disk held is in ${paths.hosts}/${target}.old`);
      },
      powerOn: (node) => supervisor.powerOn(node).then(() => change(node, "powered on")),
      heal: (host, other) => supervisor.heal(host, other).then(() => describeHeal(host, other)),
      flows: () => supervisor.flows(),
      openServiceProxy: async () => {
        await gateway.acquire();
        return { server: { socketPath: tunnelSocketOf(paths) }, close: () => gateway.release() };
      },
      ...operations,
    },
  };
}

function internalHandlersOf({ supervisor, progress, stop, internal }: SupervisorParts): SupervisorHandlers {
  const empty = (): object => ({});
  return {
    watchProgress: async (_, send) => {
      for await (const event of progress.follow())
        send({ ...event, ...("elapsedMs" in event && { elapsedMs: Math.round(event.elapsedMs) }) });
    },
    stop: () => {
      stop();
      return {};
    },
    watchLifetime: (_request, _send, signal) => untilAborted(signal),
    addRemoteHost: ({ link, ...host }) => supervisor.adoptMachine(host, link).then(empty),
    removeRemoteHost: ({ name }) => supervisor.forgetMachine(name).then(empty),
    routePods: ({ podCidrs, address }) => supervisor.routePods(podCidrs, address).then(empty),
    ...internal,
  };
}
