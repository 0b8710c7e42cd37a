import type { corev1 } from "@lenj/proto/k8s";

/** A volume could not be made; `volume` names it. */
export class VolumeError extends Error {
  override readonly name = "VolumeError";
  /** The pod's further volumes that failed in the same sync. */
  others: readonly VolumeError[] = [];
  /** Of a PVC, once it is known. */
  bound: corev1.PersistentVolume | undefined;
  constructor(
    readonly volume: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** The cause of a VolumeError while the volume is not attached to the node. The attach-detach controller's events say why. */
export class NotAttachedError extends Error {
  override readonly name: string = "NotAttachedError";
}

/** The cause of a VolumeError when the node cannot attach another volume of a driver. The pod fails, so that its controller replaces it. */
export class AttachLimitError extends NotAttachedError {
  override readonly name = "AttachLimitError";
}

/** How Events call each step that can fail: for a file system, and for a block device. */
const stepTitles = {
  affinity: ["MountVolume.NodeAffinity check failed", "MapVolume.NodeAffinity check failed"],
  path: ["MountVolume.NewMounter initialization failed", "MapVolume.EvalHostSymlinks failed"],
  options: ["MountVolume.MountOptionSupport check failed"],
  access: ["MountVolume.SetUp failed", "MapVolume.SetUpDevice failed"],
  stage: ["MountVolume.MountDevice failed", "MapVolume.SetUpDevice failed"],
  publish: ["MountVolume.SetUp failed", "MapVolume.MapPodDevice failed"],
  expandAtMount: ["MountVolume.Setup failed while expanding volume", "MapVolume.MarkVolumeAsMounted failed while expanding volume"],
  expandInUse: ["NodeExpandVolume.NodeExpandVolume failed"],
} as const;

/** "resolve": finding the volume's PersistentVolume and plugin. */
export type VolumeStepName = keyof typeof stepTitles | "resolve";

/** The cause of a VolumeError that names the step which failed. Any other cause counts as "publish". */
export class StepError extends Error {
  override readonly name = "StepError";

  constructor(
    readonly step: VolumeStepName,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export const noPluginFor = (volume: string): StepError =>
  new StepError("resolve", `failed to get Plugin from volumeSpec for volume ${JSON.stringify(volume)} err=no volume plugin matched`);

const stepOf = ({ cause }: VolumeError): VolumeStepName => (cause instanceof StepError ? cause.step : "publish");
/** Whether `error` of a sync says that a volume could not be resolved. */
export const isUnresolved = (error: unknown): boolean =>
  error instanceof VolumeError && [error, ...error.others].some((one) => stepOf(one) === "resolve");
const isUnattached = ({ cause }: VolumeError): boolean => cause instanceof NotAttachedError;

function summarize(failed: readonly VolumeError[]): string {
  const names = (errors: readonly VolumeError[]): string =>
    `[${errors
      .map(({ volume }) => volume)
      .sort()
      .join(" ")}]`;
  const unresolved = failed.filter((error) => stepOf(error) === "resolve");
  return `unmounted volumes=${names(failed)}, unattached volumes=${names(failed.filter(isUnattached))}, failed to process volumes=${names(unresolved)}`;
}

/** The warnings for the volumes that failed in one sync of a pod. Upstream: pkg/volume/util/operationexecutor. */
export function failureEvents(failed: readonly VolumeError[]): [reason: string, message: string][] {
  const events = failed.flatMap((error): [string, string][] => {
    const step = stepOf(error);
    if (step === "resolve" || isUnattached(error)) return [];
    const isBlock = error.bound?.spec?.volumeMode === "Block";
    const [title, blockTitle = title] = stepTitles[step] as readonly string[];
    const reason = step === "expandInUse" ? "VolumeResizeFailed" : isBlock && step !== "affinity" ? "FailedMapVolume" : "FailedMount";
    const name = JSON.stringify(error.bound?.metadata?.name ?? error.volume);
    return [[reason, `${isBlock ? blockTitle : title} for volume ${name} : ${error.message}`]];
  });
  const problems = failed.filter((error) => stepOf(error) === "resolve").map(({ message }) => message);
  if (problems.length > 0) events.push(["FailedMount", `Unable to attach or mount volumes: ${summarize(failed)}: ${problems.join("; ")}`]);
  return events;
}

/** Why the pod fails, if `error` of its sync says that the node is at a driver's limit. */
export function attachLimitVerdict(error: unknown): { reason: string; message: string } | undefined {
  const failed = error instanceof VolumeError ? [error, ...error.others] : [];
  if (!failed.some(({ cause }) => cause instanceof AttachLimitError)) return undefined;
  return {
    reason: "VolumeAttachmentLimitExceeded",
    message: `Node has reached its volume attachment limit, rejecting pod. ${summarize(failed)}: context deadline exceeded`,
  };
}
