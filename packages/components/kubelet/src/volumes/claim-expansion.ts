// The node's part in expanding a volume, as the PVC's status shows it. Upstream: pkg/volume/util/operationexecutor/node_expander.go.
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../cgroups/core/amount.js";
import { criErrorCode, isRefusal } from "../cri/core/errors.js";

/** Whether the volume is larger than the PVC says, and it is the node's turn. After an infeasible expansion it is the resizer's. */
export function isToExpand({ status }: corev1.PersistentVolumeClaim, capacity: string | undefined): boolean {
  const stage = status?.allocatedResourceStatuses?.["storage"] ?? "NodeResizePending";
  return wholeUnits(capacity) > wholeUnits(status?.capacity?.["storage"]) && ["NodeResizePending", "NodeResizeInProgress"].includes(stage);
}

export async function reportPending(
  client: ApiClient,
  claim: corev1.PersistentVolumeClaim,
  problem: string,
  signal: AbortSignal,
): Promise<void> {
  const { conditions = [] } = claim.status ?? {};
  if (conditions.some(({ type }) => type === "FileSystemResizePending")) return;
  const message = `The volume will be expanded at the next pod start after all pods that use it have terminated: ${problem}`;
  await patchStatus(client, claim, { conditions: [...conditions, { type: "FileSystemResizePending", status: "True", message }] }, signal);
}

/** InvalidArgument, NotFound, OutOfRange: asking again will not help, and the resizer lets the claim ask for less. */
const infeasibleCodes = [3, 5, 11];

export async function reportRefused(
  client: ApiClient,
  claim: corev1.PersistentVolumeClaim,
  capacity: string | undefined,
  { cause, message }: Error,
  signal: AbortSignal,
): Promise<void> {
  if (!isRefusal(cause)) return;
  const others = (claim.status?.conditions ?? []).filter(({ type }) => type !== "NodeResizeError");
  // A size that was refused before, and that the PVC no longer requests, is given up whatever the code is.
  const wasRefused = others.length < (claim.status?.conditions ?? []).length;
  const isAbandoned = wasRefused && wholeUnits(claim.spec?.resources?.requests?.["storage"]) !== wholeUnits(capacity);
  const storage = isAbandoned || infeasibleCodes.includes(criErrorCode(cause) ?? 0) ? "NodeResizeInfeasible" : "NodeResizeInProgress";
  const conditions = [...others, { type: "NodeResizeError", status: "True", message }];
  await patchStatus(client, claim, { conditions, allocatedResourceStatuses: { storage } }, signal);
}

export function reportExpanded(
  client: ApiClient,
  claim: corev1.PersistentVolumeClaim,
  storage: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const conditions = (claim.status?.conditions ?? []).filter(
    ({ type }) => !["FileSystemResizePending", "Resizing", "NodeResizeError"].includes(type),
  );
  return patchStatus(client, claim, { capacity: { storage }, conditions, allocatedResourceStatuses: null }, signal);
}

async function patchStatus(client: ApiClient, claim: corev1.PersistentVolumeClaim, status: object, signal: AbortSignal): Promise<void> {
  const { namespace = "", name = "", resourceVersion } = claim.metadata ?? {};
  const patch = { type: "merge" as const, body: { metadata: { resourceVersion }, status } };
  await client.patch(resources.persistentVolumeClaims, { namespace, name }, patch, { subresource: "status", signal });
}
