// The exit codes of `lenj experiment`. CI can tell a mistake in a file or a set-up from a verdict.

export const exitCodes = { PASSED: 0, FAILED: 1, INCONCLUSIVE: 2, ERROR: 3 } as const;

/** The command has ended before its verdict, as after Ctrl-C. */
export class InterruptedError extends Error {}
