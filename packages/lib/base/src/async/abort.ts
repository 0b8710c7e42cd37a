// Waits that an AbortSignal ends.

/** Resolves when `signal` aborts, or at once if it has. */
export const whenAborted = (signal: AbortSignal): Promise<undefined> =>
  new Promise((resolve) =>
    signal.aborted ? resolve(undefined) : signal.addEventListener("abort", () => resolve(undefined), { once: true }),
  );

/** Like `new Promise(begin)`, but it rejects with the reason of `signal` if that aborts first. It then calls what `begin` returned. */
export function abortable<T = void>(
  signal: AbortSignal | undefined,
  begin: (resolve: (value: T) => void, reject: (reason: unknown) => void) => (() => unknown) | void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    let cancel: ReturnType<typeof begin>;
    const onAbort = (): void => {
      reject(signal?.reason as Error);
      cancel?.();
    };
    const settling =
      <V>(settle: (value: V) => void) =>
      (value: V): void => {
        signal?.removeEventListener("abort", onAbort);
        settle(value);
      };
    signal?.addEventListener("abort", onAbort, { once: true });
    cancel = begin(settling(resolve), settling(reject));
  });
}

/** Stops waiting for `work` when `signal` aborts. The work itself goes on, and its failure is then ignored. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  if (signal.aborted) work.catch(() => {});
  return abortable(signal, (resolve, reject) => void work.then(resolve, reject));
}
