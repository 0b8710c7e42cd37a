// The kinds of chaos-mesh.org/v1alpha1, and the names that Chaos Mesh's clients rely on. Pure.
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import { ioChaos, podChaos, stressChaos, timeChaos } from "./container-chaos.js";
import { networkChaos } from "./network-chaos.js";
import { dnsChaos, httpChaos } from "./traffic-chaos.js";

export const group = "chaos-mesh.org";
export const version = "v1alpha1";
export const apiVersion = `${group}/${version}`;
export const pauseAnnotation = "experiment.chaos-mesh.org/pause";
export const finalizer = "chaos-mesh/records";
export const scheduleLabel = "managed-by";

export const chaosSpecs = {
  PodChaos: podChaos,
  NetworkChaos: networkChaos,
  StressChaos: stressChaos,
  DNSChaos: dnsChaos,
  HTTPChaos: httpChaos,
  IOChaos: ioChaos,
  TimeChaos: timeChaos,
};
export type ChaosKind = keyof typeof chaosSpecs;
export const chaosKinds = Object.keys(chaosSpecs) as readonly ChaosKind[];
export const isChaosKind = (kind: unknown): kind is ChaosKind => chaosKinds.some((known) => known === kind);

/** They have CRDs only so that `kubectl apply` can say why they are refused. */
export const refusedKinds: readonly string[] = [
  ...["AWS", "Azure", "Block", "GCP", "JVM", "Kernel", "PhysicalMachine"].map((name) => `${name}Chaos`),
  ...["PhysicalMachine", "RemoteCluster", "StatusCheck", "Workflow"],
];

export const resourceOf = (kind: string): GroupVersionResource => ({ group, version, resource: kind.toLowerCase().replace(/s?$/, "s") });

/** The field of a Schedule that holds the spec of this kind: "ioChaos". */
export const templateKeyOf = (kind: string): string => kind.toLowerCase().replace(/chaos$/, "Chaos");

export const isPaused = ({ metadata }: KubeObject): boolean => metadata?.annotations?.[pauseAnnotation] === "true";
