/** Browsers do not limit listeners. */
export function allowListeners(): void {}
export function allowConcurrentWaits(): void {}
export const concurrentWaitsMax = Number.POSITIVE_INFINITY;
