// How much longer a probe waits behind an injected delay. Pure.

/** With more, a pod's resolver gives up too. */
const toleratedDelayMsMax = 2_000;

/** What a probe's timeout must grow by under these network faults: five round trips, as for a list that the API server confirms with the store. */
export const allowanceMsOf = (links: readonly ({ readonly delayMs?: number | undefined } | undefined)[]): number =>
  10 * Math.min(toleratedDelayMsMax, Math.max(0, ...links.map((link) => link?.delayMs ?? 0)));
