// LabClient over lenj.lab.v1.

import { defined } from "@lenj/base";
import type { JournalPage } from "@lenj/base/journal";
import { type Fault, toFault } from "@lenj/faults";
import { LabServiceService as methods } from "@lenj/proto/lab";
import { LabDownError, refusing } from "../errors.js";
import type { Capabilities, Injected, InjectOptions, LabClient, LabEvent, LabSession, SessionOptions } from "../lab-client.js";
import { decodeActiveFault, decodeStatus, encodeFault } from "../messages.js";
import { type LabChannel, supervisorMethods } from "./lab-channel.js";

export function createLabClient(channel: LabChannel): LabClient {
  const closed = new AbortController();
  const inject = async (fault: Fault, options: InjectOptions = {}, session?: string): Promise<Injected> =>
    defined(
      await channel.call(methods.injectFault, { ...options, dryRun: options.dryRun === true, session, fault: encodeFault(valid(fault)) }),
    );

  const openSession = async (options: SessionOptions = {}): Promise<LabSession> => {
    const { first, release } = await hold(channel.stream(methods.openSession, options, closed.signal));
    const { id } = first;
    let closing: Promise<void> | undefined;
    return {
      id,
      inject: (fault, options) => inject(fault, options, id),
      own: async ({ undoPatch, ...reference }) => {
        const object = { ...reference, session: id };
        await (undoPatch === undefined ? channel.call(methods.ownObject, object) : channel.call(methods.ownChange, { object, undoPatch }));
      },
      use: async (uids) => (await channel.call(methods.useObjects, { session: id, uids: [...uids] })).deletingUids,
      close: () => {
        // The faults of a lab that is down have ended with it.
        closing ??= channel
          .call(methods.closeSession, { id })
          .catch(unlessDown)
          .finally(() => void release())
          .then(() => {});
        return closing;
      },
    };
  };

  return {
    status: async () => decodeStatus(await channel.call(methods.getStatus, {})),
    capabilities: async () => {
      const { faults, ...rest } = await channel.call(methods.getCapabilities, {});
      return { ...rest, faults: Object.fromEntries(faults.map(({ type, targets }) => [type, targets])) } as Capabilities;
    },
    events: ({ sinceMs, follow = false, signal } = {}) =>
      channel.stream(methods.watchEvents, { sinceMs, follow }, signal ?? closed.signal) as AsyncIterable<LabEvent>,
    inject: (fault, options) => inject(fault, options),
    faults: async ({ includeEnded, ids } = {}) =>
      ids?.length === 0
        ? []
        : (await channel.call(methods.listFaults, { includeEnded, ids: [...(ids ?? [])] })).faults.map(decodeActiveFault),
    clear: async ({ ids, types, target }) => {
      // On the wire, an empty list is the same as none.
      if (ids?.length === 0 || types?.length === 0) return [];
      return (await channel.call(methods.clearFaults, { ids: [...(ids ?? [])], types: [...(types ?? [])], target, all: true })).changes;
    },
    openSession,
    resume: (target) => channel.call(methods.resume, { target }),
    start: (target) => channel.call(methods.start, { target }),
    replace: (target) => channel.call(methods.replace, { target }),
    powerOn: (target) => channel.call(methods.powerOn, { target }),
    heal: (host, other) => channel.call(methods.heal, { host, other }),
    scale: (nodes, { signal } = {}) => channel.call(methods.scaleNodes, { nodes }, signal),
    saveSnapshot: (name) => channel.call(methods.saveSnapshot, { name }),
    listSnapshots: async () => (await channel.call(methods.listSnapshots, {})).snapshots,
    deleteSnapshot: async (name) => void (await channel.call(methods.deleteSnapshot, { name })),
    flows: async () =>
      (await channel.call(methods.listFlows, {})).flows.map(({ source, destination, bytes }) => ({ from: source, to: destination, bytes })),
    readJournal: async (name, after) => {
      const { entriesJson, cursor } = await channel.call(methods.readJournal, { process: name, cursor: after });
      return { entries: JSON.parse(entriesJson) as JournalPage["entries"], cursor };
    },
    readMetrics: async (name) => (await channel.call(methods.readMetrics, { process: name })).text,
    selectPods: async ({ where = [], namedBy = [], ...rest }) =>
      (await channel.call(methods.selectPods, { ...rest, where: [...where], namedBy: [...namedBy] })).targets,
    openServiceProxy: async () => {
      const { first, release } = await hold(channel.stream(supervisorMethods.openServiceProxy, {}, closed.signal));
      const { id: name, ...server } = first;
      const close = async (): Promise<void> => {
        await channel
          .call(supervisorMethods.closeServiceProxy, { name })
          .catch(unlessDown)
          .finally(() => void release());
      };
      return { server: defined(server), close };
    },
    close: () => {
      closed.abort();
      channel.close();
    },
  };
}

/** For a call that sends one message and stays open until it is released. */
async function hold<T>(stream: AsyncGenerator<T, void>): Promise<{ first: T; release: () => Promise<void> }> {
  const next = await stream.next();
  if (next.done === true) throw new LabDownError("The lab closed the connection");
  return { first: next.value, release: async () => void (await stream.return()) };
}

/** Encoding would drop an unknown parameter, or fail on a value of the wrong type. */
const valid = (fault: Fault): Fault => refusing("INVALID_ARGUMENT", () => toFault(fault));

function unlessDown(error: unknown): void {
  if (!(error instanceof LabDownError)) throw error;
}
