// The kubelet's effective configuration, computed once from flags, the KubeletConfiguration file and the host.
import { parseDuration } from "@lenj/component-base";
import type { corev1 } from "@lenj/proto/k8s";
import { defaultNodeIPs } from "#host-identity";
import { milliUnits, wholeUnits } from "../cgroups/core/amount.js";
import type { CgroupDriver } from "../cgroups/core/cgroup.js";
import { parseCPUSet } from "../cpu-manager/core/cpu-set.js";
import type { SoftEviction } from "../eviction/core/eviction.js";
import { type EvictionThresholds, parseThresholds } from "../eviction/core/thresholds.js";
import { type MemoryReservation, parseReservedMemory } from "../memory-manager/core/reserved-memory.js";
import { periodsOf, type ShutdownPeriod } from "../node/core/shutdown.js";
import { type KubeletOptions, nodeName, parseTaint } from "../options.js";

export interface KubeletConfig {
  readonly nodeName: string;
  /** Addresses of the node, primary first. */
  readonly nodeIPs: readonly string[];
  readonly rootDirectory: string;
  readonly podLogRoot: string;
  readonly containerLogRoot: string;
  readonly containerRuntimeEndpoint: string;
  readonly address: string;
  readonly port: number;
  readonly clusterDNS: readonly string[];
  readonly clusterDomain: string;
  readonly resolvConf: string;
  readonly podManifestPath: string;
  readonly fileCheckMs: number;
  readonly maxPods: number;
  readonly podPidsMax: number | undefined;
  readonly nodeLabels: Readonly<Record<string, string>>;
  readonly taints: readonly corev1.Taint[];
  readonly registerNode: boolean;
  readonly registerSchedulable: boolean;
  readonly nodeStatusUpdateMs: number;
  readonly nodeStatusReportMs: number;
  readonly nodeLeaseSeconds: number;
  readonly syncMs: number;
  readonly serializeImagePulls: boolean;
  readonly cgroupsPerQOS: boolean;
  /** What counts where the runtime does not say. */
  readonly cgroupDriver: CgroupDriver;
  readonly reserved: { readonly milliCPU: number; readonly memoryBytes: number; readonly storageBytes: number };
  readonly imageGC: { readonly highThresholdPercent: number; readonly lowThresholdPercent: number };
  readonly logRotation: { readonly maxBytes: number; readonly maxFiles: number };
  readonly eviction: EvictionThresholds;
  readonly softEviction: SoftEviction;
  /** How long the node keeps a pressure condition after it was last observed. */
  readonly pressureTransitionMs: number;
  /** Undefined: all containers share all CPUs. */
  readonly exclusiveCPUs: { readonly reserved: number | readonly number[]; readonly reconcileMs: number } | undefined;
  /** Undefined: the kernel decides from which memory nodes containers have their memory. */
  readonly reservedMemory: readonly MemoryReservation[] | undefined;
  readonly hasLimitedSwap: boolean;
  readonly singleProcessOOMKill: boolean;
  readonly credentialPrograms: { readonly file: string; readonly directory: string } | undefined;
  readonly preloadedImagesURL?: string | undefined;
  /** The cluster's controller manager does not attach the volumes of Lenj's provisioner. */
  readonly skipsFolderAttach?: boolean;
  /** When the node goes down; empty: pods are not ended. */
  readonly shutdown: readonly ShutdownPeriod[];
  readonly allowedUnsafeSysctls: readonly string[];
  /** Containers that name no seccomp profile get the runtime's default one. */
  readonly seccompDefault: boolean;
  readonly checks: RegularChecks;
}

/** Polling intervals. Undefined disables polling, for a source that reports every change. */
export interface RegularChecks {
  /** Whether the runtime can work. */
  readonly runtimeMs: number | undefined;
  /** Which images are here. */
  readonly imagesMs: number;
  /** What is left of the node's memory and disk. */
  readonly pressureMs: number | undefined;
  /** What pods left behind. */
  readonly leftoversMs: number | undefined;
}

const regularChecks: RegularChecks = { runtimeMs: 5_000, imagesMs: 30_000, pressureMs: 10_000, leftoversMs: 0 };

