// The ReplicaSets of a Deployment: which is current, their revisions and annotations, and drafts of their next state.
// Source: pkg/controller/deployment/util/deployment_util.go.
import { Quantity } from "@lenj/apimachinery";
import { attempt, compareStrings } from "@lenj/base";
import { type Emulation, hasChange } from "@lenj/component-base/emulation";
import type { appsv1 } from "@lenj/proto/k8s";
import { isSameJSON } from "../../core/canonical-json.js";
import { resolveIntOrPercent } from "../../core/int-or-percent.js";
import { controllerReference } from "../../core/owner.js";
import { templateHash } from "../../core/template-hash.js";

export const DEPLOYMENT_KIND = { apiVersion: "apps/v1", kind: "Deployment" } as const;
export const HASH_LABEL = "pod-template-hash";
export const REVISION = "deployment.kubernetes.io/revision";
const REVISION_HISTORY = "deployment.kubernetes.io/revision-history";
const DESIRED_REPLICAS = "deployment.kubernetes.io/desired-replicas";
const MAX_REPLICAS = "deployment.kubernetes.io/max-replicas";
export const ROLLBACK_TO = "deprecated.deployment.rollback.to";
const NAME_LENGTH_MAX = 253;
const HISTORY_LENGTH_MAX = 2_000;
const notInherited = new Set([
  "kubectl.kubernetes.io/last-applied-configuration",
  REVISION,
  REVISION_HISTORY,
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  ROLLBACK_TO,
]);

/** Whether a Deployment passes this annotation on to its current ReplicaSet. */
export const isInherited = (key: string): boolean => !notInherited.has(key);

/** What a reconcile makes of one ReplicaSet; it differs from `object` where something is to be written. */
export interface ReplicaSetDraft {
  readonly object: appsv1.ReplicaSet;
  /** Not on the server yet. */
  readonly isNew: boolean;
  replicas: number;
  minReadySeconds: number;
  annotations: Record<string, string>;
  /** Each is one update, in this order. */
  readonly resizes: { readonly from: number; readonly to: number; readonly because: string }[];
}

export function draftOf(object: appsv1.ReplicaSet, isNew = false): ReplicaSetDraft {
  return {
    object,
    isNew,
    replicas: object.spec?.replicas ?? 0,
    minReadySeconds: object.spec?.minReadySeconds ?? 0,
    annotations: { ...object.metadata?.annotations },
    resizes: [],
  };
}

export const sumReplicas = (drafts: readonly ReplicaSetDraft[]): number => drafts.reduce((sum, draft) => sum + draft.replicas, 0);
export const sumStatus = (drafts: readonly ReplicaSetDraft[], field: "replicas" | "readyReplicas" | "availableReplicas"): number =>
  drafts.reduce((sum, draft) => sum + (draft.object.status?.[field] ?? 0), 0);

export function desiredReplicas(deployment: appsv1.Deployment): number {
  return deployment.spec?.replicas ?? 1;
}

/** Pods above the wanted number that a rolling update may make. */
export function maxSurge(deployment: appsv1.Deployment): number {
  return isRolling(deployment) ? fencePosts(deployment).surge : 0;
}

/** Pods below the wanted number that a rolling update may leave. */
export function maxUnavailable(deployment: appsv1.Deployment): number {
  const replicas = desiredReplicas(deployment);
  return isRolling(deployment) && replicas > 0 ? Math.min(fencePosts(deployment).unavailable, replicas) : 0;
}

export function isRolling(deployment: appsv1.Deployment): boolean {
  return deployment.spec?.strategy?.type !== "Recreate";
}

/** Both zero would never make progress: then one may be unavailable. */
function fencePosts(deployment: appsv1.Deployment): { surge: number; unavailable: number } {
  const rolling = deployment.spec?.strategy?.rollingUpdate;
  const total = desiredReplicas(deployment);
  const surge = resolveIntOrPercent(rolling?.maxSurge, { total, roundUp: true, fallback: "25%" });
  const unavailable = resolveIntOrPercent(rolling?.maxUnavailable, { total, roundUp: false, fallback: "25%" });
  return surge === 0 && unavailable === 0 ? { surge, unavailable: 1 } : { surge, unavailable };
}

/** Of several with the wanted template the oldest counts, so that all replicas of this controller choose alike. */
export function findNewReplicaSet(deployment: appsv1.Deployment, replicaSets: readonly appsv1.ReplicaSet[]): appsv1.ReplicaSet | undefined {
  const sorted = [...replicaSets].sort(byCreation);
  const find = (formOf: (template: object) => unknown): appsv1.ReplicaSet | undefined => {
    const wanted = formOf(withoutHash(deployment));
    return sorted.find((replicaSet) => isSameJSON(formOf(withoutHash(replicaSet)), wanted));
  };
  return find((template) => template) ?? find(withAmounts);
}

