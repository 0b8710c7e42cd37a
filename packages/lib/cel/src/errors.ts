/** What went wrong while an expression was evaluated: "no such key: a", "division by zero". */
export class CelError extends Error {
  override readonly name: string = "CelError";
}

/** The evaluation was given up because it became too dear; nothing in the expression can absorb this. */
export class CelCostError extends CelError {
  override readonly name = "CelCostError";
  constructor() {
    super("operation cancelled: actual cost limit exceeded");
  }
}

export class CelOverloadError extends CelError {}

export class CelKeyError extends CelError {
  constructor(readonly key: string) {
    super(`no such key: ${key}`);
  }
}

export function noSuchOverload(call?: string): CelError {
  return new CelOverloadError(`no such overload${call === undefined ? "" : `: ${call}`}`);
}

/** Whether `parse` returns without a CelError. Other errors are rethrown. */
export function succeeds(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch (error) {
    if (error instanceof CelError) return false;
    throw error;
  }
}
