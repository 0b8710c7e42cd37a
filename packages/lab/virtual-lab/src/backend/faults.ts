// The faults of a virtual lab. LabService refuses those that have no handler here.
import type { Clock } from "@lenj/base";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import {
  type ApiFault,
  type ApiFaultRule,
  apiFaultTypes,
  type Fault,
  type FaultType,
  isLasting,
  parsePodTarget,
  parseServiceAccountTarget,
  ruleOf,
  settingOf,
} from "@lenj/faults";
import {
  commonFaultHandlers,
  type FaultHandler,
  type FaultHandlers,
  LabError,
  type ObjectFaultHandler,
  type ObjectFaultHandlers,
} from "@lenj/lab";
import { podFaultTypes, type VirtualPods } from "@lenj/virtual-pods/virtual-pods";
import type { APIServers } from "../api/api-servers.js";
import type { Mirror } from "../store/mirror.js";
import type { StoreHost } from "../store/store-host.js";

const unsupported = (what: string): LabError => new LabError("UNIMPLEMENTED", `The virtual backend does not support ${what}`);

export function hostFaults({ supervisor, stores }: APIServers): FaultHandlers {
  const { throttled } = supervisor;
  const noFreezer = { freeze: () => Promise.reject(unsupported("pausing a node")), thaw: async () => {}, isFrozen: () => false };
  const common = commonFaultHandlers(supervisor, noFreezer, {
    add: async (name) => void throttled.add(name),
    remove: async (name) => void throttled.delete(name),
  }) as Required<FaultHandlers>;
  return {
    ...common,
    pause: {
      ...common.pause,
      targets: () => supervisor.processNames,
      check: ({ target }) => {
        if (supervisor.switches.has(target)) throw unsupported(`pausing a node. Pause ${target}/kubelet, or partition ${target}.`);
      },
    },
    "power-off": {
      ...common["power-off"],
      check: ({ graceful }) => {
        if (graceful === true) throw unsupported("a graceful power-off. Drain the node first.");
      },
    },
    "io-fault": diskFaults(stores),
  };
}

function diskFaults(stores: readonly StoreHost[]): FaultHandler<"io-fault"> {
  const inject = async ({ target, delayMs = 0, error }: Fault<"io-fault">): Promise<void> => {
    const { disk } = stores.find(({ identity }) => identity.name === target) as StoreHost;
    disk.delayMs = delayMs;
    disk.isFull = error === "full";
    disk.isBroken = error === "broken";
  };
  return { targets: () => stores.map(({ identity }) => identity.name), inject, clear: ({ type, target }) => inject({ type, target }) };
}

export function serviceAccountFaults(servers: APIServers, mirror: Mirror): ObjectFaultHandlers {
  const without = (fault: ApiFault): ApiFaultRule[] => servers.rules.filter((rule) => settingOf(rule.fault) !== settingOf(fault));
  const handler: ObjectFaultHandler<ApiFault["type"]> = {
    inject: async (fault) => {
      const { namespace, name } = parseServiceAccountTarget(fault.target) ?? {};
      // Controllers need no token here, so they create no ServiceAccount.
      const isController = namespace === "kube-system" && mirror.object(`clusterrolebindings/system:controller:${name}`) !== undefined;
      if (!isController && mirror.object(`serviceaccounts/${namespace}/${name}`) === undefined)
        throw new LabError("NOT_FOUND", `Service account "${name}" does not exist in namespace "${namespace}"`);
      const problem = servers.processes.map(({ running }) => running?.server.faults.problemOf(fault)).find(Boolean);
      if (problem !== undefined) throw new LabError("INVALID_ARGUMENT", problem);
      servers.rules = [...without(fault), ruleOf(fault, mirror.revision)];
    },
    clear: async (fault) => {
      servers.rules = without(fault);
    },
    countHits: (fault) => {
      const rule = servers.rules.find((one) => settingOf(one.fault) === settingOf(fault));
      const counters = servers.processes.map(({ name, running }) => [
        `${name} ${JSON.stringify(rule)}`,
        rule && running?.server.faults.hitsOf(rule),
      ]);
      return Object.fromEntries(counters.filter(([, hits]) => hits !== undefined));
    },
  };
  return Object.fromEntries(apiFaultTypes.map((type) => [type, handler]));
}

/** A fault ends with its pod. A new pod of the same name is not affected. */
export function podFaults(pods: VirtualPods, mirror: Mirror, client: ApiClient, clock: Clock): ObjectFaultHandlers {
  const active = new Map<Fault, { readonly uid: string; readonly undo: () => void }>();
  const keyOf = ({ target }: Fault): { namespace: string; name: string } => parsePodTarget(target) ?? { namespace: "", name: "" };
  const metadataOf = (fault: Fault): KubeObject["metadata"] =>
    mirror.object<KubeObject>(`pods/${keyOf(fault).namespace}/${keyOf(fault).name}`)?.metadata;
  const uidOf = (fault: Fault): string | undefined => metadataOf(fault)?.uid;
  /** Of the faults whose pod was not Terminating at the injection. */
  const injectedMs = new WeakMap<Fault, number>();
  const clear = (fault: Fault): void => {
    active.get(fault)?.undo();
    active.delete(fault);
  };
  const handler: ObjectFaultHandler<FaultType> = {
    inject: async (fault) => {
      const [key, uid] = [keyOf(fault), uidOf(fault)];
      if (uid === undefined) throw new LabError("NOT_FOUND", `Pod "${key.name}" does not exist in namespace "${key.namespace}"`);
      if (metadataOf(fault)?.deletionTimestamp === undefined) injectedMs.set(fault, clock.wallMs());
      if (fault.type === "kill" && fault.deletePod === true) {
        const undo = pods.inject({ ...fault, deletePod: false, hold: true });
        await client.delete(resources.pods, key, { gracePeriodSeconds: 0, preconditions: { uid } }).finally(undo);
      } else if (isLasting(fault)) active.set(fault, { uid, undo: pods.inject(fault) });
      else pods.inject(fault);
    },
    clear: async (fault) => clear(fault),
    isActive: (fault) => {
      if (active.get(fault)?.uid !== uidOf(fault)) clear(fault);
      return active.has(fault);
    },
    explainEnd: () => "its pod is gone",
    caveatsOf: (fault) => {
      const [{ deletionTimestamp, deletionGracePeriodSeconds = 0 } = {}, sinceMs] = [metadataOf(fault), injectedMs.get(fault)];
      if (deletionTimestamp === undefined || sinceMs === undefined) return undefined;
      return { terminatingMs: clock.wallMs() - Math.max(sinceMs, Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1_000) };
    },
  };
  return Object.fromEntries(podFaultTypes.map((type) => [type, handler]));
}