/** Quantities as numbers: "1Gi" and "1073741824" are one template. */
function withAmounts(template: object): unknown {
  const text = JSON.stringify(template, (key, value) => {
    const amountOf = (given: string): unknown => attempt(() => Quantity.parse(given).toNumber()) ?? given;
    if (typeof value === "string") return key === "sizeLimit" || key === "divisor" ? amountOf(value) : value;
    const isList = value && ["limits", "requests", "overhead"].includes(key);
    return isList ? Object.fromEntries(Object.entries<string>(value).map(([name, given]) => [name, amountOf(given)])) : value;
  });
  return JSON.parse(text);
}

export function byCreation(a: appsv1.ReplicaSet, b: appsv1.ReplicaSet): number {
  return compareStrings(creationKey(a), creationKey(b));
}

function creationKey({ metadata }: appsv1.ReplicaSet): string {
  return `${metadata?.creationTimestamp ?? ""} ${metadata?.name ?? ""}`;
}

function withoutHash(owner: appsv1.ReplicaSet | appsv1.Deployment): object {
  const { metadata, spec } = owner.spec?.template ?? {};
  const { [HASH_LABEL]: _, ...labels } = metadata?.labels ?? {};
  return { spec, metadata: { ...metadata, labels, creationTimestamp: undefined } };
}

/** Revisions are 64-bit numbers, which a `number` rounds. */
export function revisionOf(replicaSet: appsv1.ReplicaSet): bigint {
  return parseRevision(replicaSet.metadata?.annotations?.[REVISION]) ?? 0n;
}

export function parseRevision(text = ""): bigint | undefined {
  return /^[+-]?\d+$/.test(text) ? BigInt(text) : undefined;
}

/** The revision that the current template has or gets. */
export function nextRevision(old: readonly appsv1.ReplicaSet[]): bigint {
  return old.map(revisionOf).reduce((highest, revision) => (revision > highest ? revision : highest), 0n) + 1n;
}

/** A ReplicaSet for the current template, with no replicas yet. */
export function newReplicaSet(deployment: appsv1.Deployment, emulation?: Emulation): appsv1.ReplicaSet {
  const template = deployment.spec?.template ?? {};
  const hash = templateHash(template, deployment.status?.collisionCount ?? 0);
  const labels = { ...template.metadata?.labels, [HASH_LABEL]: hash };
  const { name = "", namespace } = deployment.metadata ?? {};
  const selector = deployment.spec?.selector ?? {};
  return {
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    metadata: {
      name: `${hasChange("replicaSetNamesAreShortened", emulation) ? name.slice(0, NAME_LENGTH_MAX - 1 - hash.length) : name}-${hash}`,
      ...(namespace !== undefined && { namespace }),
      labels,
      ownerReferences: [controllerReference(deployment, DEPLOYMENT_KIND)],
    },
    spec: {
      replicas: 0,
      minReadySeconds: deployment.spec?.minReadySeconds ?? 0,
      selector: { ...selector, matchLabels: { ...selector.matchLabels, [HASH_LABEL]: hash } },
      template: { ...template, metadata: { ...template.metadata, labels } },
    },
  };
}

/** Brings a draft's inherited annotations and revision up to date; a revision that moves on is remembered. */
export function applyRevision(draft: ReplicaSetDraft, deployment: appsv1.Deployment, revision: bigint): void {
  const current = draft.annotations[REVISION];
  const known = parseRevision(current || "0");
  // As upstream, a revision that is no number freezes the annotations.
  if (known === undefined) return;
  for (const [key, value] of Object.entries(deployment.metadata?.annotations ?? {})) {
    if (isInherited(key)) draft.annotations[key] = value;
  }
  if (known < revision) {
    if (current !== undefined && !draft.isNew) {
      const history = draft.annotations[REVISION_HISTORY];
      const entries = [...(history ? history.split(",") : []), current];
      while (entries.join(",").length > HISTORY_LENGTH_MAX) entries.shift();
      draft.annotations[REVISION_HISTORY] = entries.join(",");
    }
    draft.annotations[REVISION] = String(revision);
  }
  if (draft.isNew) applySizeAnnotations(draft, deployment);
}

/** Records for which size of the Deployment this ReplicaSet was scaled: a later difference means the Deployment was resized. */
export function applySizeAnnotations(draft: ReplicaSetDraft, deployment: appsv1.Deployment): void {
  const replicas = desiredReplicas(deployment);
  draft.annotations[DESIRED_REPLICAS] = String(replicas);
  draft.annotations[MAX_REPLICAS] = String(replicas + maxSurge(deployment));
}

export function annotatedSize(draft: ReplicaSetDraft): { readonly desired: number | undefined; readonly max: number | undefined } {
  const read = (key: string): number | undefined => {
    const text = draft.object.metadata?.annotations?.[key] ?? "";
    return /^\d+$/.test(text) ? Number(text) : undefined;
  };
  return { desired: read(DESIRED_REPLICAS), max: read(MAX_REPLICAS) };
}

/** Sets a draft's size, with the annotations that go with it. */
export function resize(draft: ReplicaSetDraft, replicas: number, deployment: appsv1.Deployment, because: string): boolean {
  applySizeAnnotations(draft, deployment);
  if (draft.replicas === replicas) return false;
  draft.resizes.push({ from: draft.replicas, to: replicas, because });
  draft.replicas = replicas;
  return true;
}
