/** Browsers do not limit listeners. */
export function allowListeners(): void {}
