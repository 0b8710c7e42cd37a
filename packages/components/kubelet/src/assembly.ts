// The kubelet, assembled from its ports (kubelet-ports.ts).
//
// Owns:  the pods' workers, probes and statuses, the node's own reports; close() ends them and leaves all containers running.
// Not:   the ports, which their maker closes.
import { delay, emulatedVersion, TaskGroup } from "@lenj/base";
import { EventSink } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeletConfig } from "./config/config.js";
import { NodePressure } from "./eviction/node-pressure.js";
import { defaultImageGCPolicy } from "./images/core/image-gc.js";
import { ImageCollector } from "./images/image-collector.js";
import { ImageList } from "./images/image-list.js";
import type { KubeletPorts } from "./kubelet-ports.js";
import { allocatableAmounts, type NodeFacts, type NodeHealth, nodeLabels } from "./node/core/node-status.js";
import { NodeReporter } from "./node/node-reporter.js";
import { NodeShutdown } from "./node/node-shutdown.js";
import { RuntimeHealth } from "./node/runtime-health.js";
import { isStaticPod, podUID } from "./pods/core/identity.js";
import { MirrorPods } from "./pods/mirror-pods.js";
import { nodePodPorts } from "./pods/node-pod-ports.js";
import { PodEvents } from "./pods/pod-events.js";
import { PodIntake } from "./pods/pod-intake.js";
import { PodWorkers } from "./pods/pod-workers.js";
import { StatusReporter } from "./pods/status-reporter.js";
import { createPodProbes } from "./probes/pod-probes.js";
import type { ProbeSet } from "./probes/probe-set.js";
import { SystemPods } from "./system-pods/system-pods.js";
import { VolumeUses } from "./volumes/volume-uses.js";

/** How long a node that shuts down waits for its last pod statuses to reach the api-server. */
const finalStatusMs = 5_000;

export class Kubelet {
  readonly #tasks = new TaskGroup();
  readonly #events: EventSink;
  readonly #images: ImageList;
  readonly #mirrors: MirrorPods;
  readonly #reporter: StatusReporter;
  readonly #nodeReporter: NodeReporter;
  readonly #pressure: NodePressure;
  readonly #shutdown: NodeShutdown;
  readonly #volumes: VolumeUses;
  readonly #intake: PodIntake;
  readonly health: RuntimeHealth;
  readonly probes: ProbeSet;
  readonly podEvents: PodEvents;
  readonly workers: PodWorkers;
  readonly systemPods?: SystemPods | undefined;
  /** Removes the handler at the view, which may live on. */
  #detach: (() => void) | undefined;
  #podCIDR = "";
  #closed: Promise<void> | undefined;

