// Node lifecycle: notices nodes that fell silent, by this process's own clock since it last saw them change, and says so on
// the node, on its pods and in taints.
// Source: pkg/controller/nodelifecycle.

import { formatTime } from "@lenj/apimachinery";
import { objectName, referenceTo, resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import { Counter } from "@lenj/component-base/metrics";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { coordinationv1, corev1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { parseTime } from "../../core/time.js";
import { addNodeIndex } from "../../observe/index-names.js";
import { type Evictions, planNode } from "./plan.js";
import { needsMark, planMarks, planNodeWrites } from "./writes.js";
import { EvictionLimiter, evictionRate, isAllDisrupted, isExcluded, type Zone, zoneLabelOf, zoneOf, zoneStates } from "./zones.js";

const NODE = { apiVersion: "v1", kind: "Node" };
const LEASE_NAMESPACE = "kube-node-lease";

const readyOf = ({ status }: corev1.Node): corev1.NodeCondition | undefined => status?.conditions?.find(({ type }) => type === "Ready");

export function createNodeLifecycleController(context: ControllerContext): Controller {
  return joinControllers("node_lifecycle", [createNodeMonitor(context), createNewcomerMarker(context)]);
}

/** Marks a pod as not ready when it arrives on a node that is not ready. */
function createNewcomerMarker(context: ControllerContext): Controller {
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const loop = defineController(context, {
    apiVersion: "v1",
    kind: "Pod",
    name: "node_lifecycle_controller_pods",
    component: "node-controller",
    resource: resources.pods,
    watches: [watch(pods), watch(nodes)],
    observe: (name) => {
      const object = pods.lister.getByKey(name);
      const node = nodes.lister.getByKey(object?.spec?.nodeName ?? "");
      return object && node && readyOf(node) && !isReady(node) ? { object } : undefined;
    },
    plan: ({ object }) => planMarks([object], formatTime(context.clock.wallMs())),
  });
  const onArrival = (pod: corev1.Pod): void => {
    if (needsMark(pod)) loop.queue.add(objectName(pod));
  };
  pods.addHandler({
    onAdd: (pod, isInInitialList) => {
      if (!isInInitialList) onArrival(pod);
    },
    onUpdate: (before, pod) => {
      if (before.spec?.nodeName !== pod.spec?.nodeName) onArrival(pod);
    },
  });
  return loop;
}

function createNodeMonitor(context: ControllerContext): Controller {
  const { clock, config, logger } = context;
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  const leases = context.informers.informer<coordinationv1.Lease>(resources.leases, { namespace: LEASE_NAMESPACE });
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const podsOf = addNodeIndex(pods);
  const recorder = context.recorder("node-controller");
  /** When a node's lease or heartbeat was last seen to change; monotonic milliseconds. */
  const heard = new Map<string, { mark: string; atMs: number; graceMs: number }>();

  const listen = (name: string): void => {
    const node = nodes.lister.get(undefined, name);
    if (node === undefined) return;
    const ready = readyOf(node);
    const lease = leases.lister.get(LEASE_NAMESPACE, name);
    const mark = `${lease?.spec?.renewTime ?? ""} ${ready && (ready.lastHeartbeatTime ?? "")}`;
    if (heard.get(name)?.mark === mark) return;
    // A node that has never reported has been silent since its creation.
    const createdMs = ready || lease || heard.has(name) ? undefined : parseTime(node.metadata?.creationTimestamp);
    heard.set(name, {
      mark,
      atMs: clock.monotonicMs() - (createdMs === undefined ? 0 : Math.max(0, clock.wallMs() - createdMs)),
      graceMs: ready === undefined ? config.nodeStartupGracePeriodMs : config.nodeMonitorGracePeriodMs,
    });
  };

  const limiter = new EvictionLimiter();
  const evicted =
    context.metrics &&
    new Counter({
      name: "node_collector_evictions_total",
      help: "Number of Node evictions that happened since current instance of NodeController started.",
      labelNames: ["zone"],
      registers: [context.metrics],
    });
  let isAllDown = false;
  const noteDisruption = (isNowAllDown: boolean): void => {
    if (isNowAllDown === isAllDown) return;
    isAllDown = isNowAllDown;
    logger.info(isAllDown ? "Entered disruption of all zones, evicting nothing" : "Left disruption of all zones", {});
    // Whoever was cut off gets the whole grace period to be heard again.
    if (!isAllDown) for (const [name, last] of heard) heard.set(name, { ...last, atMs: clock.monotonicMs() });
  };
  /** Nodes whose turn has come, until they show it: a write that has to be tried again costs no other turn. */
  const granted = new Set<string>();
  const evictionsFor = (node: corev1.Node, isSilent: boolean, zones: ReadonlyMap<string, Zone>): Evictions => {
    const name = objectName(node);
    const { awaitsEviction } = planNode({ node, isSilent, evictions: isAllDown ? "lifted" : "held", now: formatTime(clock.wallMs()) });
    const zone = zones.get(zoneOf(node)) ?? { state: "Normal", size: 0 };
    if (!awaitsEviction) granted.delete(name);
    else if (!granted.has(name) && limiter.tryTake(zoneOf(node), evictionRate(zone, config), clock.monotonicMs())) {
      logger.info("Evicting the pods of a node that is not ready", { node: name, isSilent });
      granted.add(name);
      evicted?.inc({ zone: zoneLabelOf(node) });
    }
    if (isAllDown) return "lifted";
    return granted.has(name) ? "allowed" : "held";
  };

  /** As the nodes themselves say; undefined after one of them changed its mind. Other news comes far more often. */
  let saidZones: ReadonlyMap<string, Zone> | undefined;
  const zonesWithout = (silent: string | undefined): ReadonlyMap<string, Zone> =>
    zoneStates(
      nodes.lister.list().map((node) => ({ node, isReady: isReady(node) && node.metadata?.name !== silent })),
      config,
    );

  /**
   * Nodes whose pods have yet to be marked as not ready. As upstream, that happens only when a Ready node falls silent: the pods of a node
   * that reports NotReady itself stay in their Services.
   */
  const marking = new Set<string>();

  nodes.addHandler({
    onAdd: (node) => {
      saidZones = undefined;
      const name = objectName(node);
      // The previous leader may have stopped halfway.
      if (readyOf(node)?.reason === "NodeStatusUnknown") marking.add(name);
      recorder.event(referenceTo(node, NODE), "Normal", "RegisteredNode", `Node ${name} event: Registered Node ${name} in Controller`);
      listen(name);
    },
    onUpdate: (before, node) => {
      if (isReady(before) !== isReady(node) || zoneOf(before) !== zoneOf(node) || isExcluded(before) !== isExcluded(node))
        saidZones = undefined;
      listen(objectName(node));
    },
    onDelete: (node) => {
      saidZones = undefined;
      const name = objectName(node);
      heard.delete(name);
      granted.delete(name);
      marking.delete(name);
      recorder.event(referenceTo(node, NODE), "Normal", "RemovingNode", `Node ${name} event: Removing Node ${name} from Controller`);
    },
  });
  leases.addHandler({ onAdd: (lease) => listen(lease.metadata?.name ?? ""), onUpdate: (_, lease) => listen(lease.metadata?.name ?? "") });

  return defineController(context, {
    ...NODE,
    name: "node_lifecycle",
    component: "node-controller",
    resource: resources.nodes,
    watches: [watch(nodes, itself), watch(leases), watch(pods)],
    observe: (name) => {
      const object = nodes.lister.get(undefined, name);
      if (object === undefined) return undefined;
      listen(name);
      const last = heard.get(name);
      const isSilent = last !== undefined && clock.monotonicMs() - last.atMs > last.graceMs;
      if (isReady(object) && isSilent) marking.add(name);
      else if (isReady(object)) marking.delete(name);
      saidZones ??= zonesWithout(undefined);
      const zones = isSilent && isReady(object) ? zonesWithout(name) : saidZones;
      noteDisruption(isAllDisrupted(zones));
      const silentInMs = last === undefined ? 0 : last.atMs + last.graceMs + 1 - clock.monotonicMs();
      return {
        object,
        isSilent,
        evictions: evictionsFor(object, isSilent, zones),
        pods: marking.has(name) ? podsOf(name) : [],
        nowMs: clock.wallMs(),
        silentInMs,
      };
    },
    onReconciled: ({ object }, { isSuccess }) => {
      if (isSuccess) marking.delete(objectName(object));
    },
    // A node that is well needs no look before it can have fallen silent: what it says itself is heard at once.
    plan: ({ silentInMs, ...observed }) => ({
      ...planNodeWrites(observed),
      // Silence is measured, whatever the time of day does.
      requeueAfterMs:
        (clock.wallRate ?? 1) * (isReady(observed.object) ? Math.max(config.nodeMonitorPeriodMs, silentInMs) : config.nodeMonitorPeriodMs),
    }),
  });
}
