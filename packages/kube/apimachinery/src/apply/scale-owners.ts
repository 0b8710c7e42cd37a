// The owners of a workload's replicas as the managed fields of its Scale, and back.
// Source: k8s.io/apimachinery pkg/util/managedfields/scalehandler.go.
import type { ManagedFieldsEntry } from "../meta/object.js";
import { difference, type FieldSet, intersection, isEmptySet, setOfFields } from "./field-set.js";
import { identityOf, type Owner, storedOwners, writeOwners } from "./owners.js";

export interface ReplicasPaths {
  /** Of the workload, as the request addresses it. */
  readonly apiVersion: string;
  /** Undefined for a version without a scale subresource. */
  of(apiVersion: string): readonly string[] | undefined;
  /** False for a version that the resource no longer has. A write to the Scale drops its owners. */
  has(apiVersion: string): boolean;
}

const replicasOfScale = setOfFields([["spec", "replicas"]]);

export function ownersOfScale(parent: readonly ManagedFieldsEntry[] | undefined, paths: ReplicasPaths): ManagedFieldsEntry[] {
  const owners = new Map<string, Owner>();
  for (const [identity, owner] of storedOwners(parent))
    if (owns(owner, replicasIn(paths, owner.apiVersion)))
      owners.set(identity, { ...owner, apiVersion: "autoscaling/v1", fields: replicasOfScale });
  return writeOwners(owners);
}

export function ownersOfParent(
  parent: readonly ManagedFieldsEntry[] | undefined,
  scale: readonly ManagedFieldsEntry[] | undefined,
  paths: ReplicasPaths,
): ManagedFieldsEntry[] {
  const before = storedOwners(parent);
  const claimants = storedOwners(scale);
  const owners = new Map<string, Owner>();
  for (const [identity, owner] of before) {
    if (!paths.has(owner.apiVersion)) continue;
    const replicas = replicasIn(paths, owner.apiVersion);
    const fields = !owns(owner, replicas) || claimants.delete(identity) ? owner.fields : difference(owner.fields, replicas);
    if (!isEmptySet(fields)) owners.set(identity, { ...owner, fields });
  }
  const { apiVersion } = paths;
  for (const claimant of claimants.values()) {
    if (!owns(claimant, replicasOfScale)) continue;
    // Upstream takes the time from the workload's entries, where a new owner has none.
    const identity = identityOf(claimant);
    owners.set(identity, { ...claimant, apiVersion, time: before.get(identity)?.time, fields: replicasIn(paths, apiVersion) });
  }
  return writeOwners(owners);
}

function replicasIn(paths: ReplicasPaths, apiVersion: string): FieldSet {
  const path = paths.of(apiVersion);
  return setOfFields(path === undefined ? [] : [path]);
}

function owns({ fields }: Owner, replicas: FieldSet): boolean {
  return !isEmptySet(intersection(fields, replicas));
}
