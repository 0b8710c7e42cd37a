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
