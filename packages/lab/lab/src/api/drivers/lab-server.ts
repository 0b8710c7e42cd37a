// Serves lenj.lab.v1: on a Unix socket that only the lab's owner can open, and with TLS for cluster administrators.

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Server as Listener } from "node:net";
import { dirname } from "node:path";
import { ServerCredentials } from "@grpc/grpc-js";
import { defined } from "@lenj/base";
import { LabServiceService } from "@lenj/proto/lab";
import { createReflection, labDescriptorSet } from "@lenj/proto/reflection";
import { SupervisorServiceService } from "@lenj/proto/supervisor";
import { apiSocketOf, type LabPaths } from "../../topology/config.js";
import { LabError } from "../errors.js";
import { readFaultSpec, readFaultType } from "../fault-spec.js";
import type { ServiceProxy } from "../lab-client.js";
import type { LabService } from "../lab-service.js";
import { decodeFault, encodeActiveFault, encodeStatus } from "../messages.js";
import { GrpcServer, type Handlers, untilAborted } from "./grpc-serving.js";
import { socketAddress } from "./socket-address.js";

const administrators = "system:masters";

export type SupervisorHandlers = Handlers<SupervisorServiceService>;

/** Replaces a socket file that an earlier process left. */
export async function listenPrivately<T extends Listener>(listener: T, path: string): Promise<T> {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  rmSync(path, { force: true });
  await once(listener.listen(socketAddress(path)), "listening");
  // By default, only its owner and administrators can write to a named pipe.
  if (process.platform !== "win32") chmodSync(path, 0o600);
  return listener;
}

/** The internal service is served only here. */
export async function serveLab(paths: LabPaths, lab: LabService, internal: SupervisorHandlers = {}): Promise<GrpcServer> {
  const server = new GrpcServer(createServer(), ServerCredentials.createInsecure());
  server.add(LabServiceService, handlersOf(lab)).add(SupervisorServiceService, { ...proxyHandlersOf(lab), ...internal });
  await listenPrivately(server.listener, apiSocketOf(paths));
  return server;
}

/** The handshake fails without a client certificate of the lab's CA. Nothing here depends on the api-server. */
export function serveLabWithTLS({ pki }: LabPaths, lab: LabService, listener: Listener): GrpcServer {
  const pair = { cert_chain: readFileSync(`${pki}/lab-api.crt`), private_key: readFileSync(`${pki}/lab-api.key`) };
  const credentials = ServerCredentials.createSsl(readFileSync(`${pki}/ca.crt`), [pair], true);
  return new GrpcServer(listener, credentials, (call) => {
    const subject = call.getAuthContext().sslPeerCertificate?.subject;
    if (subject === undefined) throw new LabError("UNAUTHENTICATED", "A client certificate of the lab's CA is required");
    if (![subject.O].flat().includes(administrators))
      throw new LabError("PERMISSION_DENIED", `User ${JSON.stringify(subject.CN)} is not in the group ${administrators}`);
  })
    .add(LabServiceService, handlersOf(lab))
    .addReflection(createReflection(labDescriptorSet, ["lenj.lab.v1.LabService"]));
}

function proxyHandlersOf(lab: LabService): SupervisorHandlers {
  const open = new Map<string, ServiceProxy>();
  const close = async (id: string): Promise<object> => {
    const proxy = open.get(id);
    open.delete(id);
    await proxy?.close();
    return {};
  };
  return {
    openServiceProxy: async (_, send, signal) => {
      const id = randomUUID();
      const proxy = await lab.openServiceProxy();
      open.set(id, proxy);
      send({ id, headers: {}, ...proxy.server });
      await untilAborted(signal);
      await close(id);
    },
    closeServiceProxy: ({ name }) => close(name),
  };
}

function handlersOf(lab: LabService): Required<Handlers<LabServiceService>> {
  const empty = (): object => ({});
  return {
    getStatus: async () => encodeStatus(await lab.status()),
    getCapabilities: async () => {
      const { backend, faults, operations, podFaults = [], serviceAccountFaults = [] } = await lab.capabilities();
      const supported = Object.entries(faults).map(([type, targets]) => ({ type, targets: [...targets] }));
      return {
        backend,
        faults: supported,
        operations: [...operations],
        podFaults: [...podFaults],
        serviceAccountFaults: [...serviceAccountFaults],
      };
    },
    watchEvents: async (request, send, signal) => {
      for await (const event of lab.events({ ...defined(request), signal })) send(event);
    },
    listFlows: async () => ({ flows: (await lab.flows()).map(({ from, to, bytes }) => ({ source: from, destination: to, bytes })) }),
    readJournal: async (request) => {
      const { entries, cursor } = await lab.readJournal(request.process, request.cursor);
      return { entriesJson: JSON.stringify(entries), cursor };
    },
    readMetrics: async (request) => ({ text: await lab.readMetrics(request.process) }),
    selectPods: async (request) => ({ targets: await lab.selectPods(defined(request)) }),
    injectFault: async ({ fault: message, spec, ...options }) => {
      if (message !== undefined && spec !== undefined) throw new LabError("INVALID_ARGUMENT", "Set either fault or spec");
      const { fault, ...duration } = spec === undefined ? { fault: decodeFault(message) } : readFaultSpec(spec);
      return lab.inject(fault, { ...defined(options), ...duration });
    },
    listFaults: async ({ includeEnded = false, ids }) => ({
      faults: (await lab.faults({ includeEnded, ...(ids.length > 0 && { ids }) })).map(encodeActiveFault),
    }),
    clearFaults: async ({ ids, types, target, all }) => {
      const selector = {
        ...(ids.length > 0 && { ids }),
        ...(types.length > 0 && { types: types.map(readFaultType) }),
        ...defined({ target }),
      };
      if (!all && Object.keys(selector).length === 0) throw new LabError("INVALID_ARGUMENT", "Set ids, types, target or all");
      return { changes: await lab.clear(selector) };
    },
    openSession: async (options, send, signal) => {
      const session = await lab.openSession(options);
      send({ id: session.id });
      await untilAborted(signal);
      await session.close();
    },
    closeSession: ({ id }) => lab.closeSession(id).then(empty),
    ownObject: ({ session, ...object }) => lab.own(session, object).then(empty),
    useObjects: async ({ session, uids }) => ({ deletingUids: await lab.use(session, uids) }),
    ownChange: ({ object, undoPatch }) => {
      if (object === undefined) throw new LabError("INVALID_ARGUMENT", "Set object");
      const { session, ...reference } = object;
      return lab.own(session, { ...reference, undoPatch }).then(empty);
    },
    resume: ({ target }) => lab.resume(target),
    start: ({ target }) => lab.start(target),
    replace: ({ target }) => lab.replace(target),
    heal: ({ host, other }) => lab.heal(host, other),
    powerOn: ({ target }) => lab.powerOn(target),
    scaleNodes: ({ nodes }, signal) => lab.scale(nodes, { signal }),
    saveSnapshot: ({ name }) => lab.saveSnapshot(name),
    listSnapshots: async () => ({ snapshots: await lab.listSnapshots() }),
    deleteSnapshot: ({ name }) => lab.deleteSnapshot(name).then(empty),
  };
}
