/** A longer timer of Node.js fires at once. */
export const timerMsMax = 2 ** 31 - 1;

/** False: the time was over first. */
export function settlesWithin(promise: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, Math.min(timeoutMs, timerMsMax), false).unref();
    promise.then(() => resolve(true), reject).finally(() => clearTimeout(timer));
  });
}
