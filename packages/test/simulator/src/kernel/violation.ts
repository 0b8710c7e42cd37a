/** A guarantee that did not hold in a run. `rule` names it; the message says where. */
export class Violation extends Error {
  override readonly name = "Violation";
  constructor(
    readonly rule: string,
    message: string,
    /** Names of what it is about. */
    readonly about: readonly string[] = [],
  ) {
    super(`${rule}: ${message}`);
  }
}
