/** A volume could not be made; `volume` names it. */
export class VolumeError extends Error {
  override readonly name = "VolumeError";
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
