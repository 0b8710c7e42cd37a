// The kubelet on a real host, with its disk, its cgroups and a CRI socket.

import { mkdir, readFile } from "node:fs/promises";
import { type Clock, emulatedVersion, type Logger, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, referenceTo } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { Registry } from "prom-client";
import { Kubelet } from "../assembly.js";
import { CgroupTree } from "../cgroups/drivers/cgroup-tree.js";
import { chooseCgroupDriver } from "../cgroups/drivers/choose-driver.js";
import { type ClusterView, watchCluster } from "../cluster-view.js";
import type { KubeletConfig } from "../config/config.js";
import { CPUManager } from "../cpu-manager/cpu-manager.js";
import { CRIClient } from "../cri/drivers/cri-client.js";
import { PodObserver } from "../cri/drivers/pod-observer.js";
import { openCredentialPrograms } from "../images/drivers/credential-plugins.js";
import { askForPreloadedImages } from "../images/drivers/preloaded-images.js";
import { PullRecordStore } from "../images/drivers/pull-record-store.js";
import { openRestoredImages } from "../images/drivers/restored-images.js";
import type { KubeletPorts } from "../kubelet-ports.js";
import { rotateLogsLoop } from "../logs/drivers/log-rotation.js";
import { MemoryManager } from "../memory-manager/memory-manager.js";
import { KubeletMetrics } from "../metrics/drivers/kubelet-metrics.js";
import { allocatableAmounts } from "../node/core/node-status.js";
import { openCPUStore, readCPUs } from "../node/drivers/cpus.js";
import { enforcesAppArmor, readSwapBytes } from "../node/drivers/host-info.js";
import { hostMeter } from "../node/drivers/host-meter.js";
import { openMemoryStore, readMemoryNodes } from "../node/drivers/memory-nodes.js";
import { checkResolvConf, readNodeDNS, readNodeFacts } from "../node/drivers/node-facts.js";
import { ObjectSource } from "../objects/object-source.js";
import { TokenSource } from "../objects/token-source.js";
import { connectCSI } from "../plugins/drivers/csi-client.js";
import { openHostDevices } from "../plugins/drivers/host-devices.js";
import { openPluginSockets } from "../plugins/drivers/plugin-sockets.js";
import { PluginRegistry } from "../plugins/plugin-registry.js";
import { openPodFiles, removeDeadLogLinks } from "../pods/drivers/pod-files.js";
import { StaticPods } from "../pods/drivers/static-pods.js";
import { UserRanges } from "../pods/drivers/user-ranges.js";
import { hostNetwork } from "../probes/drivers/host-network.js";
import { runProbe } from "../probes/handlers.js";
import { getHTTP } from "../probes/http-get.js";
import type { VolumeUsage } from "../stats/core/usage.js";

import { volumeMeter } from "../stats/drivers/volume-usage.js";
import { connectSystemPods } from "../system-pods/drivers/lab-socket.js";
import type { ExpansionPorts } from "../volumes/claim-expansion.js";
import { volumePlugin } from "../volumes/core/plan.js";
import { CSIVolumes } from "../volumes/csi/csi-volumes.js";
import { StorageDrivers } from "../volumes/csi/storage-drivers.js";
import { refreshVolumeLimits } from "../volumes/csi/volume-limits.js";
import { openCSIDisk } from "../volumes/drivers/csi-disk.js";
import { openVolumeDisk } from "../volumes/drivers/volume-disk.js";

import { PodVolumes } from "../volumes/pod-volumes.js";

export interface KubeletDependencies {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Gets the kubelet_* series. */
  readonly metrics?: Registry;
}

export interface HostKubelet {
  readonly kubelet: Kubelet;
  readonly cri: CRIClient;
  readonly observer: PodObserver;
  /** Undefined: this node manages no cgroups. */
  readonly cgroups: CgroupTree | undefined;
  readonly volumeUsage: (pod: corev1.Pod) => Promise<readonly VolumeUsage[]>;
  /** Resolves when a background loop failed by a bug. */
  readonly failed: Promise<Error>;
  /** Containers run on. */
  close(): Promise<void>;
}