  constructor(
    readonly config: KubeletConfig,
    readonly ports: KubeletPorts,
  ) {
    const { client, clock, random, logger, cri, observer } = ports;
    this.health = new RuntimeHealth({
      cri,
      observer,
      clock,
      logger,
      intervalMs: config.checks.runtimeMs,
      cgroupDriver: ports.cgroups?.driver,
      podCIDR: () => this.#podCIDR,
      onChange: () => this.#onRuntimeHealth(),
    });
    this.#events = new EventSink({ client, clock, random, logger });
    const recorder = this.#events.recorder("kubelet", config.nodeName);
    this.#mirrors = new MirrorPods({
      client,
      nodeName: config.nodeName,
      clock,
      logger,
      nodeUID: () => this.#nodeReporter.node?.metadata?.uid,
      pods: () => [...(this.systemPods?.pods.filter(isStaticPod) ?? []), ...ports.staticPods.all()],
      isEnding: (key) => this.workers.isEnding(key),
    });
    this.#reporter = new StatusReporter({
      client,
      clock,
      logger,
      lookup: (pod) => this.#lookup(pod),
      onContainerEnded: ports.onContainerEnded,
      onPodStarted: ports.onPodStarted,
    });
    this.#nodeReporter = new NodeReporter({
      client,
      clock,
      logger,
      recorder,
      nodeName: config.nodeName,
      facts: () => this.facts,
      health: () => this.#nodeHealth(),
      isHealthKnown: () => !this.health.isAwaited,
      labels: config.nodeLabels,
      taints: config.taints,
      unschedulable: !config.registerSchedulable,
      registerNode: config.registerNode,
      statusIntervalMs: config.nodeStatusUpdateMs,
      statusReportMs: config.nodeStatusReportMs,
      leaseSeconds: config.nodeLeaseSeconds,
    });
    const events = new PodEvents(recorder, (pod) => this.#mirrors.of(pod)?.metadata?.uid);
    this.podEvents = events;
    const { syncSystemPods: sync } = ports;
    this.systemPods = sync && new SystemPods({ ...config, sync, clock, logger, events, reporter: this.#reporter, mirrors: this.#mirrors });
    const warnNode = (reason: string, message: string): void => recorder.event(this.#nodeReporter.reference, "Warning", reason, message);
    const collector = new ImageCollector({
      cri,
      clock,
      logger,
      warnNode,
      meter: ports.meter,
      policy: { ...defaultImageGCPolicy, ...config.imageGC },
      pods: () => this.workers.all().map((worker) => worker.pod),
      runtime: () => observer.all(),
    });
    this.#images = new ImageList({ cri, collector, records: ports.pullRecords, clock, logger, intervalMs: config.checks.imagesMs });
    this.#pressure = new NodePressure({
      clock,
      logger,
      warnNode,
      meter: ports.meter,
      thresholds: config.eviction,
      soft: config.softEviction,
      onEvicted: ports.onEvicted,
      transitionMs: config.pressureTransitionMs,
      intervalMs: config.checks.pressureMs,
      pods: () => this.workers.all(),
      hasRemains: (uid) => (observer.get(uid)?.containers.length ?? 0) > 0,
      removeImages: (signal) => collector.removeUnused(signal),
      onChange: () => this.#nodeReporter.wake(),
      warnPod: (pod, reason, { message, annotations }) => events.record(pod, "Warning", reason, message, undefined, annotations),
    });
    this.#shutdown = new NodeShutdown({
      clock,
      logger,
      periods: config.shutdown,
      pods: () => this.workers.all(),
      onChange: () => this.#nodeReporter.wake(),
    });
    this.#volumes = new VolumeUses(ports.volumes, {
      clock,
      skipsAttach: config.skipsFolderAttach === true,
      node: () => this.#nodeReporter.node,
      onChange: () => this.#nodeReporter.wake(),
      retry: (uid) => this.workers.get(uid)?.retry(),
    });
    if (ports.attachedVolumes !== undefined) ports.attachedVolumes.onChange = () => this.#nodeReporter.wake();
    if (ports.devices !== undefined)
      ports.devices.onChange = () => {
        this.#nodeReporter.wake();
        for (const worker of this.workers.all()) worker.onVerdict();
      };
    this.probes = createPodProbes({
      probe: ports.probe,
      clock,
      random,
      logger,
      observer,
      worker: (uid) => this.workers.get(uid),
      nodeIP: config.nodeIPs[0],
      onChange: (uid) => this.workers.get(uid)?.onVerdict(),
      warn: (pod, reason, message, name) => events.record(pod, "Warning", reason, message, name),
    });
    const podPorts = nodePodPorts(config, ports, {
      volumes: this.#volumes,
      probes: this.probes,
      events,
      reporter: this.#reporter,
      health: this.health,
      facts: this.facts,
      onSynced: (operation) => {
        this.#pressure.wake();
        if (operation === "kill") this.#intake.wake();
      },
    });
    this.workers = new PodWorkers(podPorts, () => ({
      node: this.#nodeReporter.node ?? { metadata: { name: config.nodeName, labels: { ...nodeLabels(this.facts), ...config.nodeLabels } } },
      allocatable: allocatableAmounts(this.facts),
      maxPods: config.maxPods,
      memoryPressure: this.#pressure.has("MemoryPressure"),
      diskPressure: this.#pressure.has("DiskPressure"),
      pidPressure: this.#pressure.has("PIDPressure"),
      isShuttingDown: this.#shutdown.hasBegun,
      assignCPUs: ports.cpus && ((pod, others) => ports.cpus?.admit(pod, others, this.workers.unmet())),
      giveMemory: ports.memory && ((pod, others) => ports.memory?.admit(pod, others, this.workers.unmet())),
      allowedUnsafeSysctls: config.allowedUnsafeSysctls,
      hasAppArmor: ports.hasAppArmor,
      hasStrictGroups: this.health.features.supplementalGroupsPolicy === true,
    }));
    const { workers, systemPods } = this;
    const { leftoversMs } = config.checks;
    this.#intake = new PodIntake(ports, { workers, systemPods, mirrors: this.#mirrors, reporter: this.#reporter, leftoversMs });
  }

  /** Resolves before the node is ready: readiness is reported as it comes. */
  async start(): Promise<void> {
    const { observer, view, logger } = this.ports;
    await this.#volumes.recall();
    await this.health.check();
    await observer.start(this.#tasks, (uid) => {
      this.workers.onRuntimeChanged(uid);
      this.#intake.wake();
    });
    this.health.start(this.#tasks);
    this.#nodeReporter.start(this.#tasks);
    this.#pressure.start(this.#tasks);
    const onNode = (node: corev1.Node): void => this.#onNode(node);
    const onDelete = (): void => this.#nodeReporter.onNode(undefined);
    this.#detach = view.nodes.addHandler({ onAdd: onNode, onUpdate: (_, node) => onNode(node), onDelete });
    this.#tasks.run("pods", (signal) => this.#intake.run(this.#tasks, signal));
    this.#tasks.run("images", (signal) => this.#images.run(signal));
    logger.info("Kubelet started", { node: this.config.nodeName, runtime: this.health.nodeVersion });
  }

  /** Resolves when a background loop failed by a bug. */
  get failed(): Promise<Error> {
    return Promise.race([this.#tasks.failed, this.ports.view.failed]);
  }

  get facts(): NodeFacts {
    return {
      ...this.ports.facts,
      devices: this.ports.devices?.amounts(),
      kubeletVersion: emulatedVersion(),
      containerRuntimeVersion: this.health.nodeVersion,
    };
  }

  /** Starts a graceful node shutdown. Resolves when all pods have terminated or their grace periods have expired. */
  async shutDown(): Promise<void> {
    await this.#shutdown.begin();
    // What became of the pods is the last word of this node.
    const { clock } = this.ports;
    await Promise.race([Promise.all([this.#reporter.settled(), this.#volumes.whenReleased(finalStatusMs)]), delay(clock, finalStatusMs)]);
  }

  /** The pods this node is to run, with the newest status known here. */
  pods(): corev1.Pod[] {
    const pods = [...this.workers.all().map(({ pod }) => pod), ...this.workers.rejected.values(), ...(this.systemPods?.pods ?? [])];
    return pods.map((pod) => ({ ...pod, status: this.#reporter.get(podUID(pod)) ?? pod.status ?? {} }));
  }

  close(): Promise<void> {
    this.#closed ??= (async () => {
      this.#detach?.();
      this.#intake.close();
      await this.#tasks.close();
      this.probes.close();
      await this.workers.close();
      await this.#reporter.close();
      await this.#events.close();
    })();
    return this.#closed;
  }

  #onNode(node: corev1.Node): void {
    this.#nodeReporter.onNode(node);
    this.#volumes.onNode();
    // A mirror pod needs the node's UID.
    this.#mirrors.wake();
    const podCIDR = (node.spec?.podCIDRs ?? [node.spec?.podCIDR ?? ""]).join(",");
    if (podCIDR === this.#podCIDR || podCIDR === "") return;
    this.#podCIDR = podCIDR;
    // The health check also sends the pod CIDR to the runtime.
    this.#tasks.run("pod CIDR", (signal) => this.health.check(signal));
  }

  #onRuntimeHealth(): void {
    this.#nodeReporter.wake();
    for (const worker of this.workers.all()) worker.retry();
  }

  /** The pod as the api-server last showed it; a static one by its mirror. */
  #lookup(pod: corev1.Pod): corev1.Pod | undefined {
    if (isStaticPod(pod)) return this.#mirrors.of(pod);
    const seen = this.ports.view.pods.get(pod.metadata?.namespace, pod.metadata?.name ?? "");
    return seen?.metadata?.uid === pod.metadata?.uid ? seen : undefined;
  }

  #nodeHealth(): NodeHealth {
    return {
      notReady: [...this.health.problems(), ...(this.#shutdown.hasBegun ? ["node is shutting down"] : [])],
      limits: this.health.limits,
      memoryPressure: this.#pressure.has("MemoryPressure"),
      diskPressure: this.#pressure.has("DiskPressure"),
      pidPressure: this.#pressure.has("PIDPressure"),
      images: this.#images.images,
      runtimeHandlers: this.health.handlers,
      features: this.health.features,
      volumesInUse: [...(this.ports.attachedVolumes?.inUse ?? []), ...this.#volumes.inUse],
    };
  }
}
