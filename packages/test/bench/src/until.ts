import { type PollOptions, pollUntil, SystemClock } from "@lenj/base";

/** A wait that may be part of a measurement, so each caller chooses its interval. Throws Error after `timeoutMs`. */
export async function until(
  what: string,
  options: Omit<PollOptions, "clock"> & { readonly timeoutMs: number },
  isSo: () => boolean | Promise<boolean>,
): Promise<void> {
  if (!(await pollUntil(isSo, { clock: new SystemClock(), ...options })))
    throw new Error(`Timed out after ${options.timeoutMs / 1_000} s waiting until ${what}`);
}
