// Test frameworks replace the global function.
const later = setImmediate;

/** Resolves when every pending promise is waiting for a timer or for I/O. */
export const settled = (): Promise<void> => new Promise((resolve) => later(resolve));
