// The kubelet, assembled from ports: those of a real host (drivers/host-kubelet.ts) or those of a fake node (@lenj/fake-nodes).
//
// Owns:  the pods' workers, probes and statuses, the node's own reports; close() ends them and leaves all containers running.
// Not:   the ports, which their maker closes.
import { type Clock, compareStrings, delay, emulatedVersion, type Logger, Notifier, pause, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, EventSink } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { ClusterView } from "./cluster-view.js";
import type { KubeletConfig } from "./config/config.js";
import type { CPUManager } from "./cpu-manager/cpu-manager.js";
import type { ContainerRuntime, ImageService, RuntimeControl, RuntimeObserver } from "./cri/container-runtime.js";
import { NodePressure, type NodePressureOptions } from "./eviction/node-pressure.js";
import { defaultImageGCPolicy } from "./images/core/image-gc.js";
import { ImageCollector } from "./images/image-collector.js";
import { ImageList } from "./images/image-list.js";
import { type FindPreloaded, ImagePuller, type PullRecords, type TakeRestored } from "./images/image-puller.js";
import type { MemoryManager } from "./memory-manager/memory-manager.js";
import { allocatable, allocatableAmounts, type NodeFacts, type NodeHealth, nodeLabels } from "./node/core/node-status.js";
import type { NodeMeter } from "./node/node-meter.js";
import { NodeReporter } from "./node/node-reporter.js";
import { NodeShutdown } from "./node/node-shutdown.js";
import { RuntimeHealth } from "./node/runtime-health.js";
import { isMirrorPod, isStaticPod, podUID } from "./pods/core/identity.js";
import { isMirrorOf, withMirrorStatus } from "./pods/core/static-pod.js";
import { MirrorPods } from "./pods/mirror-pods.js";
import { PodEvents } from "./pods/pod-events.js";
import type { APIObjects, PodPorts } from "./pods/pod-ports.js";
import { PodWorkers } from "./pods/pod-workers.js";
import { StatusReporter, type StatusReporterOptions } from "./pods/status-reporter.js";
import { createPodProbes } from "./probes/pod-probes.js";
import type { ProbeSet } from "./probes/probe-set.js";
import type { Prober } from "./probes/prober.js";
import { type SyncSystemPods, SystemPods } from "./system-pods/system-pods.js";
import { VolumeUses } from "./volumes/volume-uses.js";

type Shared = Pick<PodPorts, "volumes" | "devices" | "files" | "tokens" | "cgroups" | "users" | "getHTTP" | "nodeDNS" | "onSynced">;

export interface KubeletPorts
  extends Shared,
    Pick<StatusReporterOptions, "onContainerEnded" | "onPodStarted">,
    Pick<NodePressureOptions, "onEvicted"> {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly view: ClusterView;
  readonly cri: ContainerRuntime & ImageService & RuntimeControl;
  readonly observer: ObservedRuntime;
  readonly objects: APIObjects;
  readonly pullRecords: PullRecords;
  /** For registries, by image, as texts of docker config files; undefined: the node has none. */
  readonly nodeCredentials?: ((image: string) => Promise<readonly string[]>) | undefined;
  /** Undefined: the node has only the images that its runtime lists. */
  readonly findPreloaded?: FindPreloaded | undefined;
  readonly takeRestored?: TakeRestored | undefined;
  /** Of which containers have a part each; undefined: as the runtime has it. */
  readonly swapBytes?: number | undefined;
  /** A container that runs out of memory loses all its processes, not only the largest. */
  readonly killsWholeOnOOM?: boolean | undefined;
  /** Undefined: all containers share all CPUs. */
  readonly cpus?: CPUManager | undefined;
  /** Undefined: the kernel decides from which memory nodes containers have their memory. */
  readonly memory?: MemoryManager | undefined;
  readonly probe: Prober;
  readonly staticPods: StaticPodSource;
  /** Undefined: the node has no system pods. */
  readonly syncSystemPods?: SyncSystemPods | undefined;
  /** The measured properties of the host. */
  readonly facts: Omit<NodeFacts, "containerRuntimeVersion" | "kubeletVersion">;
  readonly meter: NodeMeter;
  /** The kernel enforces AppArmor profiles. */
  readonly hasAppArmor: boolean;
  /** Attached volumes that pods of the node use; absent: it has none. */
  readonly attachedVolumes?: { readonly inUse: readonly string[]; onChange: () => void };
}