/** Resolves before the node is ready: readiness is reported as it comes. */
export async function startKubelet(config: KubeletConfig, dependencies: KubeletDependencies): Promise<HostKubelet> {
  const { client, clock, random, logger } = dependencies;
  checkResolvConf(config.resolvConf);
  // Drivers' pods mount `plugins` as a host path that must be there.
  const ownDirectories = ["", "/pods", "/plugins"].map((name) => `${config.rootDirectory}${name}`);
  for (const directory of [...ownDirectories, config.podLogRoot, config.containerLogRoot])
    await mkdir(directory, { recursive: true, mode: 0o750 });
  const facts = await readNodeFacts(config);
  const hasAppArmor = await enforcesAppArmor();
  const metrics = new KubeletMetrics(dependencies.metrics ?? new Registry());
  const cri = new CRIClient(config.containerRuntimeEndpoint, (...call) => metrics.onRuntimeCall(...call));
  const cgroups = await openCgroups(config, { facts, cri, clock, logger });
  const observer = new PodObserver({ cri, clock, logger, onListed: (...times) => metrics.onListed(...times) });
  const view: ClusterView = watchCluster(config.nodeName, { client, clock, random, logger });
  const objects = new ObjectSource(client, clock);
  const tokens = new TokenSource({ client, clock, random });
  const { rootDirectory, podLogRoot, containerLogRoot, nodeName } = config;
  const storageDrivers = new StorageDrivers({ client, nodeName, connect: connectCSI });
  const tasks = new TaskGroup();
  const csi = new CSIVolumes({
    nodeName,
    client,
    clock,
    logger,
    tasks,
    objects,
    tokens,
    drivers: storageDrivers,
    disk: openCSIDisk(rootDirectory, nodeName),
  });
  await csi.recall();
  const isStopping = (uid: string): boolean => (kubelet.workers.get(uid)?.stage ?? "running") !== "running";
  const devices = openHostDevices(rootDirectory, { client, clock, logger, nodeName }, isStopping);
  const plugins = new PluginRegistry({
    sockets: await openPluginSockets(`${rootDirectory}/plugins_registry`),
    kinds: { CSIPlugin: storageDrivers, ...devices.kinds },
    clock,
    logger,
  });
  const record: ExpansionPorts["record"] = (kind, object, ...event) =>
    kubelet.podEvents.recorder.event(referenceTo(object, { apiVersion: "v1", kind }), ...event);
  const volumes = new PodVolumes(openVolumeDisk(rootDirectory, { objects, tokens, client, clock, logger, record, csi }), (plugin) =>
    metrics.onVolumeSetUp(plugin),
  );
  const { all: volumeUsage, claims: claimUsage, ephemeral: ephemeralVolumes } = volumeMeter(volumes, csi, clock);
  const programs = config.credentialPrograms && openCredentialPrograms(config.credentialPrograms, { clock, logger });
  const kubelet: Kubelet = new Kubelet(config, {
    client,
    clock,
    random,
    logger,
    view,
    cri,
    observer,
    objects,
    tokens,
    cgroups,
    facts,
    hasAppArmor,
    getHTTP: (...call) => getHTTP(hostNetwork, ...call),
    volumes,
    files: openPodFiles({ rootDirectory, podLogRoot, containerLogRoot, logger }),
    users: new UserRanges(`${rootDirectory}/pods`),
    pullRecords: new PullRecordStore(rootDirectory),
    findPreloaded: config.preloadedImagesURL === undefined ? undefined : askForPreloadedImages(config.preloadedImagesURL, logger),
    takeRestored: openRestoredImages(rootDirectory),
    nodeCredentials: async (image) => [
      ...((await programs?.configsFor(image)) ?? []),
      // Read for each pull, because credentials expire.
      ...(await readFile(`${rootDirectory}/config.json`, "utf8").then(
        (text) => [text],
        () => [],
      )),
    ],
    killsWholeOnOOM: !config.singleProcessOOMKill && cgroups?.hasSetting("memory.oom.group") === true,
    swapBytes: await readSwapBytes(cgroups?.hasSetting("memory.swap.max") === true, config.hasLimitedSwap, logger),
    cpus:
      config.exclusiveCPUs &&
      new CPUManager(
        { ...config.exclusiveCPUs, cpus: readCPUs(), store: openCPUStore(rootDirectory) },
        {
          cri,
          clock,
          logger,
          pods: () => kubelet.workers.active(),
          unmet: () => kubelet.workers.unmet(),
          runtimeOf: (uid) => observer.get(uid),
        },
      ),
    memory:
      config.reservedMemory && new MemoryManager(readMemoryNodes(facts.memoryBytes), config.reservedMemory, openMemoryStore(rootDirectory)),
    probe: (probe, target, timeoutMs) => runProbe(hostNetwork, cri, probe, target, timeoutMs),
    staticPods: new StaticPods({ path: config.podManifestPath, intervalMs: config.fileCheckMs, nodeName: config.nodeName, clock, logger }),
    syncSystemPods: connectSystemPods(),
    meter: hostMeter(
      { rootDirectory, memoryBytes: facts.memoryBytes, clock },
      { cri, pods: () => kubelet.pods(), runtimeOf: (uid) => observer.get(uid), groups: cgroups },
      ephemeralVolumes,
    ),
    attachedVolumes: csi,
    devices: devices.port,
    nodeDNS: () => readNodeDNS(config.resolvConf),
    onContainerEnded: (container) => metrics.onContainerEnded(container),
    onPodStarted: (seconds) => metrics.onPodStarted(seconds),
    onEvicted: (signal) => metrics.onEvicted(signal),
    onSynced: (...synced) => metrics.onPodSynced(...synced),
  });
  metrics.show({
    nodeName: config.nodeName,
    version: emulatedVersion(),
    pods: () => observer.all(),
    desiredPods: () => kubelet.workers.all().length,
    volumes: () =>
      kubelet.workers.all().flatMap(({ pod, stage }) =>
        (stage === "stopped" ? [] : (pod.spec?.volumes ?? [])).map((volume) => ({
          plugin: volumePlugin(volume) ?? "unknown",
          isReady: volumes.isReady(pod.metadata?.uid ?? "", volume.name),
        })),
      ),
    lastListSeconds: () => {
      const { lastListMs } = observer;
      return lastListMs === undefined ? undefined : (clock.wallMs() - clock.monotonicMs() + lastListMs) / 1000;
    },
  });
  if (cgroups !== undefined) {
    const node = { kind: "Node", apiVersion: "v1", name: nodeName, uid: nodeName };
    kubelet.podEvents.recorder.event(node, "Normal", "NodeAllocatableEnforced", "Updated Node Allocatable limit across pods");
  }
  metrics.showVolumes(async () => (await Promise.all(kubelet.pods().map(claimUsage))).flat());
  const close = async (): Promise<void> => {
    await tasks.close();
    await kubelet.close();
    await view.close();
    storageDrivers.close();
    devices.close();
    cri.close();
  };
  try {
    await kubelet.start();
  } catch (error) {
    await close();
    throw error;
  }
  plugins.start(tasks);
  devices.start(tasks);
  tasks.run("volume limits", (signal) => refreshVolumeLimits({ drivers: storageDrivers, objects, clock, logger }, signal));
  tasks.run("dangling log symlinks", () =>
    removeDeadLogLinks(containerLogRoot).catch((error: unknown) => logger.warn("Failed to remove dangling log symlinks", { error })),
  );
  tasks.run("log rotation", (signal) =>
    rotateLogsLoop(
      {
        clock,
        logger,
        containers: () => observer.all().flatMap((pod) => pod.containers),
        reopen: (id, signal) => cri.reopenContainerLog(id, { signal }),
        ...config.logRotation,
      },
      signal,
    ),
  );
  return { kubelet, cri, observer, cgroups, volumeUsage, failed: Promise.race([kubelet.failed, tasks.failed]), close };
}

/** Undefined where this node is to manage none, or cannot. */
async function openCgroups(
  config: KubeletConfig,
  ports: { readonly facts: KubeletPorts["facts"]; readonly cri: CRIClient; readonly clock: Clock; readonly logger: Logger },
): Promise<CgroupTree | undefined> {
  const { facts, logger } = ports;
  const cgroups = await CgroupTree.open(await chooseCgroupDriver(config.cgroupDriver, ports), logger);
  if (!config.cgroupsPerQOS || !cgroups.isWritable) {
    logger.warn("Pods run without resource limits: no cgroup is writable");
    return undefined;
  }
  const amounts = allocatableAmounts(facts);
  await cgroups.prepareRoot({ milliCPU: amounts["cpu"] ?? 0, memoryBytes: amounts["memory"] ?? 0 });
  return cgroups;
}
