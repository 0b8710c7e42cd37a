/** A volume could not be made; `volume` names it. */
export class VolumeError extends Error {
  override readonly name = "VolumeError";
  /** The pod's further volumes that failed in the same sync. */
  others: readonly VolumeError[] = [];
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
  override readonly name = "NotAttachedError";
}

/** The cause of a VolumeError when the node cannot attach another volume of a driver. The pod fails, so that its controller replaces it. */
export class AttachLimitError extends Error {
  override readonly name = "AttachLimitError";
}

/** Why the pod fails, if `error` of its sync says that the node is at a driver's limit. */
export function attachLimitVerdict(error: unknown): { reason: string; message: string } | undefined {
  const failed = error instanceof VolumeError ? [error, ...error.others] : [];
  const unattached = failed.filter(({ cause }) => cause instanceof AttachLimitError);
  if (unattached.length === 0) return undefined;
  const names = (errors: readonly VolumeError[]): string =>
    `[${errors
      .map(({ volume }) => volume)
      .sort()
      .join(" ")}]`;
  return {
    reason: "VolumeAttachmentLimitExceeded",
    message: `Node has reached its volume attachment limit, rejecting pod. unmounted volumes=${names(failed)}, unattached volumes=${names(unattached)}, failed to process volumes=[]: context deadline exceeded`,
  };
}