export interface ObservedRuntime extends RuntimeObserver {
  /** Lists all pods, then keeps observing until the tasks stop. Resolves after the first list, even if that failed. */
  start(tasks: TaskGroup, onChange: (uid: string) => void): Promise<void>;
}

export interface StaticPodSource {
  /** They were read at least once, or there are none to read. */
  readonly hasSynced: boolean;
  /** As their files have them; of one name the first counts. */
  all(): readonly corev1.Pod[];
  start(tasks: TaskGroup, handler: { onPod(pod: corev1.Pod): void; onGone(uid: string): void }): void;
}

/** Between news of the pods and looking for what they left. */
const tidyAfterMs = 2_000;
/** How long static pods wait for the status in their mirror pods. It must be short: the api-server may itself be a static pod. */
const mirrorsAwaitedMs = 2_000;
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
  readonly #changed = new Notifier();
  readonly health: RuntimeHealth;
  readonly probes: ProbeSet;
  readonly podEvents: PodEvents;
  readonly workers: PodWorkers;
  readonly systemPods?: SystemPods | undefined;
  /** Handlers at the view, which may live on. */
  readonly #detach: (() => void)[] = [];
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
      warnPod: (pod, reason, message) => events.record(pod, "Warning", reason, message),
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
    this.workers = new PodWorkers(this.#podPorts(events), () => ({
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
  }

  /** Resolves before the node is ready: readiness is reported as it comes. */
  async start(): Promise<void> {
    const { observer, logger } = this.ports;
    await this.#volumes.recall();
    await this.health.check();
    await observer.start(this.#tasks, (uid) => {
      this.workers.onRuntimeChanged(uid);
      this.#changed.notify();
    });
    this.health.start(this.#tasks);
    this.#nodeReporter.start(this.#tasks);
    this.#pressure.start(this.#tasks);
    this.#tasks.run("pods", (signal) => this.#watch(signal));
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
      for (const detach of this.#detach) detach();
      await this.#tasks.close();
      this.probes.close();
      await this.workers.close();
      await this.#reporter.close();
      await this.#events.close();
    })();
    return this.#closed;
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { view, observer, staticPods, clock, logger } = this.ports;
    const onNode = (node: corev1.Node): void => this.#onNode(node);
    this.#detach.push(
      view.nodes.addHandler({
        onAdd: onNode,
        onUpdate: (_, node) => onNode(node),
        onDelete: () => this.#nodeReporter.onNode(undefined),
      }),
    );
    // What runs here must be known before pods are judged (admission, leftovers).
    while (observer.lastListMs === undefined) await delay(clock, 100, signal);
    this.ports.cpus?.start(this.#tasks);
    let hasPods = false;
    const answered = new Notifier();
    this.#tasks.run("pods of the api-server", async () => {
      await view.whenSynced(signal);
      // If not all pods fit, the oldest stay.
      const createdAt = (pod: corev1.Pod): string => pod.metadata?.creationTimestamp ?? "";
      for (const pod of [...view.pods.list()].sort((a, b) => compareStrings(createdAt(a), createdAt(b)))) this.#onPod(pod);
      this.#detach.push(
        view.pods.addHandler({
          onAdd: (pod) => this.#onPod(pod),
          onUpdate: (_, pod) => this.#onPod(pod),
          onDelete: (pod) => this.#onPodGone(pod),
        }),
      );
      // The mirror of a static pod that is not known yet would be deleted.
      if (this.systemPods === undefined) this.#mirrors.start(this.#tasks);
      else this.systemPods.start(this.#tasks, () => this.#mirrors.start(this.#tasks));
      hasPods = true;
      answered.notify();
      this.#changed.notify();
    });
    await answered.wait(clock, mirrorsAwaitedMs, signal);
    signal.throwIfAborted();
    staticPods.start(this.#tasks, {
      onPod: (pod) => {
        this.#mirrors.wake();
        this.workers.onStaticPod(withMirrorStatus(pod, this.#mirrors.of(pod)));
      },
      onGone: (uid) => {
        this.#mirrors.wake();
        this.workers.onGone(uid);
        this.#changed.notify();
      },
    });
    while (!signal.aborted) {
      if (staticPods.hasSynced)
        await this.workers
          .housekeep(hasPods, signal)
          .catch((error: unknown) => logger.warn("Housekeeping failed", { error: (error as Error).message }));
      await this.#changed.wait(clock, this.config.checks.leftoversMs, signal);
      await pause(clock, tidyAfterMs, signal);
    }
  }

  #onPod(pod: corev1.Pod): void {
    if (isMirrorPod(pod)) {
      this.#onMirror(pod);
      return;
    }
    this.#reporter.onPod(pod);
    if (this.workers.get(podUID(pod)) !== undefined || this.systemPods?.onPod(pod) !== true) this.workers.onPod(pod);
  }

  #onPodGone(pod: corev1.Pod): void {
    if (isMirrorPod(pod)) this.#mirrors.onGone(pod);
    else this.workers.onGone(podUID(pod));
    this.systemPods?.onGone(podUID(pod));
    this.#changed.notify();
  }

  #onMirror(mirror: corev1.Pod): void {
    this.#mirrors.onMirror(mirror);
    const system = this.systemPods?.pods.find((own) => isMirrorOf(mirror, own));
    if (system !== undefined) this.#reporter.onPod(mirror, podUID(system));
    // One that still stops has left its file; one that was refused has no worker.
    const pod = [...this.workers.all().map((worker) => worker.pod), ...this.ports.staticPods.all()].find((own) => isMirrorOf(mirror, own));
    if (pod === undefined) return;
    this.#reporter.onPod(mirror, podUID(pod));
    this.workers.onPod(withMirrorStatus(pod, mirror));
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

  #podPorts(events: PodEvents): PodPorts {
    const { config, ports } = this;
    const { clock, random, cri, objects, view } = ports;
    return {
      ...ports,
      volumes: this.#volumes,
      images: new ImagePuller({
        cri,
        clock,
        random,
        objects,
        serialize: config.serializeImagePulls,
        records: ports.pullRecords,
        nodeCredentials: ports.nodeCredentials,
        findPreloaded: ports.findPreloaded,
        takeRestored: ports.takeRestored,
      }),
      probes: this.probes,
      events,
      reporter: this.#reporter,
      settings: {
        nodeName: config.nodeName,
        nodeIPs: config.nodeIPs,
        clusterDNS: config.clusterDNS,
        clusterDomain: config.clusterDomain,
        podLogRoot: config.podLogRoot,
        podPidsMax: config.podPidsMax,
        memoryCapacityBytes: ports.facts.memoryBytes,
        swapBytes: ports.swapBytes,
        killsWholeOnOOM: ports.killsWholeOnOOM,
        seccomp: { root: `${config.rootDirectory}/seccomp`, byDefault: config.seccompDefault ? "RuntimeDefault" : "Unconfined" },
        allocatable: allocatable(this.facts),
        syncIntervalMs: config.syncMs,
      },
      runtimeName: () => this.health.name,
      services: () => view.services.list(),
      networkProblem: () => this.health.networkProblem,
      limitsProblem: () => this.health.limits?.find(({ type }) => type === "ResourceLimitsAvailable")?.message,
      onSynced: (operation, seconds) => {
        ports.onSynced?.(operation, seconds);
        this.#pressure.wake();
        if (operation === "kill") this.#changed.notify();
      },
      runtimeFeatures: (name) => this.health.handlers.find((handler) => (handler.name ?? "") === name)?.features ?? {},
      runtimeHandler: (name) => (name === undefined || name === "" ? "" : view.runtimeClasses.get(undefined, name)?.handler),
    };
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