export function decideConfig(options: KubeletOptions): KubeletConfig {
  const reserved = [options.kubeReserved, options.systemReserved];
  const sum = (read: (reserved: Readonly<Record<string, string>>) => number): number =>
    reserved.reduce((total, entry) => total + read(entry), 0);
  return Object.freeze({
    nodeName: nodeName(options),
    nodeIPs: options.nodeIp === "" ? defaultNodeIPs() : options.nodeIp.split(",").map((ip) => ip.trim()),
    rootDirectory: options.rootDir,
    podLogRoot: options.podLogDir,
    containerLogRoot: options.containerLogDir,
    containerRuntimeEndpoint: options.containerRuntimeEndpoint,
    address: options.address,
    port: options.port,
    clusterDNS: options.clusterDns,
    clusterDomain: options.clusterDomain,
    resolvConf: options.resolvConf,
    podManifestPath: options.podManifestPath,
    fileCheckMs: options.fileCheckFrequency,
    maxPods: options.maxPods,
    podPidsMax: options.podMaxPids > 0 ? options.podMaxPids : undefined,
    nodeLabels: options.nodeLabels,
    taints: options.registerWithTaints.flatMap((text) => {
      const taint = parseTaint(text);
      return taint === undefined ? [] : [taint];
    }),
    registerNode: options.registerNode,
    registerSchedulable: options.registerSchedulable,
    nodeStatusUpdateMs: options.nodeStatusUpdateFrequency,
    nodeStatusReportMs: options.nodeStatusReportFrequency,
    nodeLeaseSeconds: options.nodeLeaseDurationSeconds,
    syncMs: options.syncFrequency,
    serializeImagePulls: options.serializeImagePulls,
    cgroupsPerQOS: options.cgroupsPerQos,
    cgroupDriver: options.cgroupDriver as CgroupDriver,
    reserved: {
      // As upstream, a set of CPUs replaces both reservations.
      milliCPU: options.reservedCpus === "" ? sum((entry) => milliUnits(entry["cpu"])) : parseCPUSet(options.reservedCpus).length * 1_000,
      memoryBytes: sum((entry) => wholeUnits(entry["memory"])),
      storageBytes: sum((entry) => wholeUnits(entry["ephemeral-storage"])),
    },
    imageGC: { highThresholdPercent: options.imageGcHighThreshold, lowThresholdPercent: options.imageGcLowThreshold },
    logRotation: { maxBytes: wholeUnits(options.containerLogMaxSize), maxFiles: options.containerLogMaxFiles },
    eviction: parseThresholds(options.evictionHard),
    softEviction: {
      thresholds: parseThresholds(options.evictionSoft),
      graceMs: {
        memory: softGraceMs(options, "memory.available"),
        "ephemeral-storage": softGraceMs(options, "nodefs.available"),
        inodes: softGraceMs(options, "nodefs.inodesFree"),
        pids: softGraceMs(options, "pid.available"),
      },
      podGraceSecondsMax: options.evictionMaxPodGracePeriod,
    },
    pressureTransitionMs: options.evictionPressureTransitionPeriod,
    exclusiveCPUs: options.cpuManagerPolicy === "static" ? exclusiveCPUs(options) : undefined,
    reservedMemory: options.memoryManagerPolicy === "Static" ? parseReservedMemory(options.reservedMemory) : undefined,
    credentialPrograms:
      options.imageCredentialProviderConfig === ""
        ? undefined
        : { file: options.imageCredentialProviderConfig, directory: options.imageCredentialProviderBinDir },
    skipsFolderAttach: options.skipFolderAttach,
    preloadedImagesURL: options.preloadedImagesUrl === "" ? undefined : options.preloadedImagesUrl,
    singleProcessOOMKill: options.singleProcessOomKill,
    hasLimitedSwap: options.memorySwapBehavior === "LimitedSwap",
    shutdown: shutdownPeriods(options),
    allowedUnsafeSysctls: options.allowedUnsafeSysctls,
    seccompDefault: options.seccompDefault,
    checks: regularChecks,
  });
}

function exclusiveCPUs(options: KubeletOptions): KubeletConfig["exclusiveCPUs"] {
  const milliCPU = milliUnits(options.kubeReserved["cpu"]) + milliUnits(options.systemReserved["cpu"]);
  const reserved = options.reservedCpus === "" ? Math.ceil(milliCPU / 1_000) : parseCPUSet(options.reservedCpus);
  return { reserved, reconcileMs: options.cpuManagerReconcilePeriod };
}

function shutdownPeriods(options: KubeletOptions): ShutdownPeriod[] {
  const byPriority = Object.entries(options.shutdownGracePeriodByPodPriority);
  if (byPriority.length > 0)
    return byPriority.map(([priority, seconds]) => ({ priority: Number(priority), graceSeconds: Number(seconds) }));
  return periodsOf({ totalMs: options.shutdownGracePeriod, criticalMs: options.shutdownGracePeriodCriticalPods });
}

function softGraceMs({ evictionSoftGracePeriod }: KubeletOptions, signal: string): number {
  return parseDuration(evictionSoftGracePeriod[signal] ?? "0s");
}
