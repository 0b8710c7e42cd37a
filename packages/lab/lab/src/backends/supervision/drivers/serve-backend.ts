// A supervisor as a LabBackend, and the servers of its lab API.

import type { Server as Listener } from "node:net";
import { type Clock, messageOf } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import type { Fault } from "@lenj/faults";
import { untilAborted } from "../../../api/drivers/grpc-serving.js";
import { type SupervisorHandlers, serveLab, serveLabWithTLS } from "../../../api/drivers/lab-server.js";
import type { Change, LabOperations } from "../../../api/lab-client.js";
import { LabService } from "../../../api/lab-service.js";
import { ownedObjectsIn } from "../../../state/drivers/owned-objects.js";
import type { BackendStatus, HitCounters, LabBackend } from "../../backend.js";
import { pageOperations } from "../../drivers/control-plane-pages.js";
import { deleteObject } from "../../drivers/delete-object.js";
import { type Throttles, throttleNameOf } from "../../faults/nodes-and-components/drivers/throttle.js";
import { finalizeObjects } from "../../finalize-objects.js";
import { describeHeal } from "../../network-faults.js";
import { apiFaultHandlers, countRejections } from "./api-faults.js";
import { commonFaultHandlers, type NodeFreezer } from "./fault-handlers.js";
import type { LabSupervisor } from "./lab-supervisor.js";
import type { Progress } from "./progress.js";

export interface BackendParts {
  readonly name: LabBackend["name"];
  readonly supervisor: LabSupervisor;
  readonly freezer: NodeFreezer;
  /** In addition to the common ones. */
  readonly faults?: LabBackend["faults"];
  readonly podFaults?: LabBackend["podFaults"];
  readonly requestVolatileVolumes?: LabBackend["requestVolatileVolumes"];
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
export async function serveBackend(parts: BackendParts): Promise<() => void> {
  const { supervisor, clock, listener } = parts;
  const { paths, events } = supervisor;
  const lab = new LabService(backendOf(parts), { clock, events, owned: ownedObjectsIn(paths.state) });
  const secure = listener && serveLabWithTLS(paths, lab, listener);
  const local = await serveLab(paths, lab, internalHandlersOf(parts));
  cleanUpAfterStart(lab, parts.progress).catch((error: unknown) => {
    events.add({ code: "warning", subject: "lab", text: `cannot clean up yet: ${messageOf(error)}` });
  });
  return () => {
    lab.close();
    for (const server of [secure, local]) server?.close();
  };
}

async function cleanUpAfterStart(lab: LabService, progress: Progress): Promise<void> {
  for await (const _ of progress.follow());
  await lab.closeEarlierSessions();
}

function backendOf(parts: BackendParts): LabBackend {
  const { name, freezer, faults, podFaults, requestVolatileVolumes, supervisor, client, status, throttles, operations } = parts;
  const { paths } = supervisor;
  const { labApi } = supervisor.config.ports;
  const change = (subject: string, text: string): Change => ({ subject, text });
  const common = commonFaultHandlers(supervisor, freezer, throttles);
  const pages = pageOperations(() => supervisor);
  const countHits = ({ target }: Fault): Promise<HitCounters> => countRejections(supervisor, throttleNameOf(target));
  return {
    name,
    faults: { ...common, ...(common.throttle && { throttle: { ...common.throttle, countHits } }), ...faults },
    podFaults,
    requestVolatileVolumes,
    serviceAccountFaults: throttles && apiFaultHandlers(supervisor, client),
    status: async () => ({
      ...(await status()),
      hosts: supervisor.hosts.map(({ name }) => name),
      ...(labApi !== undefined && { labApi: `127.0.0.1:${labApi}` }),
    }),
    deleteObject: (object) => deleteObject(client, object),
    finalizeObjects: (objects, clock) => finalizeObjects(client, objects, clock),
    operations: {
      resume: async (target) => {
        const isNode = supervisor.hosts.some(({ name, kind }) => name === target && kind === "node");
        if (isNode && !freezer.isFrozen(target)) return change(target, "is not paused");
        if (isNode) await freezer.thaw(target);
        else supervisor.process(target).resume();
        return change(target, "resumed");
      },
      start: async (target) => {
        if (!supervisor.isWanted(target))
          throw new Error(`${target} is stopped because it has no pod in kube-system. \`lenj status\` says which workload lacks one.`);
        return change(target, supervisor.process(target).start() ? "started by the user" : "runs already");
      },
      replace: async (target) => {
        await supervisor.replaceStore(target);
        return change(target, `is a new member, in sync with the others; what its disk held is in ${paths.hosts}/${target}.old`);
      },
      powerOn: (node) => supervisor.powerOn(node).then(() => change(node, "powered on")),
      heal: (host, other) => supervisor.heal(host, other).then(() => describeHeal(host, other)),
      flows: () => supervisor.flows(),
      ...pages,
      readJournal: async (process, cursor) => {
        supervisor.checkIsOwn(process, "A journal");
        return await pages.readJournal(process, cursor);
      },
      ...operations,
    },
  };
}

function internalHandlersOf({ progress, stop, internal }: BackendParts): SupervisorHandlers {
  return {
    watchProgress: async (_, send) => {
      for await (const event of progress.follow()) send(event);
    },
    stop: () => {
      stop();
      return {};
    },
    watchLifetime: (_request, _send, signal) => untilAborted(signal),
    ...internal,
  };
}
