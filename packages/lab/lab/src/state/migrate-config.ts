// Migrates the settings of a lab that an earlier release stored, in lab.json or in a snapshot. No other code knows their keys. Pure.
import type { LabConfig } from "../topology/config.js";

interface StoredConfig extends LabConfig {
  readonly pretendNodes?: number;
  readonly hasOutside?: true;
  readonly grpcDriver?: string;
  readonly writtenBy?: string;
}

/** Leaves today's settings as they are. Values are not checked, so `findConfigProblem` comes next. */
export function migrateConfig({ pretendNodes, hasOutside, grpcDriver: _, writtenBy, ...config }: StoredConfig): LabConfig {
  const groups = Array.isArray(config.nodeGroups) ? config.nodeGroups : undefined;
  // The lab's pods are bound to these names. A group could be named "fake".
  const keepsNames = pretendNodes !== undefined || groups?.some((group) => /^fake(,|$)/.test(group));
  return {
    ...config,
    ...(pretendNodes !== undefined && { fakeNodes: pretendNodes }),
    ...(keepsNames && { fakeNodePrefix: "pretend-" }),
    ...(groups && { nodeGroups: groups.map((group) => group?.replace?.(/,kind=pretend(?=,|$)/g, ",kind=fake") ?? group) }),
    ...(hasOutside !== undefined && { egress: config.egress ?? "on", hasEgress: hasOutside }),
    // Compose named the project after its directory.
    ...(writtenBy !== undefined && { project: "deploy" }),
    // A Compose lab had egress unless it said otherwise.
    ...(config.containers && config.egress === undefined && !hasOutside && { egress: "default", hasEgress: true }),
  };
}
