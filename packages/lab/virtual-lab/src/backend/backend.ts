// A virtual lab as a LabBackend.

import { startDeadline } from "@lenj/base";
import { intercept } from "@lenj/client";
import { deleteObject, describeHeal, type LabBackend, LabError, type SelectablePods, selectPods } from "@lenj/lab";
import { APILink } from "../api/api-link.js";
import type { APIServers } from "../api/api-servers.js";
import { administrator } from "../api/exchange.js";
import type { Mirror } from "../store/mirror.js";
import { hostFaults, podFaults, serviceAccountFaults } from "./faults.js";
import { observeStatus } from "./status.js";

const commandTimeoutMs = 5_000;

export function createBackend(servers: APIServers, mirror: Mirror): LabBackend {
  const { supervisor, nodes } = servers;
  const link = new APILink(supervisor.own, servers);
  const direct = link.clientOf(administrator);
  // The code that all backends share sets its deadlines in real time.
  const client = intercept(direct, { unary: (request) => request.send(direct, { signal: undefined }) });
  const selectable = { client, hasNode: (name: string) => nodes.byName.has(name) && supervisor.isPoweredOn(name), exec: execThrough(link) };
  const isHost = (name: string): boolean => supervisor.hosts.some((host) => host.name === name);
  return {
    name: "virtual",
    faults: hostFaults(servers),
    podFaults: podFaults(nodes.pods, mirror, client, supervisor.own.clock),
    serviceAccountFaults: serviceAccountFaults(servers, mirror),
    status: async () => observeStatus(servers, mirror),
    deleteObject: (object) => deleteObject(client, object),
    operations: {
      resume: async (subject) => {
        supervisor.process(subject).resume();
        return { subject, text: "resumed" };
      },
      start: async (subject) => ({ subject, text: supervisor.process(subject).start() ? "started by the user" : "runs already" }),
      powerOn: (subject) => supervisor.powerOn(subject).then(() => ({ subject, text: "powered on" })),
      heal: (host, other) => supervisor.heal(host, other).then(() => describeHeal(host, other)),
      flows: async () => supervisor.network.flows.filter(({ from, to }) => isHost(from) && isHost(to)),
      selectPods: (selection) => selectPods(selectable, { ...selection, seed: selection.seed ?? supervisor.loop.random.uint32() }),
      readJournal: async (name, cursor) => {
        const { running, isPaused } = supervisor.process(name);
        if (running === undefined || isPaused) throw new LabError("UNAVAILABLE", `${name} is not responding`);
        if (running.journal === undefined) throw new LabError("NOT_FOUND", `${name} has no journal`);
        return running.journal.read(cursor);
      },
    },
  };
}

function execThrough({ from, transport }: APILink): SelectablePods["exec"] {
  return async ({ metadata: { namespace = "", name: pod = "" } = {} }, container, command) => {
    const deadline = startDeadline(from.clock, commandTimeoutMs);
    let output = "";
    const streams = { stdout: (text: string) => void (output += text), stderr: () => {} };
    const exitCode = await transport
      .exec({ namespace, pod, container, command, ...streams, signal: deadline.signal })
      .finally(() => deadline.cancel());
    if (exitCode !== 0) throw new Error(`exit code ${exitCode}`);
    return output;
  };
}
