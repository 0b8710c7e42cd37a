import { queueMacrotask } from "@lenj/base/macrotask";

/** Resolves when every pending promise is waiting for a timer or for I/O. */
export const settled = (): Promise<void> => new Promise((resolve) => queueMacrotask(resolve));
