// The node's part in expanding a volume, as the PVC's status and Events show it. Upstream: pkg/volume/util/operationexecutor/node_expander.go.
import { formatTime } from "@lenj/apimachinery";
import type { Clock } from "@lenj/base";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../cgroups/core/amount.js";
import { criErrorCode, describeCRIError, isRefusal } from "../cri/core/errors.js";
import type { BoundVolume } from "./bound-volume.js";
import { StepError } from "./core/volume-error.js";
import type { VolumeRequest } from "./plugin.js";

type Claim = corev1.PersistentVolumeClaim;

export interface ExpansionPorts {
  readonly client: ApiClient;
  readonly clock: Pick<Clock, "wallMs">;
  record(kind: "Pod" | "PersistentVolumeClaim", object: KubeObject, type: "Normal" | "Warning", reason: string, message: string): void;
}

/** InvalidArgument, NotFound, OutOfRange: asking again will not help, and the resizer lets the claim ask for less. */
const infeasibleCodes = [3, 5, 11];
/** FailedPrecondition: the driver cannot expand a volume that is in use. The pod runs with the old size. */
const inUseCode = 9;

/** Calls `expand` if the volume is larger than the PVC says, and it is the node's turn. `expand` resolves with whether it is supported. */
export async function expandOnNode(
  ports: ExpansionPorts,
  request: VolumeRequest,
  bound: BoundVolume,
  expand: (sizeBytes: number) => Promise<boolean>,
): Promise<void> {
  let { claim } = bound;
  const { capacity, allocatedResources, allocatedResourceStatuses } = claim.status ?? {};
  const volumeSize = bound.volume.spec?.capacity?.["storage"];
  if (wholeUnits(volumeSize) <= wholeUnits(capacity?.["storage"])) return;
  if (request.volume.persistentVolumeClaim?.readOnly === true) {
    if (!request.isRefresh) announce(ports, request, claim, "failed", "requested read-only file system");
    return;
  }
  const stage = allocatedResourceStatuses?.["storage"];
  // An older resizer sets neither field.
  const isTracked = stage !== undefined || allocatedResources !== undefined;
  if (isTracked && stage !== "NodeResizePending" && stage !== "NodeResizeInProgress") return;
  if (stage === "NodeResizePending")
    claim = await patchStatus(ports.client, claim, { allocatedResourceStatuses: { storage: "NodeResizeInProgress" } }, request.signal);
  const size = allocatedResources?.["storage"] ?? volumeSize;
  const isExpanded = await expand(wholeUnits(size)).catch(async (cause: unknown) => {
    const code = criErrorCode(cause) ?? 0;
    const isInfeasible = infeasibleCodes.includes(code);
    const message = `Expander.NodeExpand failed to expand the volume ${isInfeasible ? "" : ": "}${describeCRIError(cause)}`;
    if (isTracked && isRefusal(cause))
      await patchStatus(ports.client, claim, refusedStatus(claim, size, message, isInfeasible, ports.clock.wallMs()), request.signal);
    if (code === inUseCode) return false;
    throw new StepError(request.isRefresh ? "expandInUse" : "expandAtMount", message, { cause });
  });
  if (isExpanded) await reportExpanded(ports, request, claim, size);
}

export async function reportPending(client: ApiClient, claim: Claim, problem: string, signal: AbortSignal): Promise<void> {
  const { conditions = [] } = claim.status ?? {};
  if (conditions.some(({ type }) => type === "FileSystemResizePending")) return;
  const message = `The volume will be expanded at the next pod start after all pods that use it have terminated: ${problem}`;
  await patchStatus(client, claim, { conditions: [...conditions, { type: "FileSystemResizePending", status: "True", message }] }, signal);
}

/** The condition keeps the first error. */
function refusedStatus({ spec, status }: Claim, size: string | undefined, problem: string, isInfeasible: boolean, nowMs: number): object {
  const { conditions = [] } = status ?? {};
  const wasRefused = conditions.some(({ type }) => type === "NodeResizeError");
  // A size that was refused before, and that the PVC no longer requests, is given up whatever the code is.
  const isAbandoned = wasRefused && wholeUnits(spec?.resources?.requests?.["storage"]) !== wholeUnits(size);
  const message = `failed to expand pvc with ${problem}`;
  return {
    conditions: wasRefused
      ? conditions
      : [...conditions, { type: "NodeResizeError", status: "True", lastTransitionTime: formatTime(nowMs), message }],
    allocatedResourceStatuses: { storage: isAbandoned || isInfeasible ? "NodeResizeInfeasible" : "NodeResizeInProgress" },
  };
}

export async function reportExpanded(
  ports: ExpansionPorts,
  request: VolumeRequest,
  claim: Claim,
  storage: string | undefined,
): Promise<void> {
  const conditions = (claim.status?.conditions ?? []).filter(
    ({ type }) => !["FileSystemResizePending", "Resizing", "ControllerResizeError", "NodeResizeError"].includes(type),
  );
  await patchStatus(ports.client, claim, { capacity: { storage }, conditions, allocatedResourceStatuses: null }, request.signal);
  announce(ports, request, claim, "succeeded", request.facts.pod.spec?.nodeName ?? "");
}

function announce(ports: ExpansionPorts, { facts }: VolumeRequest, claim: Claim, outcome: "succeeded" | "failed", detail: string): void {
  const [type, reason] =
    outcome === "failed" ? (["Warning", "FileSystemResizeFailed"] as const) : (["Normal", "FileSystemResizeSuccessful"] as const);
  const message = `MountVolume.NodeExpandVolume ${outcome} for volume ${JSON.stringify(claim.spec?.volumeName)} ${detail}`;
  ports.record("Pod", facts.pod, type, reason, message);
  ports.record("PersistentVolumeClaim", claim, type, reason, message);
}

function patchStatus(client: ApiClient, claim: Claim, status: object, signal: AbortSignal): Promise<Claim> {
  const { namespace = "", name = "", resourceVersion } = claim.metadata ?? {};
  const patch = { type: "merge" as const, body: { metadata: { resourceVersion }, status } };
  return client.patch<Claim>(resources.persistentVolumeClaims, { namespace, name }, patch, { subresource: "status", signal });
}
