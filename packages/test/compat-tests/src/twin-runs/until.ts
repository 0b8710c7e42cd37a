import { pollUntil, SystemClock } from "@lenj/base";

const waitMsMax = 180_000;

export async function until<T>(
  what: string,
  read: () => T | undefined | false | Promise<T | undefined | false>,
  intervalMs = 20,
): Promise<T> {
  const value = await pollUntil(read, { clock: new SystemClock(), intervalMs, timeoutMs: waitMsMax });
  if (value === undefined) throw new Error(`Waited ${waitMsMax / 1_000} seconds for ${what}.`);
  return value;
}
